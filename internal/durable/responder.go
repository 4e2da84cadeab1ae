package durable

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// Store is the storage that a Responder needs. See antientropy.Clocks for the contract.
type Store interface {
	Replica(p ring.Partition) *causal.Replica
	Durable(p ring.Partition) *causal.Clock
	HintCount(p ring.Partition) int
}

// Responder answers requests after an fsync, which its driver performs. Requests that arrive meanwhile share the next.
type Responder struct {
	cfg  Config
	send func(now int64, to ring.NodeID, id uint64, r wire.FsyncReport)

	queued  []request // at most one per node
	syncing []request // those that the running fsync serves
	running bool
}

type request struct {
	from       ring.NodeID
	id         uint64
	partitions []ring.Partition
}

// accept queues a request. It replaces the executor's earlier one, whose partitions it repeats if they still matter.
func (r *Responder) accept(now int64, from ring.NodeID, id uint64, q wire.FsyncRequest) {
	m := r.cfg.Ring()
	unknown := func(p ring.Partition) bool { return int(p) >= m.Q }
	if m == nil || slices.ContainsFunc(q.Partitions, unknown) || slices.ContainsFunc(q.Behind, unknown) {
		return
	}
	foreign := func(p ring.Partition) bool { return !r.cfg.Spans.Own.Has(p, m.Q) }
	for _, p := range slices.DeleteFunc(q.Behind, foreign) {
		for _, owner := range m.OwnersOf(p) {
			if m.Near(owner, r.cfg.Self) || m.Near(owner, from) { // no third site is needed for the target
				r.cfg.CatchUp(now, p, owner)
			}
		}
	}
	replaced := func(x request) bool { return x.from == from && wire.SlotOfID(x.id) == wire.SlotOfID(id) }
	r.queued = slices.DeleteFunc(r.queued, replaced)
	r.queued = append(r.queued, request{from, id, slices.DeleteFunc(q.Partitions, foreign)})
}

func without(list []request, from ring.NodeID) []request {
	return slices.DeleteFunc(list, func(q request) bool { return q.from == from })
}

func (r *Responder) forget(peer ring.NodeID) {
	r.queued, r.syncing = without(r.queued, peer), without(r.syncing, peer)
}

// Begin reports whether the driver must start an fsync, and call Finish after it. The tick's writes are in the log.
func (r *Responder) Begin() bool {
	if r.running || len(r.queued) == 0 {
		return false
	}
	r.syncing, r.queued, r.running = r.queued, nil, true
	for _, q := range r.syncing {
		for _, p := range q.partitions {
			r.cfg.Store.Durable(p) // the store copies the clock now, and calls it durable after the fsync
		}
	}
	return true
}

// Finish answers the requests that the fsync has served.
func (r *Responder) Finish(now int64) {
	served := r.syncing
	r.syncing, r.running = nil, false
	for _, q := range served {
		r.send(now, q.from, q.id, r.report(now, q.partitions))
	}
}

func (r *Responder) report(now int64, partitions []ring.Partition) wire.FsyncReport {
	out := wire.FsyncReport{W: r.cfg.W()}
	if r.cfg.LostAt != 0 {
		out.Lost, out.LostAgo = true, max(0, now-r.cfg.LostAt)
	}
	for _, p := range partitions {
		x := wire.PartitionReport{Partition: p, Hints: r.cfg.Store.HintCount(p) > 0}
		if replica := r.cfg.Store.Replica(p); replica != nil && !replica.Syncing {
			x.Serves, x.InSync = true, r.cfg.InSync(p)
			x.Clock, x.Durable = replica.Clock.Clone(), r.cfg.Store.Durable(p).Clone()
		}
		out.Partitions = append(out.Partitions, x)
	}
	return out
}
