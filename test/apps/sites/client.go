//go:build unix

package sites

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/test/apps/drivers"
)

// library makes calls through a client library. Do fails only if the library can make no more calls.
type library interface {
	Do(drivers.Request) (drivers.Call, error)
	Close()
}

// goRedis is the library that needs no other process. It does not retry, which would hide some error replies.
type goRedis struct {
	ctx     context.Context
	clients []*redis.Client
}

func newGoRedis(ctx context.Context, nodes []Node) *goRedis {
	g := &goRedis{ctx: ctx}
	for _, n := range nodes {
		g.clients = append(g.clients, redis.NewClient(&redis.Options{Addr: n.Addr, MaxRetries: -1}))
	}
	return g
}

func (g *goRedis) Close() {
	for _, c := range g.clients {
		_ = c.Close() // no call is in flight
	}
}

func (g *goRedis) Do(r drivers.Request) (drivers.Call, error) {
	reply, err := g.call(g.clients[r.Node], r)
	switch {
	case errors.Is(err, redis.Nil):
		return drivers.Call{}, nil
	case err != nil:
		_, answered := errors.AsType[redis.Error](err)
		return drivers.Call{Error: err.Error(), Broken: !answered}, g.ctx.Err()
	case reply == true:
		reply = 1
	case reply == false:
		reply = 0
	}
	return drivers.Call{Reply: fmt.Sprint(reply)}, nil
}

func (g *goRedis) call(c *redis.Client, r drivers.Request) (any, error) {
	lifetime := func(unit string) time.Duration {
		d, _ := time.ParseDuration(r.Args[len(r.Args)-1] + unit) // this package has formatted it
		return d
	}
	switch r.Method {
	case drivers.SetEx:
		return c.Set(g.ctx, r.Key, r.Args[0], lifetime("s")).Result()
	case drivers.SetNX:
		return c.SetNX(g.ctx, r.Key, r.Args[0], lifetime("ms")).Result()
	case drivers.Get:
		return c.Get(g.ctx, r.Key).Result()
	case drivers.HSet:
		return c.HSet(g.ctx, r.Key, r.Args).Result()
	case drivers.HGet:
		return c.HGet(g.ctx, r.Key, r.Args[0]).Result()
	case drivers.Expire:
		return c.Expire(g.ctx, r.Key, lifetime("s")).Result()
	case drivers.Del:
		return c.Del(g.ctx, r.Key).Result()
	default:
		return redis.NewScript(scripts[r.Args[0]]).Run(g.ctx, c, []string{r.Key}, r.Args[1:]).Result()
	}
}

// call is one request and its result.
type call struct {
	drivers.Request
	from, to time.Time
	answered time.Time // when this client last had a reply from the node, before this call
	reply    string
	err      string // empty if it succeeded
	broken   bool   // it had no reply
}

func (c call) failed() bool { return c.err != "" || c.broken }

func (c call) within(s Span) bool { return c.from.After(s.From) && c.to.Before(s.To) }

// client is one sequential user of a library in one site.
type client struct {
	library
	name, site string
	nodes      []int // of its site
	answered   map[int]time.Time
	abort      func(error)

	calls []call
	wrong []string // replies that cannot be right
}

// do makes a call at the next node of the client's site.
func (c *client) do(method drivers.Method, key string, args ...string) call {
	node := c.nodes[len(c.calls)%len(c.nodes)]
	made := call{Request: drivers.Request{Node: node, Method: method, Key: key, Args: args}}
	made.answered = c.answered[node]
	made.from = time.Now()
	result, err := c.Do(made.Request)
	made.to = time.Now()
	made.reply, made.err, made.broken = result.Reply, result.Error, result.Broken
	if err != nil {
		c.abort(fmt.Errorf("%s: %w", c, err))
		made.broken = true
	}
	if !made.broken {
		c.answered[node] = made.to
	}
	c.calls = append(c.calls, made)
	return made
}

// expect makes a call, and reports whether it has succeeded with this reply. It notes any other reply as wrong.
func (c *client) expect(want string, method drivers.Method, key string, args ...string) bool {
	made := c.do(method, key, args...)
	if !made.failed() && made.reply != want {
		c.wrong = append(c.wrong, fmt.Sprintf("%s: the reply is %q, want %q", c.describe(made), made.reply, want))
	}
	return !made.failed() && made.reply == want
}

func (c *client) String() string { return c.name + " in " + c.site }

func (c *client) describe(made call) string {
	return fmt.Sprintf("%s, %s to %s, node %d, %s %s", c, clock(made.from), clock(made.to), made.Node+1, made.Method,
		made.Key)
}

func clock(t time.Time) string { return t.Format("15:04:05.000") }
