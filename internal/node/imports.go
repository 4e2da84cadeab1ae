package node

import (
	"time"

	"shoal/internal/admin"
	"shoal/internal/executor"
	"shoal/internal/member"
	"shoal/internal/wire"
	"shoal/resp"
	"shoal/ring"
)

func (b *backend) BeginImport(id ring.ImportID, dbs ring.DatabaseSet, takeOver bool) error {
	return b.operator.BeginImport(b.tasks.Ctx, id, dbs, takeOver)
}

func (b *backend) EndImport(id ring.ImportID, dbs ring.DatabaseSet) error {
	return b.operator.EndImport(b.tasks.Ctx, id, dbs)
}

func (b *backend) Settle(timeout time.Duration, name string, client int64, wanted func() bool) error {
	return b.operator.SettleImports(
		b.tasks.Ctx, timeout, admin.Fence{Name: name, Node: b.self.ID, Client: client}, wanted)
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
	executors *executor.Set
	store     *store
	peers     *cluster
	server    *resp.Server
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

// take waits until a step is complete, for as long as the request allows.
func (s *settler) take(q admin.SettleRequest) (x member.Obstacle) {
	began := s.clock.Now()
	end := began + min(q.WaitMs, admin.MaxSettleWait.Milliseconds())
	drained := func() bool { return true }
	switch q.Step {
	case admin.SettleClients:
		if q.Fence.Node != s.self.ID {
			q.Fence.Client = 0
		}
		drained = s.server.DrainImporters(q.Fence.Name, q.Fence.Client)
	case admin.SettleWrites:
		if !s.executors.FollowsImportedWrites() {
			return member.Obstacle{Why: member.NoLeader}
		}
	}
	for {
		x = s.executors.ObstacleToSettle(q, began)
		if x.Why == member.NoObstacle && !drained() {
			x.Why = member.ClientsBusy
		}
		if x.Why == member.NoObstacle && q.Step == admin.SettleSyncs && q.Fsync && s.store.Sync() != nil {
			x.Why = member.NotSynced
		}
		if x.Why == member.NoObstacle || x.Why == member.OtherMap || s.clock.Now() >= end || s.tasks.Stopping() {
			return x
		}
		s.tasks.Sleep(settlePollEvery)
	}
}
