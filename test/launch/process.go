package launch

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"shoal/internal/sleep"
	"shoal/internal/tool/harness"
	"shoal/test/resptest"
)

// Patience ends a wait for something that never happens. It is long because the machine may be busy.
const Patience = 2 * time.Minute

// Process is a program of a group. Its arguments may be changed before each start.
type Process struct {
	harness.Process
	Place // empty unless it is a server
}

// Place is where a server listens and keeps its data.
type Place struct {
	Addr string // for clients
	Peer string // for other nodes
	HTTP string // for metrics and probes; "": none
	Data string // the data directory
}

// Port is the port of Addr.
func (p Place) Port() int {
	_, text, _ := net.SplitHostPort(p.Addr)
	port, _ := strconv.Atoi(text) // the server refuses a malformed address
	return port
}

// Output returns what all runs so far have written to standard output and standard error.
func (p *Process) Output() string {
	text, _ := os.ReadFile(p.Log) // missing before the first start
	return string(text)
}

// tail returns the end of the output.
func (p *Process) tail() string {
	const length = 2000
	out := p.Output()
	return strings.TrimSpace(out[max(0, len(out)-length):])
}

// Check fails if the process has ended, with the end of its output.
func (p *Process) Check() error {
	if p.Running() || p.Cmd == nil {
		return nil
	}
	return fmt.Errorf("%w:\n%s", p.ended(), p.tail())
}

func (p *Process) ended() error { return fmt.Errorf("%s has ended (%w)", p.Name, p.Exit()) }

// Poll repeats a check until it passes. After Patience, or when ctx ends, it returns the check's last error.
func Poll(ctx context.Context, check func() error) error {
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	for pause := time.Millisecond; ; pause = min(2*pause, 20*time.Millisecond) {
		err := check()
		if err == nil {
			return nil
		}
		if !sleep.For(ctx, pause) {
			return fmt.Errorf("%w: %w", context.Cause(ctx), err)
		}
	}
}

// Await polls a check while the process runs. The check is tried once more after the process has ended, so it sees all
// of the output.
func (p *Process) Await(ctx context.Context, what string, check func() error) error {
	return await(ctx, []*Process{p}, p.Name+" "+what, check)
}

func await(ctx context.Context, processes []*Process, what string, check func() error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	err := Poll(ctx, func() error {
		for _, p := range processes {
			if p.Cmd != nil && !p.Running() {
				defer cancel(p.ended())
			}
		}
		return check()
	})
	if err == nil {
		return nil
	}
	err = fmt.Errorf("waiting until %s: %w", what, err)
	for _, p := range processes {
		err = fmt.Errorf("%w\n---- the output of %s ends with\n%s", err, p.Name, p.tail())
	}
	return err
}

// Ask sends one command to a server on a new connection. An error reply is returned as an error, too.
func (p Place) Ask(ctx context.Context, args ...string) (resptest.Reply, error) {
	c, err := resptest.Connect(ctx, p.Addr)
	if err != nil {
		return resptest.Reply{}, err
	}
	defer c.Close()
	defer context.AfterFunc(ctx, c.Close)()
	reply, err := c.Ask(args...)
	if err == nil && reply.Failed() {
		err = errors.New(reply.Text)
	}
	return reply, err
}

// AwaitReply waits until the server's reply to a command contains a text.
func (p *Process) AwaitReply(ctx context.Context, text string, command ...string) error {
	return p.Await(ctx, fmt.Sprintf("answers %s with %q", command, text), func() error {
		reply, err := p.Ask(ctx, command...)
		if err == nil && !strings.Contains(reply.Text, text) {
			err = fmt.Errorf("the reply is %q", reply.Text)
		}
		return err
	})
}

// AwaitUp waits until the server answers PING, if only to ask for a password.
func (p *Process) AwaitUp(ctx context.Context) error {
	return p.Await(ctx, "answers", func() error {
		reply, err := p.Ask(ctx, "PING")
		if strings.HasPrefix(reply.Text, "NOAUTH") {
			return nil
		}
		return err
	})
}

// Restart kills the server if it is running, starts it on its data directory and waits until it answers.
func (p *Process) Restart(ctx context.Context) error {
	p.Kill()
	if err := p.Start(); err != nil {
		return err
	}
	return p.AwaitUp(ctx)
}

// Terminate sends SIGTERM, and fails unless the process exits with status 0 in time. It is gone afterwards.
func (p *Process) Terminate(limit time.Duration) error {
	defer p.Kill()
	if err := p.Signal(syscall.SIGTERM); err != nil {
		return errors.Join(err, p.Check())
	}
	select {
	case <-p.Exited:
	case <-time.After(limit):
		return fmt.Errorf("%s still runs %v after SIGTERM:\n%s", p.Name, limit, p.tail())
	}
	if p.Err != nil {
		return p.Check()
	}
	return nil
}

// CPU returns the time that the threads of a running process have run so far, apart from those that have ended. It
// needs Linux.
func (p *Process) CPU() (sum time.Duration, _ error) {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", p.PID())) // the pattern is valid
	if len(threads) == 0 {
		return 0, fmt.Errorf("/proc has no CPU time for %s", p.Name)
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
	return sum, nil
}
