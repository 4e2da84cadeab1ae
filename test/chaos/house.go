package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/test/launch"
)

// house is one run: its processes, its folder and its report.
type house struct {
	options
	out       io.Writer
	temporary bool
	disks     string // the small ones are mounted in it; "": there are none
	group     launch.Group

	sentinelPorts bool // the nodes have one each
	twoSites      bool // a fleet's nodes are in two sites: see sites.go

	mu     sync.Mutex
	faults []string
}

func newHouse(o options, out io.Writer) (*house, error) {
	h := &house{options: o, out: out}
	redis.SetLogger(silence{}) // every error is counted and reported by its caller
	if o.dir != "" {
		h.group.Dir = o.dir
		return h, os.MkdirAll(o.dir, 0o755)
	}
	dir, err := os.MkdirTemp("", "shoal-chaos-")
	h.dir, h.group.Dir, h.temporary = dir, dir, true
	return h, err
}

// silence is a logger that says nothing.
type silence struct{}

// Printf drops the message.
func (silence) Printf(context.Context, string, ...any) {}

// say prints a line of the report.
func (h *house) say(format string, args ...any) {
	fmt.Fprintf(h.out, "%s  %s\n", time.Now().Format(time.TimeOnly), fmt.Sprintf(format, args...))
}

// fault notes something that must not be. The run goes on.
func (h *house) fault(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	h.mu.Lock()
	h.faults = append(h.faults, text)
	h.mu.Unlock()
	h.say("FAULT: %s", text)
}

// close ends every process, reads the logs and gives the verdict.
func (h *house) close(err error) error {
	h.group.Close()
	for _, p := range h.group.Processes {
		if line := p.PanicLine(); line != "" {
			h.fault("log of %s: %s", p.Name, line)
		}
	}
	what := "data and logs"
	if h.disks != "" {
		what = "logs" // the disks were in memory
		h.unmountDisks()
	}
	if err == nil && len(h.faults) > 0 {
		err = fmt.Errorf("%d faults, the first: %s", len(h.faults), h.faults[0])
	}
	if err != nil {
		return fmt.Errorf("%w (%s are left in %s)", err, what, h.dir)
	}
	if h.temporary {
		return os.RemoveAll(h.dir)
	}
	return nil
}

// Beside the client ports of a run are its other ones, all below those that the kernel gives to connections.
const (
	balancerAt  = 50
	sentinelsAt = 60
	metricsAt   = 100
	peersAt     = 200
	frontsAt    = 300 // of the proxy
)

// node is a process that serves clients as shoal does.
type node struct {
	*process
	client *redis.Client
}

// node makes the i-th node of this run without starting it.
func (h *house) node(i int, name string, flags ...string) *node {
	port := h.port + i
	p := h.group.NodeAt(launch.Place{
		Addr: launch.Address(port), Peer: launch.Address(port + peersAt), HTTP: launch.Address(port + metricsAt),
		Data: filepath.Join(h.home(name), name),
	}, name, h.shoal, flags...)
	if h.sentinelPorts {
		p.Args = append(p.Args, "--sentinel-port", fmt.Sprint(port+sentinelsAt))
	}
	return &node{&process{p}, connect(p.Addr)}
}

// connect makes a client that never retries: what a command answers is what the caller sees.
func connect(addr string) *redis.Client {
	return redis.NewClient(&redis.Options{
		Addr: addr, MaxRetries: -1, DialerRetries: 1, PoolSize: 64,
		DialTimeout: time.Second, ReadTimeout: 5 * time.Second, WriteTimeout: 5 * time.Second,
	})
}

// field is a number of an INFO section; -1 when there is no answer.
func (n *node) field(ctx context.Context, section, name string) int {
	ctx, stop := context.WithTimeout(ctx, 2*time.Second)
	defer stop()
	text, err := n.client.Info(ctx, section).Result()
	if err != nil {
		return -1
	}
	for line := range strings.Lines(text) {
		var value int
		if _, err := fmt.Sscanf(line, name+":%d", &value); err == nil {
			return value
		}
	}
	return -1
}

// whole says whether all the node's replicas may answer by themselves.
func (n *node) whole(ctx context.Context) bool {
	return n.field(ctx, "ring", "ring_replicas_whole") == n.field(ctx, "ring", "ring_replicas")
}

// live waits until each node sees this many members answer and has caught up with them, and says how long that took.
func live(ctx context.Context, want int, within time.Duration, nodes ...*node) (time.Duration, error) {
	from := time.Now()
	for _, n := range nodes {
		for n.field(ctx, "ring", "ring_live") != want || !n.whole(ctx) || n.client.Ping(ctx).Err() != nil {
			switch {
			case ctx.Err() != nil:
				return 0, ctx.Err()
			case !n.Running():
				return 0, fmt.Errorf("node %s has exited: %w", n.Name, n.Exit())
			case time.Since(from) > within:
				return 0, fmt.Errorf("node %s does not see %d live members after %v", n.Name, want, within)
			}
			time.Sleep(10 * time.Millisecond)
		}
	}
	return time.Since(from), nil
}

// cluster starts nodes as one cluster and waits until each sees all.
func cluster(ctx context.Context, nodes ...*node) error {
	var peers []string
	for _, n := range nodes {
		peers = append(peers, n.Peer)
	}
	for _, n := range nodes {
		n.Args = append(n.Args, launch.Bootstrapping(peers)...)
		if err := n.Start(); err != nil {
			return err
		}
	}
	_, err := live(ctx, len(nodes), time.Minute, nodes...)
	return err
}

// works writes through each node and reads back through the others, on fresh connections.
func works(ctx context.Context, nodes ...*node) error {
	var errs []error
	for i, n := range nodes {
		writer, reader := connect(n.Addr), connect(nodes[(i+1)%len(nodes)].Addr)
		value := fmt.Sprint(time.Now().UnixNano())
		if err := writer.Set(ctx, "works:"+n.Name, value, 0).Err(); err != nil {
			errs = append(errs, fmt.Errorf("SET through %s: %w", n.Name, err))
		} else if got, err := reader.Get(ctx, "works:"+n.Name).Result(); err != nil || got != value {
			errs = append(errs, fmt.Errorf("GET of what %s acknowledged: %q, %w", n.Name, got, err))
		}
		_, _ = writer.Close(), reader.Close()
	}
	return errors.Join(errs...)
}
