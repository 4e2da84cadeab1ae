package cluster

import (
	"context"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

// Pieces of Lua. Computing takes no virtual time, so a script passes time by logging a line on which the logger sleeps.
const (
	GoLong    = `string.rep('x', 10000000) ` // exceeds the limits of a short run
	sleepLine = "sleep for 100 ms"
	Sleep100  = `redis.log(redis.LOG_WARNING, '` + sleepLine + `') redis.call('ping') `
	Sleep2000 = `for i = 1, 20 do ` + Sleep100 + `end `
	Forever   = `while true do ` + Sleep100 + `end `
)

// Sleeper is a log handler that sleeps on sleepLine.
type Sleeper struct{ slog.Handler }

func (s Sleeper) WithAttrs(attrs []slog.Attr) slog.Handler {
	return Sleeper{s.Handler.WithAttrs(attrs)}
}

func (s Sleeper) Handle(ctx context.Context, r slog.Record) error {
	if r.Message == sleepLine {
		time.Sleep(100 * time.Millisecond)
		return nil
	}
	return s.Handler.Handle(ctx, r)
}

// CoordinatorFirst reorders machines so that the first is the preferred coordinator of a key.
func CoordinatorFirst(t *testing.T, key string, all ...*Machine) []*Machine {
	c := all[0].Client()
	slot := int(c.ClusterKeySlot(Background, key).Val())
	//lint:ignore SA1019 SHARDS lists each range with one node only
	for _, r := range c.ClusterSlots(Background).Val() {
		for i, m := range all {
			if r.Start <= slot && slot <= r.End && r.Nodes[0].Addr == ClientAddr(m.Name) {
				all[0], all[i] = all[i], all[0]
				return all
			}
		}
	}
	t.Fatal("no node coordinates the slot")
	return nil
}

// Meanwhile sends a command, lets 300 ms pass, and returns a function that waits for the reply or the error.
func Meanwhile(c *redis.Client, args ...any) (reply func() string) {
	done := make(chan string, 1)
	go func() {
		if got, err := c.Do(Background, args...).Result(); err != nil {
			done <- err.Error()
		} else {
			done <- fmt.Sprint(got)
		}
	}()
	time.Sleep(300 * time.Millisecond)
	return func() string { return <-done }
}
