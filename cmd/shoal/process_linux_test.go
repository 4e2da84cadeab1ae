package main

import (
	"context"
	"errors"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/test/launch"
)

// processTimeout bounds the wait for an answer or an exit of a process. Only a failing test takes that long.
const processTimeout = 90 * time.Second

// panicOnSignal lets a test cause a real panic in the program that TestMain runs.
func panicOnSignal() {
	asked := make(chan os.Signal, 1)
	signal.Notify(asked, syscall.SIGUSR2)
	<-asked
	panic("the test asked for it")
}

// process is a server that a test runs, with a notify socket like systemd's.
type process struct {
	*launch.Process
	t    *testing.T
	done chan struct{} // closed when it has ended, and all its notifications have arrived

	mu       sync.Mutex
	notified []string
}

// shoalProcess describes a run of shoal.
func shoalProcess(t *testing.T, args ...string) *launch.Process {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	p := launch.ForTest(t).Add("shoal", self, args...)
	p.Env = []string{"SHOAL_TEST_RUNS_MAIN=1"}
	return p
}

func shoalServe(t *testing.T, args ...string) *launch.Process {
	return shoalProcess(t, append([]string{"serve"}, args...)...)
}

// redisServer describes a run of redis-server. The test is skipped without it, except in CI.
func redisServer(t *testing.T, args ...string) *launch.Process {
	if _, err := exec.LookPath("redis-server"); err != nil && os.Getenv("CI") == "true" {
		t.Fatal(err)
	} else if err != nil {
		t.Skip("redis-server is not installed")
	}
	return launch.ForTest(t).Add("redis", "redis-server", args...)
}

type serverCommand func(t *testing.T, args ...string) *launch.Process

var servers = map[string]serverCommand{"shoal": shoalServe, "redis": redisServer}

// startIn starts a process in a working directory, and kills it at the end of the test.
func startIn(t *testing.T, dir string, cmd *launch.Process) *process {
	t.Helper()
	p := &process{Process: cmd, t: t, done: make(chan struct{})}
	socket, err := net.ListenPacket("unixgram", filepath.Join(shortTempDir(t), "notify"))
	if err != nil {
		t.Fatal(err)
	}
	cmd.Dir = dir
	cmd.Env = append(cmd.Env, "NOTIFY_SOCKET="+socket.LocalAddr().String())
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		<-cmd.Exited
		_, _ = socket.WriteTo(nil, socket.LocalAddr()) // it arrives after all that the process has sent
	}()
	go func() {
		defer close(p.done)
		defer socket.Close()
		for buf := make([]byte, 4096); ; {
			n, _, err := socket.ReadFrom(buf)
			if err != nil || n == 0 {
				return
			}
			p.mu.Lock()
			p.notified = append(p.notified, strings.Split(string(buf[:n]), "\n")...)
			p.mu.Unlock()
		}
	}()
	t.Cleanup(p.Kill) // before dir is removed
	return p
}

// shortTempDir is a directory whose path leaves room for the name of a socket.
func shortTempDir(t *testing.T) string {
	dir, err := os.MkdirTemp("", "shoal")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}

func (p *process) signal(s syscall.Signal) {
	if err := p.Signal(s); err != nil {
		p.t.Fatal(err)
	}
}

// notifyCount counts how often the process has sent a state to its notify socket.
func (p *process) notifyCount(state string) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(slices.DeleteFunc(slices.Clone(p.notified), func(s string) bool { return s != state }))
}

// await waits for a condition while the process runs.
func (p *process) await(what string, holds func() bool) {
	p.t.Helper()
	err := p.Await(p.t.Context(), what, func() error {
		if !holds() {
			return errors.New("not yet")
		}
		return nil
	})
	if err != nil {
		p.t.Fatal(err)
	}
}

func (p *process) awaitReady(times int) {
	p.t.Helper()
	p.await("is ready", func() bool { return p.notifyCount("READY=1") >= times })
}

// exit waits until the process ends.
func (p *process) exit() syscall.WaitStatus {
	p.t.Helper()
	select {
	case <-p.done:
	case <-time.After(processTimeout):
		p.t.Fatal("the process does not end")
	}
	return p.Cmd.ProcessState.Sys().(syscall.WaitStatus)
}

// connect waits until the process accepts clients at an address, or at the path of a socket, and returns a function
// that sends a command on one connection.
func (p *process) connect(addr string) func(words ...string) (reply any) {
	p.t.Helper()
	network := "tcp"
	if filepath.IsAbs(addr) {
		network = "unix"
	}
	p.await("listens at "+addr, func() bool { return accepts(network, addr) })
	client := redis.NewClient(&redis.Options{
		Network: network, Addr: addr, Protocol: 2, PoolSize: 1, DisableIdentity: true, ReadTimeout: processTimeout,
	})
	p.t.Cleanup(func() { _ = client.Close() })
	return func(words ...string) any {
		var args []any
		for _, w := range words {
			args = append(args, w)
		}
		reply, err := client.Do(context.Background(), args...).Result()
		if err != nil {
			return err
		}
		return reply
	}
}

func accepts(network, addr string) bool {
	conn, err := net.Dial(network, addr)
	return err == nil && conn.Close() == nil
}
