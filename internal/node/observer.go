package node

import (
	"shoal/internal/conflict"
	"shoal/internal/transport/tcp"
	"shoal/ring"
)

// observer passes the executors' events to the parts that keep them for the whole node. It implements
// executor.Observer.
type observer struct {
	env
	transport *tcp.Transport
	book      *addressBook
	meter     *meter
	conflicts *conflictLog
	resolver  *resolver
	losses    *losses
	quorums   *quorums
}

func (o *observer) Adopted(m *ring.Map) { o.transport.RequireLevel(m.Level()) }

func (o *observer) Installed(m *ring.Map) {
	if was, usable := o.book.current.Load(), o.opts.usableThreads(m); was != nil && usable > o.opts.usableThreads(was) {
		o.log.Info("the cluster now allows --threads: restart this node to use them")
	}
	o.book.install(m)
	o.quorums.publish()
}

func (o *observer) TimersFired(syncedRows int64) { o.meter.record(syncedRows) }

func (o *observer) Conflicts(p ring.Partition, key []byte, found []conflict.Conflict, wall int64, leads bool) {
	o.conflicts.add(key, found, wall)
	o.resolver.found(p, key, leads)
}

// Lost leaves out an isolated copy. It starts without the partitions that its original did not own, which is no loss.
func (o *observer) Lost(partitions []ring.Partition) {
	if !o.opts.Isolated || len(o.book.current.Load().Members) > 1 {
		o.losses.record(o.clock.Wall(), partitions)
	}
}
