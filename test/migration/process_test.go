package migration

import (
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"shoal/test/launch"
)

// process is a program that a test runs, and can stop and start again. It is killed when the test ends, and the end of
// its output is logged if the test has failed.
type process struct {
	*launch.Process
	t testing.TB
}

// startProcess starts a program in a directory of its own.
func startProcess(t testing.TB, path string, args ...string) *process {
	t.Helper()
	g := launch.ForTest(t)
	p := &process{g.Add(filepath.Base(path), path, args...), t}
	p.Dir = g.Dir
	p.start()
	return p
}

// start runs the program, for the first time or after it has ended.
func (p *process) start() {
	p.t.Helper()
	must(p.t, p.Start())
}

// signal sends a signal, such as SIGSTOP or SIGCONT, if the process is running.
func (p *process) signal(s syscall.Signal) { _ = p.Signal(s) }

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
	case <-p.Exited:
	case <-limit:
		p.t.Fatalf("%s does not end", p.Program)
	}
	return p.Cmd.ProcessState.ExitCode()
}

// cpuTime returns the processor time of a run that has ended.
func (p *process) cpuTime() time.Duration {
	return p.Cmd.ProcessState.UserTime() + p.Cmd.ProcessState.SystemTime()
}

// startShoal starts a subcommand of shoal in the background.
func startShoal(t testing.TB, args ...string) *process {
	t.Helper()
	return startProcess(t, shoalPath(t), args...)
}

// runShoal runs a subcommand of shoal, checks its exit status and returns its output.
func runShoal(t testing.TB, wantStatus int, args ...string) string {
	t.Helper()
	p := startShoal(t, args...)
	if status := p.wait(); status != wantStatus {
		t.Fatalf("shoal %s: exit status %d, want %d", strings.Join(args, " "), status, wantStatus)
	}
	return p.Output()
}

// freeAddress returns a loopback address on which nothing listens.
func freeAddress(t testing.TB) string {
	t.Helper()
	return launch.Address(launch.PortsForTest(t, 1))
}

// eventually waits until check returns nil, and otherwise fails the test with its last error.
func eventually(t testing.TB, what string, check func() error) {
	t.Helper()
	if err := launch.Poll(t.Context(), check); err != nil {
		t.Fatalf("waiting for %s: %v", what, err)
	}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
