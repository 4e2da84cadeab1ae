//go:build unix

package apps

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"time"

	"shoal/test/apps/drivers"
)

// driver runs the producers and workers of a library, and records their calls.
type driver struct {
	*env
	library *drivers.Library
	process *drivers.Process
}

// replyError is an error reply that the driver has received.
type replyError string

func (e replyError) Error() string { return string(e) }

// RedisError makes it a redis.Error.
func (replyError) RedisError() {}

var errBroken = errors.New("the connection broke")

func callOf(reported drivers.Call) call {
	c := call{op: op(reported.Op), node: reported.Node, job: reported.Job, number: reported.Number}
	c.from, c.to = time.UnixMilli(reported.From), time.UnixMilli(reported.To+1) // both were rounded down
	if reported.Op == drivers.Incr {
		c.value, _ = strconv.ParseInt(reported.Number, 10, 64) // a failed call has none
	}
	if reported.Broken {
		c.err = errBroken
	} else if reported.Error != "" {
		c.err = replyError(reported.Error)
	}
	return c
}

func (d *driver) config() drivers.Config {
	config := drivers.Config{
		Producers: clientsPerNode, Workers: clientsPerNode, PauseMs: d.pause().Milliseconds(),
		Plan: []drivers.Job{{ID: 1}}, Repeat: true, DiscardResults: true, Sentinel: d.sentinel(),
	}
	for _, n := range d.Nodes {
		config.URLs = append(config.URLs, drivers.URL(n.Addr, d.Database))
	}
	return config
}

func (d *driver) start(ctx context.Context) error { return d.startWith(ctx, d.config()) }

func (d *driver) startWith(ctx context.Context, config drivers.Config) (err error) {
	started := make(chan struct{})
	noteStart := sync.OnceFunc(func() { close(started) })
	d.process, err = drivers.Start(ctx, d.Dir, d.library, config, func(reported drivers.Call) {
		if reported.Op != drivers.Complaint { // faults cause those, and the failed calls say more
			c := callOf(reported)
			c.library = d.library.Name
			d.record(c)
			noteStart()
		}
	})
	if err != nil {
		return err
	}
	d.running.Go(func() { <-d.process.Exited() })
	return d.await(started, "its first call")
}

func (d *driver) await(event <-chan struct{}, what string) error {
	select {
	case <-event:
		return nil
	case <-d.process.Exited():
		return fmt.Errorf("before %s: %w", what, d.process.Wait())
	case <-time.After(patience):
		return fmt.Errorf("the driver did not report %s within %v; see %s", what, patience, d.process.Log)
	}
}

func (d *driver) stopProducers() error {
	d.process.StopProducers()
	return d.await(d.process.Stopped(), "the end of its producers")
}

// stop stops the producers, lets the workers empty the list of waiting jobs, and ends the process.
func (d *driver) stop(ctx context.Context, waiting string) error {
	if err := d.stopProducers(); err != nil {
		return err
	}
	drain(ctx, d.clients[0], waiting)
	d.process.Kill()
	return nil
}
