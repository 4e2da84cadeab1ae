package launch

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"shoal/internal/tool/harness"
)

// Group is processes that end together. It is not safe for concurrent use.
type Group struct {
	Dir       string // an existing directory for the logs and data directories; the caller removes it
	Processes []*Process

	locks []io.Closer // of the reserved ports
}

// NewGroup returns a group with a new directory inside parent.
func NewGroup(parent string) (*Group, error) {
	dir, err := os.MkdirTemp(parent, "group-")
	return &Group{Dir: dir}, err
}

// ForTest returns a group that is closed when the test ends. If the test has failed, it logs the end of each output.
func ForTest(t testing.TB) *Group {
	g := &Group{Dir: t.TempDir()}
	t.Cleanup(func() {
		g.Close()
		if !t.Failed() {
			return
		}
		for _, p := range g.Processes {
			t.Logf("%s %s\n%s", filepath.Base(p.Program), strings.Join(p.Args, " "), p.tail())
		}
	})
	return g
}

// PortsForTest reserves ports as Group.Ports does, until the test ends.
func PortsForTest(t testing.TB, n int) (first int) {
	t.Helper()
	var g Group
	t.Cleanup(g.Close)
	first, err := g.Ports(n)
	if err != nil {
		t.Fatal(err)
	}
	return first
}

// Add describes a process without starting it. Its output goes to the file NAME.log.
func (g *Group) Add(name, program string, args ...string) *Process {
	p := &Process{Process: harness.Process{
		Name: name, Program: program, Args: args, Log: filepath.Join(g.Dir, name+".log"), OwnGroup: true,
	}}
	g.Processes = append(g.Processes, p)
	return p
}

// ClientPorts returns the port of each process.
func (g *Group) ClientPorts() (ports []int) {
	for _, p := range g.Processes {
		ports = append(ports, p.Port())
	}
	return ports
}

// CPU adds up the CPU time of the processes.
func (g *Group) CPU() (sum time.Duration, _ error) {
	for _, p := range g.Processes {
		ran, err := p.CPU()
		if err != nil {
			return 0, err
		}
		sum += ran
	}
	return sum, nil
}

// Check fails if a process has ended.
func (g *Group) Check() (err error) {
	for _, p := range g.Processes {
		err = errors.Join(err, p.Check())
	}
	return err
}

// Close kills the processes and releases the ports.
func (g *Group) Close() {
	for _, p := range g.Processes {
		p.Kill()
	}
	release(g.locks)
	g.locks = nil
}

// Stop closes the group, and fails if a process had ended before.
func (g *Group) Stop() error {
	defer g.Close()
	return g.Check()
}
