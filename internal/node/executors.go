package node

import (
	"errors"
	"fmt"

	"shoal/internal/executor"
	"shoal/internal/strong"
	"shoal/ring"
)

// ErrFewerThreads is why a node ends that is to be started again at once: it has entered a cluster that cannot use its
// threads, and the next boot takes fewer.
var ErrFewerThreads = errors.New("the node restarts with fewer threads, as its cluster requires")

// checkThreads validates Options.Threads.
func (o *Options) checkThreads() error {
	if !ring.ValidSpanCount(o.Threads) {
		return fmt.Errorf("--threads %d: want 1, 2, 4, 8, 16 or auto", o.Threads)
	}
	return nil
}

// usableThreads returns how many of the configured threads a node can run under a ring map, which may be nil.
func (o *Options) usableThreads(m *ring.Map) int { return min(o.Threads, o.allowedThreads(m)) }

// allowedThreads returns the most that any node can run under it. Earlier releases expect one connection from a peer.
func (o *Options) allowedThreads(m *ring.Map) int {
	level, partitions := o.FeatureLevel, o.partitions()
	if m != nil {
		level, partitions = m.Level(), m.Q
	}
	if level < ring.Level4 {
		return 1
	}
	return partitions
}

// threadOf returns engine.Options.ThreadOf for a cluster with q partitions.
func threadOf(q int) func(p ring.Partition, threads int) int {
	return func(p ring.Partition, threads int) int {
		if int(p) >= q {
			return strong.DatabaseOf(q, p) * threads / ring.Databases
		}
		return int(p) * threads / q
	}
}

func newExecutors(e env, s *store, book *addressBook) *executor.Set {
	return executor.NewSet(executor.Config{
		Self: e.self, Stores: s.Stores(), Stats: s.Stats, Maps: s, Tasks: e.tasks, Clock: e.clock, Log: e.log,
		Dir: e.opts.Dir, Timeout: e.opts.Timeout, Postpone: e.opts.Postpone, NoLoop: e.opts.NoLoop,
		SiblingWarn: e.opts.SiblingWarn, SiblingMax: e.opts.SiblingMax,
		Uptime: e.world.Uptime, NameOf: book.nameOf, DiskFailed: s.fatal,
	})
}
