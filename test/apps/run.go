//go:build unix

package apps

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/sleep"
	"shoal/test/apps/drivers"
)

const (
	clientsPerNode = 4 // of each role in each application
	pauseOnError   = 20 * time.Millisecond
	patience       = 30 * time.Second // with clients that make no progress
	afterglow      = time.Second      // with an empty queue, for late duplicates to show
)

// The applications, which the package comment describes.
var (
	Names      = []string{"bullmq", "list", "crossslot", "numbered", "transfer", "watch"}
	PlainNames = []string{"counter", "list", "numbered", "transfer", "watch", "bullmq", "rq", "sidekiq"}
	// SentinelNames are those that can use Config.Sentinel.
	SentinelNames = []string{"incr", "bullmq", "sidekiq"}
)

// Node is a node that clients connect to.
type Node struct{ Name, Addr string }

// Config says what to run, and where.
type Config struct {
	Apps  []string // some of Names, or of PlainNames
	Nodes []Node
	Rate  int    // jobs or transfers a second, in each application; a quarter of it in crossslot and rq
	Dir   string // for the libraries' drivers and their logs

	// Plain runs the applications as on a single Redis: all in Database, without hash tags or cluster commands.
	Plain    bool
	Database int
	// Sentinel makes the libraries ask for the master. Nodes then serves only to read the results.
	Sentinel *drivers.Sentinel
}

// pause returns the mean time between two calls of one producer.
func (c Config) pause() time.Duration {
	return time.Second * time.Duration(clientsPerNode*len(c.Nodes)) / time.Duration(c.Rate)
}

// app is an application.
type app interface {
	// start starts its clients, which end at the latest with ctx.
	start(ctx context.Context) error
	// finish stops them, once the queue is empty if there is one, and judges their calls.
	finish(ctx context.Context) (verdict, error)
}

// Run is a set of running applications.
type Run struct {
	config Config
	apps   []app
	envs   []*env
	cancel context.CancelFunc
}

// Start starts the applications. The caller must call Close.
func Start(ctx context.Context, config Config) (*Run, error) {
	ctx, cancel := context.WithCancel(ctx)
	r := &Run{config: config, cancel: cancel}
	if err := r.start(ctx); err != nil {
		r.Close()
		return nil, err
	}
	return r, nil
}

func (r *Run) start(ctx context.Context) error {
	newApp := newPlainApp
	if !r.config.Plain {
		slots, err := readPlacement(ctx, r.config.Nodes)
		if err != nil {
			return err
		}
		newApp = slots.newApp
	}
	for _, name := range r.config.Apps {
		e := &env{Config: r.config}
		r.envs = append(r.envs, e)
		a, err := newApp(name, e)
		if err != nil {
			return err
		}
		for _, n := range e.Nodes {
			e.clients = append(e.clients, connect(n, e.Database))
		}
		r.apps = append(r.apps, a)
		if err := a.start(ctx); err != nil {
			return fmt.Errorf("starting %s: %w", name, err)
		}
	}
	return nil
}

// newApp returns an application whose keys have the owners at which the faults are aimed.
func (p placement) newApp(name string, e *env) (app, error) {
	target := p.target()
	tag, err := p.tag(name, func(owners []int) bool { return slices.Equal(owners, target) })
	if err != nil {
		return nil, err
	}
	switch name {
	case "bullmq":
		e.Database = TargetDatabase
		return newBullMQ(e), nil
	case "list":
		return &queueApp{env: e, queue: listQueue{tag + "waiting", tag + "processing"}}, nil
	case "crossslot":
		e.Rate = max(1, e.Rate/4) // a list serves one move across slots at a time
		other, err := p.tag(name, func(owners []int) bool { return owners[0] == target[1] })
		return &queueApp{env: e, queue: listQueue{tag + "waiting", other + "processing"}}, err
	case "numbered":
		return &queueApp{env: e, queue: numberedQueue{tag}}, nil
	case "transfer":
		return newBank(e, tag, transferByScript), nil
	case "watch":
		return newBank(e, tag, transferByWatch), nil
	}
	return nil, fmt.Errorf("there is no application %q: choose from %s", name, strings.Join(Names, ", "))
}

