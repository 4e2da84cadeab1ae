package migration

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// patience ends a wait for something that never happens. It is long because the machine may be busy.
const patience = 2 * time.Minute

// process is a program that a test runs, and can stop and start again. It is killed when the test ends, and the end of
// its output is logged if the test has failed.
type process struct {
	t    testing.TB
	path string
	args []string
	env  []string // in addition to the test's environment
	log  string   // the file with the output of all its runs
	cmd  *exec.Cmd
	done chan struct{} // closed when the current run has ended
}

// newProcess describes a process without starting it.
func newProcess(t testing.TB, path string, args ...string) *process {
	p := &process{t: t, path: path, args: args, log: filepath.Join(t.TempDir(), "output")}
	t.Cleanup(func() {
		p.kill()
		if out := p.output(); t.Failed() {
			t.Logf("%s %s\n%s", filepath.Base(path), strings.Join(p.args, " "), out[max(0, len(out)-2000):])
		}
	})
	return p
}

// start runs the program, for the first time or after it has ended.
func (p *process) start() *process {
	p.t.Helper()
	log, err := os.OpenFile(p.log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	must(p.t, err)
	defer log.Close()
	cmd, done := exec.Command(p.path, p.args...), make(chan struct{})
	cmd.Stdout, cmd.Stderr, cmd.Env, cmd.Dir = log, log, append(os.Environ(), p.env...), filepath.Dir(p.log)
	must(p.t, cmd.Start())
	p.cmd, p.done = cmd, done
	go func() {
		_ = cmd.Wait() // ProcessState has the result
		close(done)
	}()
	return p
}

func (p *process) running() bool {
	select {
	case <-p.done:
		return false
	default:
		return p.cmd != nil
	}
}

// signal sends a signal, such as SIGSTOP or SIGCONT, if the process is running.
func (p *process) signal(s syscall.Signal) {
	if p.running() {
		_ = p.cmd.Process.Signal(s) // it may have ended just now
	}
}

// kill ends the process with SIGKILL.
func (p *process) kill() {
	if p.running() {
		p.signal(syscall.SIGKILL)
		<-p.done
	}
}

// wait returns the exit status once the process has ended, or -1 if a signal ended it. The limit is the test's timeout.
func (p *process) wait() int {
	p.t.Helper()
	var limit <-chan time.Time
	if t, ok := p.t.(*testing.T); ok {
		if end, ok := t.Deadline(); ok {
			limit = time.After(time.Until(end) * 9 / 10) // leaves time to kill the other processes
		}
	}
	select {
	case <-p.done:
	case <-limit:
		p.t.Fatalf("%s does not end", p.path)
	}
	return p.cmd.ProcessState.ExitCode()
}

// output returns what all runs so far have written to standard output and standard error.
func (p *process) output() string {
	text, _ := os.ReadFile(p.log) // missing before the first start
	return string(text)
}

// cpuTime returns the processor time of a run that has ended.
func (p *process) cpuTime() time.Duration {
	return p.cmd.ProcessState.UserTime() + p.cmd.ProcessState.SystemTime()
}

// startShoal starts a subcommand of shoal in the background.
func startShoal(t testing.TB, args ...string) *process {
	t.Helper()
	return newProcess(t, shoalPath(t), args...).start()
}

// runShoal runs a subcommand of shoal, checks its exit status and returns its output.
func runShoal(t testing.TB, wantStatus int, args ...string) string {
	t.Helper()
	p := startShoal(t, args...)
	if status := p.wait(); status != wantStatus {
		t.Fatalf("shoal %s: exit status %d, want %d", strings.Join(args, " "), status, wantStatus)
	}
	return p.output()
}

// The ports lie below those that the kernel hands out, so no other test gets one while its process is down.
const firstPort, ports = 28000, 4000

var portsTaken atomic.Int64

// freeAddress returns a loopback address on which nothing listens. Runs of this package begin at different ports.
func freeAddress(t testing.TB) string {
	t.Helper()
	for range ports {
		addr := fmt.Sprint("127.0.0.1:", firstPort+(int64(os.Getpid())*997+portsTaken.Add(1))%ports)
		if ln, err := net.Listen("tcp", addr); err == nil {
			must(t, ln.Close())
			return addr
		}
	}
	t.Fatal("no port is free")
	return ""
}

// eventually waits until check returns nil, and otherwise fails the test with its last error.
func eventually(t testing.TB, what string, check func() error) {
	t.Helper()
	for end := time.Now().Add(patience); ; time.Sleep(20 * time.Millisecond) {
		err := check()
		if err == nil {
			return
		}
		if time.Now().After(end) {
			t.Fatalf("waiting for %s: %v", what, err)
		}
	}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
