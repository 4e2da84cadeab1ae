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
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

// processTimeout bounds every wait for a process. Only a failing test takes that long.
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
	t    *testing.T
	cmd  *exec.Cmd
	log  string // path of its output
	done chan struct{}

	mu       sync.Mutex
	notified []string
}

// shoalServe is the command that runs shoal serve.
func shoalServe(t *testing.T, args ...string) *exec.Cmd {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(self, append([]string{"serve"}, args...)...)
	cmd.Env = []string{"SHOAL_TEST_RUNS_MAIN=1"}
	return cmd
}

// redisServer is the command that runs redis-server. The test is skipped without it, except in CI.
func redisServer(t *testing.T, args ...string) *exec.Cmd {
	if _, err := exec.LookPath("redis-server"); err != nil && os.Getenv("CI") == "true" {
		t.Fatal(err)
	} else if err != nil {
		t.Skip("redis-server is not installed")
	}
	return exec.Command("redis-server", args...)
}

var servers = map[string]func(*testing.T, ...string) *exec.Cmd{"shoal": shoalServe, "redis": redisServer}

// launch starts a command in a working directory, and kills it at the end of the test.
func launch(t *testing.T, dir string, cmd *exec.Cmd) *process {
	t.Helper()
	p := &process{t: t, cmd: cmd, log: filepath.Join(t.TempDir(), "log"), done: make(chan struct{})}
	out, err := os.Create(p.log)
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	socket, err := net.ListenPacket("unixgram", filepath.Join(shortTempDir(t), "notify"))
	if err != nil {
		t.Fatal(err)
	}
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, out, out
	cmd.Env = append(cmd.Env, "NOTIFY_SOCKET="+socket.LocalAddr().String())
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		_ = cmd.Wait()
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
	t.Cleanup(p.kill)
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

func (p *process) kill() {
	_ = p.cmd.Process.Kill()
	<-p.done
}

func (p *process) signal(s os.Signal) {
	if err := p.cmd.Process.Signal(s); err != nil {
		p.t.Fatalf("%v\n%s", err, p.output())
	}
}

func (p *process) output() string {
	text, _ := os.ReadFile(p.log)
	return string(text)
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
	for deadline := time.After(processTimeout); !holds(); {
		select {
		case <-time.After(20 * time.Millisecond):
		case <-p.done:
			p.t.Fatalf("the process ended (%v) before %s\n%s", p.cmd.ProcessState, what, p.output())
		case <-deadline:
			p.t.Fatalf("waited in vain until %s\n%s", what, p.output())
		}
	}
}

func (p *process) awaitReady(times int) {
	p.t.Helper()
	p.await("it was ready", func() bool { return p.notifyCount("READY=1") >= times })
}

// exit waits until the process ends.
func (p *process) exit() syscall.WaitStatus {
	p.t.Helper()
	select {
	case <-p.done:
	case <-time.After(processTimeout):
		p.t.Fatalf("the process does not end\n%s", p.output())
	}
	return p.cmd.ProcessState.Sys().(syscall.WaitStatus)
}

// connect waits until the process accepts clients at an address, or at the path of a socket, and returns a function
// that sends a command on one connection.
func (p *process) connect(addr string) func(words ...string) (reply any) {
	p.t.Helper()
	network := "tcp"
	if filepath.IsAbs(addr) {
		network = "unix"
	}
	p.await("it listened at "+addr, func() bool { return accepts(network, addr) })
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

var portsTaken atomic.Int32

// freePort is a port that is free together with its peer port. Both lie below the ports of outgoing connections.
func freePort(t *testing.T) int {
	for range 800 {
		port := 13100 + int(portsTaken.Add(1))%800
		client, err1 := listenAll([]bindAddress{{}}, strconv.Itoa(port))
		peer, err2 := listenAll([]bindAddress{{}}, strconv.Itoa(port+peerPortOffset))
		if errors.Join(err1, err2, closeAll(client), closeAll(peer)) == nil {
			return port
		}
	}
	t.Fatal("no port is free")
	return 0
}
