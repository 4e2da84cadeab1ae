//go:build unix

package jobs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"shoal/test/apps/drivers"
)

// Load is a run of jobs through one library.
type Load struct {
	Library  *drivers.Library
	Ports    []int // of the servers on 127.0.0.1; the clients are spread over them
	Database int
	Clients  int // producers, and as many workers
	Jobs     []Job
}

const (
	processes  = 3                // of each role, whatever the number of servers, so that runs are comparable
	stallLimit = 45 * time.Second // without progress; above Sidekiq's longest wait before a first retry
	afterglow  = 2 * time.Second  // after the last job, for duplicates and late errors to show
)

func urlsOf(port, database int) []string {
	return []string{drivers.URL(fmt.Sprint("127.0.0.1:", port), database)}
}

// Run runs a load and returns an error unless each job ran exactly once and no client saw an error. The drivers' logs
// stay in new subdirectories of dir.
func Run(ctx context.Context, dir string, load Load) error {
	if _, err := load.Library.Prepare(ctx); err != nil { // an installation must not use up the time before the burst
		return err
	}
	var configs []drivers.Config
	start := time.Now()
	for i := range processes {
		urls, clients := urlsOf(load.Ports[i%len(load.Ports)], load.Database), max(1, (load.Clients+i)/processes)
		configs = append(configs, drivers.Config{URLs: urls, Workers: clients, Scheduler: true},
			drivers.Config{URLs: urls, Producers: clients, Plan: plan(load.Jobs, i, processes, start)})
	}
	l := newLedger(load.Jobs, false)
	err := drive(ctx, dir, load.Library, configs, l, nil)
	return errors.Join(err, l.exactlyOnce())
}

// Outcome describes a run of RunResilient.
type Outcome struct {
	Jobs      int
	Tolerated error // what clients saw on the way
}

// RunResilient runs BullMQ at one server, as an application that expects failures. It adds at least n jobs, with
// priorities, delays and retries, and goes on until enough is closed. A flow and a job scheduler follow. It returns an
// error unless all of them ran.
func RunResilient(ctx context.Context, dir string, port, database, n int, enough <-chan struct{}) (Outcome, error) {
	jobs := prioritized(n)
	config := drivers.Config{
		URLs: urlsOf(port, database), Producers: 1, Workers: 1, Plan: plan(jobs, 0, 1, time.Now()),
		Repeat: true, Resilient: true, Flows: true,
	}
	l := newLedger(jobs, true)
	err := drive(ctx, dir, drivers.BullMQ, []drivers.Config{config}, l, enough)
	return Outcome{len(l.counts), l.clientErrors()}, errors.Join(err, l.atLeastOnce())
}

// drive runs a driver for each config, until all jobs have run or progress has stopped. It stops repeating plans when
// enough is closed.
func drive(ctx context.Context, dir string, library *drivers.Library, configs []drivers.Config, l *ledger,
	enough <-chan struct{}) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	var running []*drivers.Process
	for _, config := range configs {
		p, err := drivers.Start(ctx, dir, library, config, l.record)
		if err != nil {
			return err
		}
		defer p.Kill()
		running = append(running, p)
		go func() {
			select {
			case <-enough:
				p.StopProducers()
			case <-p.Exited():
			}
			fail(p.Wait())
		}()
	}
	return follow(ctx, running, l)
}

// follow waits until the producers have stopped and their jobs have run, or until progress has stopped.
func follow(ctx context.Context, running []*drivers.Process, l *ledger) error {
	tick := time.NewTicker(200 * time.Millisecond)
	defer tick.Stop()
	for before, lastProgress := 0, time.Now(); ; {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-tick.C:
		}
		producing := slices.ContainsFunc(running, isProducing)
		progress, waiting := l.state()
		switch idle := time.Since(lastProgress); {
		case progress > before:
			before, lastProgress = progress, time.Now()
		case !producing && !waiting && idle > afterglow:
			return nil
		case idle > stallLimit:
			return fmt.Errorf("no progress for %v", stallLimit)
		}
	}
}

func isProducing(p *drivers.Process) bool {
	select {
	case <-p.Stopped():
		return false
	default:
		return true
	}
}
