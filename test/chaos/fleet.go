package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/tool/harness"
	"shoal/test/launch"
)

const (
	ownersOf   = 3                       // copies of each key: what shoal founds a cluster with
	impatience = 1500 * time.Millisecond // of a client; an operation's deadline in the node is a second
	lookEvery  = 100 * time.Millisecond
	endsWithin = 15 * time.Second // 10, and what a busy machine adds
)

// fleet is a cluster whose nodes reach each other through a network that can be cut, and that are killed, stopped and
// robbed of their disks.
type fleet struct {
	*house
	nodes []*node
	net   *harness.Network
	hasty []*redis.Client // one per node, with little patience

	down []atomic.Bool  // killed on purpose
	pids []atomic.Int64 // 0: killed
}

// errExited is of a node that ended by itself, which none may.
var errExited = errors.New("a node has exited")

var names = []string{"a", "b", "c", "d", "e"}

// newFleet starts a cluster of so many nodes.
func (h *house) newFleet(ctx context.Context, count int, flags ...string) (*fleet, error) {
	return h.newStagedFleet(ctx, count, 0, flags...)
}

// newStagedFleet starts a cluster with founders, and with members that wait for their share.
func (h *house) newStagedFleet(ctx context.Context, founders, staged int, flags ...string) (*fleet, error) {
	count := founders + staged
	f := &fleet{house: h, down: make([]atomic.Bool, count), pids: make([]atomic.Int64, count)}
	var peers, fronts []string
	for i := range count {
		n := h.fleetNode(i, flags...)
		f.nodes, peers = append(f.nodes, n), append(peers, n.Peer)
		fronts = append(fronts, launch.Address(h.port+i+frontsAt))
		f.hasty = append(f.hasty, impatient(n.Addr))
	}
	var err error
	if f.net, err = harness.NewNetwork(peers, fronts, f.pid); err != nil {
		return nil, err
	}
	if h.twoSites {
		f.delaySites()
	}
	for i, n := range f.nodes {
		n.Args = append(n.Args, "--announce-peer", f.net.Fronts[i].Address())
		if i < founders {
			n.Args = append(n.Args, launch.Bootstrapping(fronts[:founders])...)
		} else {
			if _, err := live(ctx, i, time.Minute, f.nodes[:i]...); err != nil {
				return nil, errors.Join(err, f.close())
			}
			n.Args = append(n.Args, "--join", fronts[0], "--staged")
		}
		if err := f.start(i); err != nil {
			return nil, errors.Join(err, f.net.Close())
		}
	}
	if _, err := f.together(ctx, time.Minute); err != nil {
		return nil, errors.Join(err, f.close())
	}
	return f, nil
}

// fleetNode makes the i-th node of a fleet without starting it.
func (h *house) fleetNode(i int, flags ...string) *node {
	if h.twoSites {
		return h.siteNode(i, flags...)
	}
	return h.node(i, names[i], flags...)
}

// impatient makes a client that never retries and gives up soon: an error of any kind but a refusal means that the
// outcome is unknown.
func impatient(addr string) *redis.Client {
	return redis.NewClient(&redis.Options{
		Addr: addr, MaxRetries: -1, DialerRetries: 1, PoolSize: 64,
		DialTimeout: impatience, ReadTimeout: impatience, WriteTimeout: impatience,
	})
}

// close ends nodes and network; the house looks at the logs afterwards.
func (f *fleet) close() error {
	for i := range f.nodes {
		f.kill(i)
		_, _ = f.nodes[i].client.Close(), f.hasty[i].Close()
	}
	return f.net.Close()
}

func (f *fleet) pid(i int) int { return int(f.pids[i].Load()) }

func (f *fleet) start(i int) error {
	if err := f.nodes[i].Start(); err != nil {
		return err
	}
	f.pids[i].Store(int64(f.nodes[i].PID()))
	f.down[i].Store(false)
	return f.net.Fronts[i].Listen()
}

// kill ends the process with SIGKILL. Its address refuses from then on.
func (f *fleet) kill(i int) {
	f.down[i].Store(true)
	f.pids[i].Store(0)
	f.net.Fronts[i].Refuse()
	f.nodes[i].Kill()
}

