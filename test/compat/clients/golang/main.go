package main

import (
	"context"
	"fmt"
	"os"
	"reflect"
	"runtime/debug"
	"time"
)

const script = `return {KEYS[1], redis.call("incrby", KEYS[1], ARGV[1])}`

// clients are the libraries, each with its scenario.
var clients = map[string]struct {
	module string
	run    func(ctx context.Context, address, mode, prefix string) error
}{
	"go-redis": {"github.com/redis/go-redis/v9", goRedis},
	"rueidis":  {"github.com/redis/rueidis", rueidisClient},
}

func main() {
	if len(os.Args) != 4 || clients[os.Args[1]].run == nil {
		fmt.Println("usage: golang go-redis|rueidis HOST:PORT plain|cluster|standalone")
		os.Exit(2)
	}
	name, address, mode := os.Args[1], os.Args[2], os.Args[3]
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	prefix := "{" + name + ":" + mode + "}"
	if mode == "standalone" { // the keys are in different slots
		prefix = name + ":"
	}
	if err := clients[name].run(ctx, address, mode, prefix); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	info, _ := debug.ReadBuildInfo()
	for _, m := range info.Deps {
		if m.Path == clients[name].module {
			fmt.Println(m.Version)
		}
	}
}

// checks notes the first thing that is not as it should be.
type checks struct{ err error }

func (c *checks) same(what string, got, want any, err error) {
	if c.err == nil && (err != nil || !reflect.DeepEqual(got, want)) {
		c.err = fmt.Errorf("%s is %#v (%v), want %#v", what, got, err, want)
	}
}
