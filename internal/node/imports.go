package node

import (
	"cmp"
	"slices"
	"time"

	"shoal/internal/admin"
	"shoal/internal/member"
	"shoal/internal/wire"
	"shoal/resp"
	"shoal/ring"
)

func (b *backend) BeginImport(dbs ring.DatabaseSet) error {
	return b.operator.BeginImport(b.tasks.ctx, dbs)
}

func (b *backend) EndImport(dbs ring.DatabaseSet) error {
	return b.operator.EndImport(b.tasks.ctx, dbs)
}

func (b *backend) Settle(timeout time.Duration, name string, client int64, wanted func() bool) error {
	return b.operator.Settler.Settle(
		b.tasks.ctx, timeout, admin.Fence{Name: name, Node: b.self.ID, Client: client}, wanted)
}

func (b *backend) ForImporter() resp.Keyspace { return importerKeyspace{b} }

// importerKeyspace is the keyspace as the importer uses it.
type importerKeyspace struct{ *backend }

func (k importerKeyspace) Exec(ops []wire.Op, out []wire.Result) {
	for i := range ops {
		ops[i].Importer = true
	}
	k.backend.Exec(ops, out)
}

func (k importerKeyspace) Flush(except []ring.Partition) wire.Result {
	return k.flush(wire.Op{Code: wire.OpFlush, Importer: true}, except)
}

func (k importerKeyspace) List(from, to ring.Cursor, count int) (resp.Page, wire.Result) {
	return k.list(from, to, count, wire.FlagExpired)
}

// settler takes the steps of IMPORT SETTLE on this node, and asks the other members to take them.
type settler struct {
	env
	exec   *executor
	peers  *cluster
	server *resp.Server
}

// settlePollEvery is how often a step checks whether it is complete.
const settlePollEvery = 2 * time.Millisecond

func (s *settler) ask(members []ring.Member, q admin.SettleRequest) (_ map[ring.NodeID]member.Obstacle, known bool) {
	own := make(chan member.Obstacle, 1)
	go func() { own <- s.take(q) }()
	answers, known := map[ring.NodeID]member.Obstacle{}, true
	timeout := time.Duration(q.WaitMs)*time.Millisecond + s.opts.Timeout
	for _, r := range s.peers.sendTo(members, timeout, request{Settle: &q}) {
		known = known && r.Refused == ""
		if r.Settled != nil {
			answers[r.Node] = *r.Settled
		}
	}
	answers[s.self.ID] = <-own
	return answers, known
}

// followsStrongWrites sends a read to each strong database under import, and reports whether all have answered. A read
// takes the way of the writes that this node has forwarded, so those have then reached the leader or failed.
func (s *settler) followsStrongWrites() bool {
	m := s.exec.book.current.Load()
	results := s.exec.readIndexes((m.Imports() & m.RaftDatabases()).List())
	return !slices.ContainsFunc(results, func(r wire.Result) bool { return r.Status != wire.OK })
}

// take waits until a step is complete, for as long as the request allows.
func (s *settler) take(q admin.SettleRequest) (x member.Obstacle) {
	began := s.clock.now()
	end := began + min(q.WaitMs, admin.MaxSettleWait.Milliseconds())
	check := func(now int64) member.Obstacle {
		return s.exec.member.AwaitSyncs(cmp.Or(q.Databases, ring.AllDatabases), now, began)
	}
	switch q.Step {
	case admin.SettleClients:
		if q.Fence.Node != s.self.ID {
			q.Fence.Client = 0
		}
		done := s.server.DrainImporters(q.Fence.Name, q.Fence.Client)
		check = func(int64) (x member.Obstacle) {
			if !done() {
				x.Why = member.ClientsBusy
			}
			return x
		}
	case admin.SettleWrites:
		if !s.followsStrongWrites() {
			return member.Obstacle{Why: member.NoLeader}
		}
		check = func(int64) member.Obstacle { return s.exec.member.AwaitWrites(began) }
	}
	for {
		s.exec.tick(func(now int64) {
			x = member.Obstacle{Why: member.OtherMap}
			if m := s.exec.member.Map(); m != nil && m.Epoch == q.Epoch && !s.exec.service.closed {
				x = check(now)
			}
		})
		if x.Why == member.NoObstacle && q.Step == admin.SettleSyncs && q.Fsync && s.exec.store.Sync() != nil {
			x.Why = member.NotSynced
		}
		if x.Why == member.NoObstacle || x.Why == member.OtherMap || s.clock.now() >= end || s.tasks.stopping() {
			return x
		}
		s.tasks.sleep(settlePollEvery)
	}
}