// end asks the process to end, as who restarts a service does, and waits for it; it has 10 seconds.
func (f *fleet) end(i int) error {
	f.down[i].Store(true)
	_ = f.nodes[i].Signal(syscall.SIGTERM)
	select {
	case <-f.nodes[i].Exited:
	case <-time.After(endsWithin):
		_ = f.nodes[i].Signal(syscall.SIGQUIT) // its log then says what each goroutine waits for
		select {
		case <-f.nodes[i].Exited:
		case <-time.After(endsWithin):
		}
		return fmt.Errorf("%s does not end %v after SIGTERM", f.nodes[i].Name, endsWithin)
	}
	f.kill(i) // its address refuses, too
	return nil
}

func (f *fleet) stop(i int) { _ = f.nodes[i].Signal(syscall.SIGSTOP) }
func (f *fleet) cont(i int) { _ = f.nodes[i].Signal(syscall.SIGCONT) }

func (f *fleet) folder(i int) string { return f.nodes[i].Data }
func (f *fleet) backup(i int) string { return f.folder(i) + ".backup" }

// wipe removes the folder of a killed node.
func (f *fleet) wipe(i int) error { return os.RemoveAll(f.folder(i)) }

// copyFolder keeps a copy of a killed node's folder.
func (f *fleet) copyFolder(i int) error {
	if err := os.RemoveAll(f.backup(i)); err != nil {
		return err
	}
	return os.CopyFS(f.backup(i), os.DirFS(f.folder(i)))
}

// putBack replaces a killed node's folder by its copy.
func (f *fleet) putBack(i int) error {
	if err := os.RemoveAll(f.folder(i)); err != nil {
		return err
	}
	return os.Rename(f.backup(i), f.folder(i))
}

// state says in words what keeps the fleet from being whole, "" when it is: every node runs, sees every other, and all
// its replicas may answer by themselves.
func (f *fleet) state(ctx context.Context) string {
	for _, n := range f.nodes {
		ring := n.info(ctx, "ring")
		switch {
		case ring == nil:
			return n.Name + " does not answer"
		case ring["ring_live"] != int64(len(f.nodes)):
			return fmt.Sprintf("%s sees %d of %d members", n.Name, ring["ring_live"], len(f.nodes))
		case ring["ring_members"] != int64(len(f.nodes)):
			return fmt.Sprintf("%s has a map of %d members", n.Name, ring["ring_members"])
		case ring["ring_replicas_whole"] != ring["ring_replicas"]:
			return fmt.Sprintf("%s has %d of %d replicas whole",
				n.Name, ring["ring_replicas_whole"], ring["ring_replicas"])
		case ring["ring_pending_transfers"] != 0:
			return fmt.Sprintf("%s knows of %d replicas being filled", n.Name, ring["ring_pending_transfers"])
		}
	}
	return ""
}

// together waits until the fleet is whole and says how long that took.
func (f *fleet) together(ctx context.Context, within time.Duration) (time.Duration, error) {
	return f.until(ctx, within, func() string { return f.state(ctx) })
}

// until asks again and again until the answer is "", and says how long that took. A node that has exited by itself ends
// it.
func (f *fleet) until(ctx context.Context, within time.Duration, missing func() string) (time.Duration, error) {
	from := time.Now()
	for {
		what := missing()
		if what == "" {
			return time.Since(from), nil
		}
		for i, n := range f.nodes {
			if !f.down[i].Load() && !n.Running() {
				return 0, fmt.Errorf("%w: %s, %w; its last words: %s", errExited, n.Name, n.Exit(), n.ExitMessage())
			}
		}
		switch {
		case ctx.Err() != nil:
			return 0, fmt.Errorf("%w: %s", ctx.Err(), what)
		case time.Since(from) > within:
			return 0, fmt.Errorf("after %v: %s", within, what)
		}
		time.Sleep(lookEvery)
	}
}

// up are the numbers of the nodes that were not killed.
func (f *fleet) up() (up []int) {
	for i := range f.nodes {
		if !f.down[i].Load() {
			up = append(up, i)
		}
	}
	return up
}
