//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"

	"github.com/redis/go-redis/v9"

	"shoal/test/apps/drivers"
	"shoal/test/apps/jobs"
	"shoal/test/launch"
)

// workload runs a number of operations against the servers at some ports.
type workload struct {
	name       string
	operations int
	run        func(ctx context.Context, dir string, ports []int, operations int) error
}

const clients = 50

var workloads = []workload{
	{"BullMQ job, added and processed", 5000, bullMQ},
	{"MULTI of 100 SETs over many slots", 1000, calls(clients, 0, multiSet)},
	{"Script that computes a key", 20_000, calls(clients, 1, computedKey)},
	{"Lua: arithmetic", 200, calls(1, 1, pureLua(arithmetic, 59998))},
	{"Lua: function calls", 200, calls(1, 1, pureLua(functionCalls, 2584))},
	{"Lua: tables", 200, calls(1, 1, pureLua(tables, 3000))},
	{"Lua: strings", 200, calls(1, 1, pureLua(stringFunctions, 1000))},
}

func bullMQ(ctx context.Context, dir string, ports []int, operations int) error {
	return jobs.Run(ctx, dir, jobs.Load{
		Library: drivers.BullMQ, Ports: ports, Database: 1, Clients: clients, Jobs: jobs.Plain(operations),
	})
}

// call is one operation, which checks its reply.
type call func(ctx context.Context, c *redis.Client) error

// calls returns a workload's run function that shares the operations among concurrent clients of a database.
func calls(clients, database int, f call) func(context.Context, string, []int, int) error {
	return func(ctx context.Context, _ string, ports []int, operations int) error {
		var wg sync.WaitGroup
		errs := make([]error, clients)
		for i := range clients {
			wg.Go(func() {
				c := redis.NewClient(&redis.Options{
					Addr: launch.Address(ports[i%len(ports)]), DB: database, PoolSize: 1, MaxRetries: -1,
				})
				for n := i; n < operations && errs[i] == nil; n += clients {
					errs[i] = f(ctx, c)
				}
				errs[i] = errors.Join(errs[i], c.Close())
			})
		}
		wg.Wait()
		return errors.Join(errs...)
	}
}

func multiSet(ctx context.Context, c *redis.Client) error {
	tx := c.TxPipeline()
	for range 100 {
		tx.Set(ctx, "key:"+strconv.Itoa(rand.IntN(100_000)), "a value of thirty-two characters", 0)
	}
	_, err := tx.Exec(ctx)
	return err
}

var numbering = redis.NewScript(`
local id = redis.call('INCR', KEYS[1])
return redis.call('HSET', KEYS[1] .. ':' .. id, 'payload', ARGV[1])`)

func computedKey(ctx context.Context, c *redis.Client) error {
	return expect(numbering.Run(ctx, c, []string{"item"}, "a value of thirty-two characters"), 1)
}

// Scripts that call no command. Each takes about a millisecond in Redis.
const (
	arithmetic = `
local sum = 0
for i = 1, 20000 do sum = sum + i % 7 end
return sum`
	functionCalls = `
local function fib(n) if n < 2 then return n end return fib(n - 1) + fib(n - 2) end
return fib(18)`
	tables = `
local list, byID, n = {}, {}, 0
for i = 1, 3000 do list[i] = {id = i * 7919 % 3001, weight = i} end
for _, item in ipairs(list) do byID[item.id] = item end
for _ in pairs(byID) do n = n + 1 end
return n`
	stringFunctions = `
local parts, n = {}, 0
for i = 1, 1000 do parts[i] = string.format('job:%d', i) .. '=' .. string.upper('state') end
for id in string.gmatch(table.concat(parts, ','), 'job:(%d+)') do n = math.max(n, tonumber(id)) end
return n`
)

func pureLua(code string, want int64) call {
	script := redis.NewScript(code)
	return func(ctx context.Context, c *redis.Client) error { return expect(script.Run(ctx, c, nil), want) }
}

func expect(reply *redis.Cmd, want int64) error {
	got, err := reply.Int64()
	if err == nil && got != want {
		return fmt.Errorf("a script returned %d instead of %d", got, want)
	}
	return err
}
