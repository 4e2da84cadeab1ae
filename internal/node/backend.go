package node

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"shoal/internal/admin"
	"shoal/internal/conflict/policy"
	"shoal/internal/durable"
	"shoal/internal/executor"
	"shoal/internal/stats"
	"shoal/internal/transport/loop"
	"shoal/internal/transport/tcp"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/resp"
	"shoal/ring"
)

// backend is the RESP server's access to the node.
type backend struct {
	env
	executors *executor.Set
	book      *addressBook
	transport *tcp.Transport
	config    *configuration
	reporter  *reporter
	operator  *admin.Operator
}

var _ resp.Backend = (*backend)(nil)

func (b *backend) Exec(ops []wire.Op, out []wire.Result) { b.executors.Run(ops, out) }

func (b *backend) Start(ops []wire.Op, out []wire.Result, task *loop.Conn) (later bool) {
	return b.executors.Start(ops, out, task)
}

func (b *backend) Ready() string     { return b.reporter.loading() }
func (b *backend) Serving() string   { return b.reporter.notServing() }
func (b *backend) Ring() *ring.Map   { return b.book.current.Load() }
func (b *backend) Self() ring.NodeID { return b.self.ID }

// LockSpans counts the nodes behind a broken link too, because requests for locks reach them through a third.
func (b *backend) LockSpans() int { return b.transport.MostExecutors(b.Live) }

// Live counts a member behind a broken link as live, so that all nodes show cluster clients the same slot owners.
func (b *backend) Live(id ring.NodeID) bool { return id == b.self.ID || b.executors.Via(id) != 0 }

func (b *backend) RingCommand(args []string) (string, error) {
	return b.operator.Run(b.tasks.Healthy, b.Ring(), args)
}

func (b *backend) ConfigOnPeers(args []string) []resp.ConfigResult {
	return b.config.peers.runOnPeers(b.tasks.Ctx, args)
}

// everyPartition runs one operation on each partition, with some exceptions, as one batch.
func (b *backend) everyPartition(op wire.Op, except ...ring.Partition) ([]wire.Result, wire.Result) {
	m := b.Ring()
	if m == nil {
		return nil, wire.Result{Status: wire.Loading}
	}
	ops := make([]wire.Op, 0, m.Q)
	for p := range ring.Partition(m.Q) {
		if !slices.Contains(except, p) {
			op.Partition = p
			ops = append(ops, op)
		}
	}
	out := make([]wire.Result, len(ops))
	b.Exec(ops, out)
	return out, wire.Result{}
}

func (b *backend) Flush(except []ring.Partition) wire.Result {
	return b.flush(wire.Op{Code: wire.OpFlush}, except)
}

// flush reports a partial flush with a prefix that clients do not retry.
func (b *backend) flush(op wire.Op, except []ring.Partition) wire.Result {
	out, res := b.everyPartition(op, except...)
	done, failed := 0, wire.Result{}
	for i := range out {
		switch {
		case out[i].Status == wire.OK:
			done++
		case failed.Status == wire.OK || out[i].Status == wire.Uncertain:
			failed = out[i]
		}
	}
	switch {
	case done == len(out):
		return res
	case done == 0 && failed.Status != wire.Uncertain:
		return failed
	}
	return wire.Result{
		Status: wire.Failed,
		Err: fmt.Sprintf(
			"UNCERTAIN the flush reached %d of %d partitions; it may or may not be applied to the others",
			done, len(out)),
	}
}

func (b *backend) CountSlot(slot ring.Slot) (int64, wire.Result) {
	ops, out := []wire.Op{{Code: wire.OpCountSlot, Slot: slot}}, make([]wire.Result, 1)
	b.Exec(ops, out)
	return out[0].Int, out[0]
}

func (b *backend) Info(section string) []resp.InfoField {
	if section == "config" {
		return b.config.fixedParameters(b.opts)
	}
	if !stats.HasSection(section) || section == stats.SitesSection && !b.Ring().HasSites() {
		return nil
	}
	st := b.reporter.status()
	if section == "keyspace" && (b.opts.HideCluster || b.Ring().IsStandalone()) {
		st.Databases = wholeKeyspace(b)
	}
	return stats.Info(section, &st, b.reporter.baseline.Load())
}

// resetStats makes INFO's counters start from zero. Prometheus counters must never decrease, so they are not reset.
func (b *backend) resetStats() {
	st := b.reporter.status()
	b.reporter.baseline.Store(stats.NewBaseline(&st))
}

// Links returns the peer connections, sorted by node ID.
func (b *backend) Links() []resp.Link {
	var out []resp.Link
	for _, l := range b.transport.Links() {
		out = append(out, resp.Link{
			Peer: l.Peer, Dialled: l.Dialled, Since: l.Since.UnixMilli(), Waiting: l.Waiting, Held: l.Held,
		})
	}
	slices.SortFunc(out, func(a, b resp.Link) int { return cmp.Compare(a.Peer, b.Peer) })
	return out
}

func (b *backend) Divergence() (out []resp.PeerDivergence) {
	for _, d := range b.executors.Divergences() {
		out = append(out, resp.PeerDivergence{
			Peer: d.Peer, Partitions: d.Partitions, Differed: d.Differed, AgeMs: d.Age,
		})
	}
	return out
}

func (b *backend) Repair(partition int) (started int) { return b.executors.Repair(partition) }

func (b *backend) Digests() (out []resp.PartitionDigest) {
	for _, d := range b.executors.Digests(compareRows) {
		out = append(out, resp.PartitionDigest{Partition: d.Shard, Keys: d.Keys, Hash: d.Hash})
	}
	return out
}

func (b *backend) Wait(what types.Wait, ops []wire.Op, interrupted func() bool) resp.Waiting {
	if w := b.executors.Wait(what, ops, interrupted); w != nil {
		return w
	}
	return nil
}

func (b *backend) AwaitFsync(writes durable.Writes, age time.Duration) (progress <-chan durable.Progress, stop func()) {
	return b.executors.AwaitFsync(writes, age)
}

// OrderOnDisk goes by the node with the most executors, because its copy may be the only one to keep the next write.
func (b *backend) OrderOnDisk(written, next []byte) {
	if m := b.Ring(); m.RaftDatabases().HasKey(written) || m.Position(m.PartitionOf(written), b.self.ID) < 0 {
		return // Raft has fsynced it, or this node has no copy
	}
	b.executors.OrderOnDisk(written, next, b.LockSpans())
}

// PolicyRoles implements conflictSource.
func (b *backend) PolicyRoles() []policy.Role { return b.executors.PolicyRoles() }
