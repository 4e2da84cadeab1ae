package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"shoal/test/launch"
)

// excludedTags mark the tests that need Redis's DEBUG internals, its replication protocol or its snapshot files.
const excludedTags = "-needs:debug -needs:repl -needs:save"

// ownServers are the units that do not apply to an external server, but run with single nodes that they start.
var ownServers = []string{"unit/acl", "unit/acl-v2", "unit/auth"}

// tooSlow is a test that is counted as failed without running it, because it would take half an hour to fail.
const tooSlow = "Verify Lua performs GC correctly after script loading (is_eval=0)"

// maxHangs is how often a unit is started again without a test that hung.
const maxHangs = 5

// runner runs units of a suite.
type runner struct {
	suite     suite
	dir       string // for the servers
	logs      string // directory for the output of each unit
	port      int
	replyTime time.Duration
	testTime  time.Duration
	isRedis   bool // the server is the suite's own
	start     func(context.Context, *launch.Group) error

	unused *launch.Group // one server on which no test has run, or nil
}

// unit runs one unit. A test that hangs in spite of the harness ends the run, so the unit is run again without it.
func (r *runner) unit(ctx context.Context, name string) (result, error) {
	var hung []string
	for {
		res, err := r.attempt(ctx, name, hung)
		if err != nil || res.hung == "" || len(hung) == maxHangs {
			return res, err
		}
		hung = append(hung, res.hung)
	}
}

func (r *runner) attempt(ctx context.Context, name string, hung []string) (result, error) {
	args := []string{
		"tests/test_helper.tcl", "--single", name, "--clients", "1", "--durable", "--tags", excludedTags,
		"--timeout", strconv.Itoa(int(r.testTime.Seconds())),
		"--baseport", strconv.Itoa(r.port + 40), "--portcount", "100",
	}
	if !r.isRedis {
		args = append(args, "--skiptest", tooSlow)
	}
	for _, test := range hung {
		args = append(args, "--skiptest", test)
	}
	if slices.Contains(ownServers, name) {
		return r.runTests(ctx, name, append(args, "--config", "pidfile", filepath.Join(r.suite.dir, "pid")))
	}
	if err := r.startServer(ctx); err != nil {
		return result{}, err
	}
	port := strconv.Itoa(r.unused.Processes[0].Port())
	res, err := r.runTests(ctx, name, append(args, "--host", "127.0.0.1", "--port", port,
		"--singledb", "--ignore-encoding", "--ignore-digest"))
	if res.ran() > 0 || !res.done {
		err = errors.Join(err, r.stopServer())
	}
	return res, err
}

func (r *runner) startServer(ctx context.Context) (err error) {
	if r.unused != nil {
		return nil
	}
	if r.unused, err = launch.NewGroup(r.dir); err != nil {
		return err
	}
	return r.start(ctx, r.unused)
}

func (r *runner) stopServer() (err error) {
	if r.unused != nil {
		err, r.unused = r.unused.Stop(), nil
	}
	return err
}

// runTests runs tclsh in the suite's directory, and reads its output.
func (r *runner) runTests(ctx context.Context, name string, args []string) (res result, err error) {
	log, err := os.Create(filepath.Join(r.logs, strings.ReplaceAll(name, "/", "-")+".log"))
	if err != nil {
		return res, err
	}
	defer func() { err = errors.Join(err, log.Close()) }()
	cmd := exec.CommandContext(ctx, "tclsh", args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = r.suite.dir, log, log
	cmd.Env = append(os.Environ(), fmt.Sprint("REPLY_TIMEOUT_MS=", r.replyTime.Milliseconds()))
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) } // it starts other processes
	// Its exit status is 1 if a test has failed.
	if err := cmd.Run(); err != nil && (cmd.ProcessState == nil || !cmd.ProcessState.Exited()) {
		return res, errors.Join(err, ctx.Err())
	}
	out, err := os.ReadFile(log.Name())
	return readResult(string(out)), err
}

// startCluster starts three nodes, and allows DEBUG as the suite's own configuration does.
func startCluster(ctx context.Context, g *launch.Group, o options) error {
	dev, err := g.StartDev(ctx, o.shoal, 3, o.standalone, "--threads", o.threads)
	if err != nil {
		return err
	}
	_, err = dev.Ask(ctx, "ring", "config", "set", "enable-debug-command", "local")
	return err
}
