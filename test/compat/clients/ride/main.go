package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"
)

func main() {
	address, mode := os.Args[1], os.Args[2]
	redis.SetLogger(&logging.VoidLogger{}) // the library tells of what it tries again
	c := redis.NewUniversalClient(&redis.UniversalOptions{Addrs: []string{address}, IsClusterMode: mode == "cluster"})
	ended := make(chan os.Signal, 1)
	signal.Notify(ended, syscall.SIGTERM)
	turn, failed := 0, 0
	for ; len(ended) == 0; turn++ {
		if err := setAndGet(c, fmt.Sprint("go-redis:", mode, ":", turn%500), fmt.Sprint(turn)); err != nil {
			failed++
			if failed <= 5 {
				fmt.Println(time.Now().Format(time.TimeOnly), err)
			}
		}
		time.Sleep(20 * time.Millisecond)
	}
	fmt.Printf("%d of %d failed\n", failed, turn)
	if failed > 0 || turn == 0 {
		os.Exit(1)
	}
}

func setAndGet(c redis.UniversalClient, key, value string) error {
	if err := c.Set(context.Background(), key, value, 0).Err(); err != nil {
		return err
	}
	got, err := c.Get(context.Background(), key).Result()
	if err == nil && got != value {
		return fmt.Errorf("%s is %s, want %s", key, got, value)
	}
	return err
}
