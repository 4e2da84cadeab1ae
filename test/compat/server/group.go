package server

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"shoal/test/resptest"
)

// Group is the processes of one system, as they would run in production: three shoal nodes or one redis-server.
type Group struct {
	Ports   []int // for clients
	servers []*Server
}

// peerPortOffset is the distance from a node's client port to its default peer port.
const peerPortOffset = 10000

// ShoalGroup starts three nodes with the default settings, on ports from port on, and waits until all are in sync.
func ShoalGroup(ctx context.Context, dir, program string, port int) (*Group, error) {
	data, err := os.MkdirTemp(dir, "data-*")
	if err != nil {
		return nil, err
	}
	g := &Group{Ports: []int{port, port + 1, port + 2}}
	var peers []string
	for _, p := range g.Ports {
		peers = append(peers, Address(p+peerPortOffset))
	}
	for i, p := range g.Ports {
		name := "n" + strconv.Itoa(i)
		s, err := start(ctx, dir, nil, program, "serve", "--name", name, "--listen", Address(p),
			"--dir", filepath.Join(data, name), "--expect", "3", "--join", strings.Join(peers, ","))
		if err != nil {
			return nil, errors.Join(err, g.Stop())
		}
		g.servers = append(g.servers, s)
	}
	for _, p := range g.Ports {
		if err := awaitInSync(ctx, p); err != nil {
			return nil, errors.Join(err, g.Stop())
		}
	}
	return g, nil
}

// awaitInSync waits until a node sees three members and all its replicas are in sync.
func awaitInSync(ctx context.Context, port int) error {
	c, err := resptest.Dial(ctx, Address(port), 2)
	if err != nil {
		return err
	}
	defer c.Close()
	for end := time.Now().Add(resptest.Patience); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		replies, err := c.Do([][]string{{"info", "ring"}})
		if err != nil {
			return err
		}
		info := map[string]string{}
		for line := range strings.FieldsSeq(replies[0].Text) {
			name, value, _ := strings.Cut(line, ":")
			info[name] = value
		}
		if info["ring_live"] == "3" && info["ring_replicas"] == info["ring_replicas_whole"] {
			return nil
		}
	}
	return fmt.Errorf("the node at port %d is not in sync after %v", port, resptest.Patience)
}

// RedisGroup starts one redis-server with appendfsync everysec, which is also shoal's default.
func RedisGroup(ctx context.Context, dir string, port int) (*Group, error) {
	program, err := exec.LookPath("redis-server")
	if err != nil {
		return nil, errNoRedis
	}
	data, err := os.MkdirTemp(dir, "data-*")
	if err != nil {
		return nil, err
	}
	s, err := start(ctx, dir, []int{port}, program, "--port", strconv.Itoa(port), "--bind", "127.0.0.1", "--save", "",
		"--appendonly", "yes", "--appendfsync", "everysec", "--dir", data)
	if err != nil {
		return nil, err
	}
	return &Group{Ports: []int{port}, servers: []*Server{s}}, nil
}

// CPU returns the time that all threads of the group's processes have run so far. It needs Linux.
func (g *Group) CPU() (time.Duration, error) {
	var sum time.Duration
	for _, s := range g.servers {
		threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", s.cmd.Process.Pid)) // a valid pattern
		if len(threads) == 0 {
			return 0, fmt.Errorf("/proc has no CPU time for %s", s.cmd.Path)
		}
		for _, name := range threads {
			text, err := os.ReadFile(name)
			if err != nil {
				continue // the thread has ended
			}
			var ran time.Duration
			if _, err := fmt.Sscan(string(text), &ran); err != nil {
				return 0, fmt.Errorf("%s: %w", name, err)
			}
			sum += ran
		}
	}
	return sum, nil
}

// Stop kills the processes. It fails if one had ended before.
func (g *Group) Stop() error {
	var errs []error
	for _, s := range g.servers {
		errs = append(errs, s.Stop())
	}
	return errors.Join(errs...)
}