// newPlainApp returns an application that was written for a single Redis.
func newPlainApp(name string, e *env) (app, error) {
	prefix := name + ":"
	switch name {
	case "incr":
		return &sharedCounter{env: e}, nil
	case "counter":
		return &counter{env: e}, nil
	case "list":
		return &queueApp{env: e, queue: listQueue{prefix + "waiting", prefix + "processing"}}, nil
	case "numbered":
		return &queueApp{env: e, queue: numberedQueue{prefix}}, nil
	case "transfer":
		return newBank(e, prefix, transferByComputedKeys), nil
	case "watch":
		return newBank(e, prefix, transferByWatch), nil
	case "bullmq":
		return newBullMQ(e), nil
	case "rq":
		e.Rate = max(1, e.Rate/4) // a job takes dozens of commands, and Python must send them
		return newRQ(e), nil
	case "sidekiq":
		return newSidekiq(e), nil
	}
	return nil, fmt.Errorf("there is no application %q: choose from %s", name, strings.Join(PlainNames, ", "))
}

// Finish stops the applications and judges them. The faults must be over.
func (r *Run) Finish(ctx context.Context, faults []Fault) (*Report, error) {
	report := &Report{nodes: r.config.Nodes, faults: faults, rows: make([]row, len(r.apps))}
	errs := make([]error, len(r.apps))
	var all sync.WaitGroup
	for i, a := range r.apps {
		all.Go(func() {
			name := r.config.Apps[i]
			v, err := a.finish(ctx)
			if err == nil && v.acknowledged == 0 {
				err = errors.New("nothing was acknowledged")
			}
			if err != nil {
				errs[i] = fmt.Errorf("%s: %w", name, err)
			}
			report.rows[i] = row{name, v, r.envs[i].sorted()}
		})
	}
	all.Wait()
	return report, errors.Join(errs...)
}

// Close ends all clients.
func (r *Run) Close() {
	r.cancel()
	for _, e := range r.envs {
		e.running.Wait()
		for _, c := range e.clients {
			_ = c.Close()
		}
	}
}

// env is what one application runs in.
type env struct {
	Config
	history
	clients []*redis.Client // by node
	running sync.WaitGroup
}

// connect returns a client that never retries, and that waits for a reply longer than a fault lasts. It renews its
// connections, so that a balancer spreads them over the nodes again after a restart.
func connect(n Node, database int) *redis.Client {
	return redis.NewClient(&redis.Options{
		Addr: n.Addr, DB: database, MaxRetries: -1, DialerRetries: 1, PoolSize: 4 * clientsPerNode,
		ReadTimeout: 10 * time.Second, ConnMaxLifetime: 10 * time.Second,
	})
}

// spawn starts clientsPerNode clients at each node, each of which repeats step and then waits as long as step says.
// The function that it returns lets them complete their step and waits for them.
func (e *env) spawn(ctx context.Context, step func(node, client int) time.Duration) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var group sync.WaitGroup
	for node := range e.Nodes {
		for client := range clientsPerNode {
			group.Go(func() {
				for wait := jitter(e.pause()); sleep.For(ctx, wait); {
					wait = step(node, client)
				}
			})
		}
	}
	e.running.Go(group.Wait)
	return func() {
		cancel()
		group.Wait()
	}
}

// jitter returns a random time with the given mean, so that clients do not move in step.
func jitter(mean time.Duration) time.Duration { return rand.N(2*mean + 1) }

// drain waits until a list has been empty for a while, or has stopped shrinking. The verdict reports what remains.
func drain(ctx context.Context, c *redis.Client, list string) {
	shortest, shrank, busy := int64(math.MaxInt64), time.Now(), time.Now()
	for time.Since(busy) < afterglow && time.Since(shrank) < patience && sleep.For(ctx, afterglow/10) {
		n, err := c.LLen(ctx, list).Result()
		if n > 0 || err != nil {
			busy = time.Now()
		}
		if n < shortest && err == nil {
			shortest, shrank = n, time.Now()
		}
	}
}
