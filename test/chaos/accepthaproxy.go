package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/tool/harness"
	"shoal/test/launch"
)

const (
	haproxyExample = "deploy/haproxy/haproxy.cfg"
	// markedDownWithin covers two checks that time out, and a busy machine.
	markedDownWithin = 10 * time.Second
	// balancedClients is enough connections for each node to get several.
	balancedClients = 3 * ownersOf
)

// haproxyRun is a standalone cluster behind the HAProxy of the example.
type haproxyRun struct {
	*fleet
	addr  string
	proxy harness.Process
	last  int64 // the latest reply to INCR
}

// behindHAProxy checks that the example takes clients away from a leader that is cut off, paused or killed, that it
// serves nobody without a majority, and that it takes the nodes back.
func behindHAProxy(ctx context.Context, h *house) error {
	program, err := exec.LookPath("haproxy")
	if err != nil {
		return fmt.Errorf("%w: install it (Debian: apt-get install haproxy)", err)
	}
	r := &haproxyRun{addr: launch.Address(h.port + balancerAt)}
	if r.fleet, err = h.newFleet(ctx, ownersOf, "--standalone"); err != nil {
		return err
	}
	defer r.close() //nolint:errcheck // it returns none that matters here
	file := filepath.Join(h.dir, "haproxy.cfg")
	if err := r.adaptExample(file); err != nil {
		return err
	}
	r.proxy = harness.Process{Program: program, Args: []string{"-db", "-dW", "-f", file}, // a warning is an error
		Log: filepath.Join(h.dir, "haproxy.log")}
	if err := r.proxy.Start(); err != nil {
		return err
	}
	defer r.proxy.Kill()
	for _, fault := range []leaderFault{
		{"isolate the leader", func(f *fleet, leader, _ int) appFault { return f.isolationOf(leader, true) }},
		{leaderPaused, pauseLeader},
		{leaderKilled, killLeader},
		{"kill -9 a majority", func(f *fleet, leader, follower int) appFault { return f.killOf(leader, follower) }},
	} {
		if err := r.ride(ctx, fault); err != nil {
			return fmt.Errorf("%s: %w", fault.name, err)
		}
	}
	_, err = r.awaitBalance(ctx, time.Minute, len(r.nodes))
	return err
}

// adaptExample changes only the addresses.
func (r *haproxyRun) adaptExample(file string) error {
	source, err := os.ReadFile(haproxyExample)
	if err != nil {
		return fmt.Errorf("%w: run this scenario in the root of the repository", err)
	}
	text, changes := string(source), map[string]string{"bind :6379": "bind " + r.addr}
	for i, n := range r.nodes {
		changes[fmt.Sprintf("192.0.2.%d:6379", i+1)] = fmt.Sprint(n.Addr, " port ", r.port+i+metricsAt)
	}
	for old, replacement := range changes {
		if strings.Count(text, old) != 1 {
			return fmt.Errorf("%s must have %q exactly once", haproxyExample, old)
		}
		text = strings.Replace(text, old, replacement, 1)
	}
	if strings.Count(text, "\n    server ") != len(r.nodes) {
		return fmt.Errorf("%s must have %d servers", haproxyExample, len(r.nodes))
	}
	return os.WriteFile(file, []byte(text), 0o644)
}

// ride takes a subscriber through one fault. It sends nothing, so it notices only a closed connection.
func (r *haproxyRun) ride(ctx context.Context, kind leaderFault) error {
	if _, err := r.awaitBalance(ctx, time.Minute, len(r.nodes)); err != nil {
		return err
	}
	leader, err := awaitSettledLeader(ctx, r.nodes)
	if err != nil {
		return err
	}
	fault, failing := kind.aim(r.fleet, leader, (leader+1)%len(r.nodes)), leader
	serving := len(r.nodes) - len(fault.out)
	if serving <= len(r.nodes)/2 { // the node that remains must lose its clients too
		serving, failing = 0, (leader+2)%len(r.nodes)
	}
	client := connect(r.addr)
	defer client.Close()
	subscriber, err := r.subscribeAt(ctx, client, failing)
	if err != nil {
		return err
	}
	began := time.Now()
	if err := fault.begin(); err != nil {
		return err
	}
	if _, err := subscriber.ReceiveTimeout(ctx, markedDownWithin); err == nil || os.IsTimeout(err) {
		return fmt.Errorf("a connection to %s is still open after %v", r.nodes[failing].Name, markedDownWithin)
	}
	closed := time.Since(began)
	if _, err := r.awaitBalance(ctx, markedDownWithin, serving); err != nil {
		return err
	}
	r.say("pass: %s: a client of %s was disconnected after %s; %d nodes served new ones after %s",
		kind.name, r.nodes[failing].Name, ms(closed), serving, ms(time.Since(began)))
	return fault.end()
}

// subscribeAt subscribes through HAProxy until a connection lands on this node. They end with the client.
func (r *haproxyRun) subscribeAt(ctx context.Context, client *redis.Client, node int) (*redis.PubSub, error) {
	for range balancedClients {
		before := r.nodes[node].field(ctx, "clients", "pubsub_clients")
		subscriber := client.Subscribe(ctx, "silence")
		if _, err := subscriber.Receive(ctx); err != nil {
			return nil, err
		}
		if r.nodes[node].field(ctx, "clients", "pubsub_clients") > before {
			return subscriber, nil
		}
	}
	return nil, fmt.Errorf("no connection has reached %s", r.nodes[node].Name)
}

// awaitBalance waits until new connections reach this many nodes, and all can write. With 0, all must be closed.
func (r *haproxyRun) awaitBalance(ctx context.Context, within time.Duration, nodes int) (time.Duration, error) {
	return r.until(ctx, within, func() string {
		if !r.proxy.Running() {
			return "HAProxy has exited: " + r.proxy.ExitMessage()
		}
		reached := map[string]bool{}
		for range balancedClients {
			client := impatient(r.addr)
			defer client.Close() // it stays open until then, so that HAProxy chooses another node
			id, err := client.Do(ctx, "CLIENT", "INFO").Text()
			if err == nil {
				_, id, _ = strings.Cut(id, " laddr=")
				id, _, _ = strings.Cut(id, " ")
				reached[id], err = true, r.increment(ctx, client)
			}
			_, answered := errors.AsType[redis.Error](err)
			if err != nil && (nodes > 0 || answered || os.IsTimeout(err)) {
				return fmt.Sprintf("a new connection through HAProxy: %v", err)
			}
		}
		if len(reached) != nodes {
			return fmt.Sprintf("new connections reach %d nodes, want %d", len(reached), nodes)
		}
		return ""
	})
}

func (r *haproxyRun) increment(ctx context.Context, client *redis.Client) error {
	n, err := client.Incr(ctx, "counter").Result()
	if err != nil {
		return err
	}
	if n <= r.last {
		r.fault("INCR returned %d after %d", n, r.last)
	}
	r.last = n
	return nil
}
