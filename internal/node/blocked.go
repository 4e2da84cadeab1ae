package node

import (
	"shoal/coord"
	"shoal/internal/causal"
	"shoal/internal/durable"
	"shoal/internal/member"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/resp"
	"shoal/ring"
)

// blockedClient is a client in a blocking command such as BLPOP: see coord.Waiters. Its operation runs in the tick in
// which its turn comes, in the order of the turns.
type blockedClient struct {
	id      uint64 // at the waiters
	ops     []wire.Op
	out     [1]wire.Result // of the operation that is running
	running bool
	leaving bool
	turns   chan resp.Turn
	last    resp.Turn // sent to the client once the tick's frames have left
}

// blockedClients holds a node's blocked clients. The executor's lock guards it and them.
type blockedClients struct {
	waiters *coord.Waiters
	member  *member.Member
	batches *batches
	clock   *clock
	byID    map[uint64]*blockedClient
	served  []*blockedClient // whose last turn has yet to be sent
	fsyncs  *durable.Part    // for the clients in WAITAOF
}

// newWaiters keeps the queues of a merging database at the coordinators, and those of a strong one at its leader.
func newWaiters(self ring.NodeID, m *member.Member, s *store) *coord.Waiters {
	row := func(ref wire.Ref) (causal.Row, error) {
		if ref, ok := localRef(m, ref.Key); ok {
			return s.Look(ref)
		}
		return causal.Row{}, nil
	}
	return coord.NewWaiters(self, row, func(ref wire.Ref) ring.NodeID {
		if db, _ := ring.DatabaseOf(ref.Key); m.Map().RaftDatabases().Has(db) {
			return m.Strong.Nearest(db)
		}
		nearest, _ := m.Coord.Election.Nearest(ref.Partition)
		return nearest
	})
}

func (b *blockedClients) remove(now int64, c *blockedClient) {
	b.waiters.Leave(now, c.id)
	delete(b.byID, c.id)
}

// runTurns starts the operations whose turn has come, and reports whether there were any.
func (b *blockedClients) runTurns(now int64) bool {
	turns := b.waiters.Turns()
	for _, t := range turns {
		c := b.byID[t.ID]
		if c == nil { // it has left
			continue
		}
		if c.ops[t.Key].Code == 0 {
			c.turns <- resp.Turn{Key: t.Key, ClientRuns: true}
			continue
		}
		v := batchPool.Get().(*batch)
		v.out, v.left, v.blocked = c.out[:], 1, c
		c.running = true
		startOps(b.member, b.batches, now, b.batches.add(v), c.ops[t.Key:t.Key+1], false)
	}
	return len(turns) > 0
}

// settle handles the turns that have finished, and has the next ones chosen.
func (b *blockedClients) settle() {
	b.collectFinished()
	b.waiters.Settle()
}

func (b *blockedClients) collectFinished() {
	for _, c := range b.batches.turnsDone {
		b.finishTurn(b.clock.now(), c)
	}
	clear(b.batches.turnsDone)
	b.batches.turnsDone = b.batches.turnsDone[:0]
}

// finishTurn serves a client, or has it wait on if its operation found nothing.
func (b *blockedClients) finishTurn(now int64, c *blockedClient) {
	r := c.out[0]
	c.running, c.out[0] = false, wire.Result{}
	if (r.Missed() || r.Refused()) && !c.leaving {
		b.waiters.Missed(now, c.id, r.Refused())
		return
	}
	b.remove(now, c)
	c.last = resp.Turn{Result: r}
	b.served = append(b.served, c)
}

// wake resumes all clients whose operations have finished, blocked or not.
func (b *blockedClients) wake() {
	b.batches.wake()
	for _, c := range b.served {
		c.turns <- c.last
	}
	clear(b.served)
	b.served = b.served[:0]
}

// waitHandle runs a connection's calls on its blockedClient, through the executor. It implements resp.Waiting.
type waitHandle struct {
	exec   *executor
	client blockedClient
}

// Wait implements resp.Waiter.
func (b *backend) Wait(what types.Wait, ops []wire.Op) resp.Waiting {
	h := &waitHandle{b.exec, blockedClient{ops: ops, turns: make(chan resp.Turn, 1)}}
	c, all := &h.client, &b.exec.blocked
	b.exec.tick(func(now int64) {
		if !b.exec.service.closed {
			c.id = all.waiters.Wait(now, what)
		}
		if c.id != 0 {
			all.byID[c.id] = c
		}
	})
	if c.id == 0 {
		return nil
	}
	return h
}

func (h *waitHandle) Turns() <-chan resp.Turn { return h.client.turns }

func (h *waitHandle) Missed(refused bool) {
	h.exec.tick(func(now int64) { h.exec.blocked.waiters.Missed(now, h.client.id, refused) })
}

func (h *waitHandle) Leave() (running bool) {
	c := &h.client
	h.exec.tick(func(now int64) {
		c.leaving = true
		if !c.running {
			h.exec.blocked.remove(now, c)
		}
		running = c.running || len(c.turns) > 0
	})
	return running
}
