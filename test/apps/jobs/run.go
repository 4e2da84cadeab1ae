//go:build unix

package jobs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"time"
)

// Load is a run of jobs through one library.
type Load struct {
	Library  *Library
	Ports    []int // of the servers; the clients are spread over them
	Database int
	Clients  int // producers, and as many workers
	Jobs     []Job
}

const (
	processes  = 3                // of each role, whatever the number of servers, so that runs are comparable
	stallLimit = 45 * time.Second // without progress; above Sidekiq's longest wait before a first retry
	afterglow  = 2 * time.Second  // after the last job, for duplicates and late errors to show
)

// Run runs a load and returns an error unless each job ran exactly once and no client saw an error. The drivers' logs
// stay in a new subdirectory of dir.
func Run(ctx context.Context, dir string, load Load) error {
	env, err := load.Library.Prepare(ctx)
	if err != nil {
		return err
	}
	if dir, err = os.MkdirTemp(dir, load.Library.Name+"-*"); err != nil {
		return err
	}
	files, _ := fs.Sub(drivers, "drivers") // a valid path
	if err := os.CopyFS(dir, files); err != nil {
		return err
	}
	file, err := os.Create(filepath.Join(dir, "ledger"))
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }() // it is only read

	ctx, cancel := context.WithCancelCause(ctx)
	r := runner{Load: load, dir: dir, fail: cancel, env: append(env, "LEDGER="+file.Name())}
	defer r.running.Wait()
	defer cancel(nil)
	start := time.Now()
	for i := range processes {
		if err := os.WriteFile(r.planFile(i), plan(load.Jobs, i, processes, start), 0o644); err != nil {
			return err
		}
		r.running.Go(func() { r.fail(errors.Join(errors.New("a worker process ended"), r.drive(ctx, "work", i))) })
		r.running.Go(func() {
			if err := r.drive(ctx, "produce", i); err != nil {
				r.fail(err)
			}
		})
	}
	l := newLedger(load.Jobs)
	err = follow(ctx, file, l)
	return errors.Join(err, l.verdict())
}

// runner runs the driver processes of a load.
type runner struct {
	Load
	dir     string
	env     []string
	fail    func(error)
	running sync.WaitGroup
}

func (r *runner) planFile(i int) string { return filepath.Join(r.dir, "plan-"+strconv.Itoa(i)) }

// drive runs process i of a role until it ends, or until ctx is done.
func (r *runner) drive(ctx context.Context, role string, i int) error {
	log, err := os.Create(filepath.Join(r.dir, fmt.Sprintf("%s-%d.log", role, i)))
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }() // only the process writes it
	args := r.Library.produce
	if role == "work" {
		args = r.Library.work
	}
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = r.dir, log, log
	cmd.Env = slices.Concat(os.Environ(), r.env, []string{
		"PORT=" + strconv.Itoa(r.Ports[i%len(r.Ports)]), "DB=" + strconv.Itoa(r.Database), "PLAN=" + r.planFile(i),
		"CLIENTS=" + strconv.Itoa(max(1, (r.Clients+i)/processes)),
	})
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // RQ's workers are child processes
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s: %w; see %s", args[0], err, log.Name())
	}
	return nil
}

// follow reads the ledger file as it grows, until all jobs have finished or progress has stopped.
func follow(ctx context.Context, file io.Reader, l *ledger) error {
	tick := time.NewTicker(200 * time.Millisecond)
	defer tick.Stop()
	for lastProgress := time.Now(); ; {
		select {
		case <-ctx.Done():
		case <-tick.C:
		}
		before := l.progress
		if _, err := io.Copy(l, file); err != nil {
			return err
		}
		switch idle := time.Since(lastProgress); {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case l.progress > before:
			lastProgress = time.Now()
		case l.finished == len(l.jobs) && idle > afterglow:
			return nil
		case idle > stallLimit:
			return fmt.Errorf("no progress for %v", stallLimit)
		}
	}
}
