package executor

import (
	"sync/atomic"

	"shoal/coord"
	"shoal/internal/causal"
	"shoal/internal/durable"
	"shoal/internal/member"
	"shoal/internal/process"
	"shoal/internal/types"
	"shoal/internal/wire"
)

// blockedClient is a client in a blocking command such as BLPOP: see coord.Waiters. Its operation runs in the tick in
// which its turn comes, in the order of the turns.
type blockedClient struct {
	id      uint64         // at the waiters
	indexes []int          // of the keys that it waits for here, among all its keys
	ops     []wire.Op      // for each key; nil: it has keys in other executors, and runs the operations itself
	out     [1]wire.Result // of the operation that is running
	key     int            // the index, among all its keys, of the one whose turn that operation uses
	running bool
	leaving bool
	turns   chan wire.Turn
	begun   *atomic.Int32 // the client's turns, in all executors, that have begun and not missed
	last    wire.Turn     // sent to the client once the tick's frames have left

	passesOver  bool        // see types.Wait
	interrupted func() bool // the client is about to leave, and must not take an element
}

// blockedClients holds a node's blocked clients. The executor's lock guards it and them.
type blockedClients struct {
	waiters *coord.Waiters
	member  *member.Member
	batches *batches
	clock   *process.Clock
	byID    map[uint64]*blockedClient
	served  []*blockedClient // whose last turn has yet to be sent
	fsyncs  *durable.Part    // for the clients in WAITAOF
}

func newBlockedClients(e env, m *member.Member, s *store, b *batches) blockedClients {
	row := func(ref wire.Ref) (causal.Row, error) {
		if ref, ok := m.Locate(ref.Key); ok {
			return s.Look(ref)
		}
		return causal.Row{}, nil
	}
	return blockedClients{
		waiters: coord.NewWaiters(e.self.ID, row, m.Nearest), fsyncs: newDurability(e, m, s),
		member: m, batches: b, clock: e.clock, byID: map[uint64]*blockedClient{},
	}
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
		if c == nil || c.interrupted() { // its turn passes on when it leaves
			continue
		}
		c.begun.Add(1)
		if c.ops == nil || c.ops[t.Key].Code == 0 {
			c.turns <- wire.Turn{Key: c.indexes[t.Key], ClientRuns: true}
			continue
		}
		v := batchPool.Get().(*batch)
		v.out, v.left, v.blocked = c.out[:], 1, c
		c.running, c.key = true, c.indexes[t.Key]
		b.member.Exec(now, b.batches.add(v), c.ops[t.Key:t.Key+1])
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
		b.finishTurn(b.clock.Now(), c)
	}
	clear(b.batches.turnsDone)
	b.batches.turnsDone = b.batches.turnsDone[:0]
}

// finishTurn serves a client, or has it wait on if its operation found nothing. If that met a key of another type, the
// client uses the turn itself, to try its keys one by one.
func (b *blockedClients) finishTurn(now int64, c *blockedClient) {
	r := c.out[0]
	c.running, c.out[0] = false, wire.Result{}
	if c.passesOver && types.WrongType(r.Err) {
		if !c.leaving {
			c.turns <- wire.Turn{Key: c.key, ClientRuns: true}
			return
		}
		r = wire.Reply(types.TimedOut)
	}
	if (r.Missed() || r.Refused()) && !c.leaving {
		c.begun.Add(-1)
		b.waiters.Missed(now, c.id, r.Refused())
		return
	}
	b.remove(now, c)
	c.last = wire.Turn{Result: r}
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

// wait registers a client, and reports whether it can wait.
func (x *Executor) wait(what types.Wait, c *blockedClient) bool {
	x.tick(func(now int64) {
		if !x.service.closed {
			c.id = x.blocked.waiters.Wait(now, what)
		}
		if c.id != 0 {
			x.blocked.byID[c.id] = c
		}
	})
	return c.id != 0
}

// leave ends a client's wait, and reports whether the result of an operation is yet to be taken from its turns.
func (x *Executor) leave(c *blockedClient) (running bool) {
	x.tick(func(now int64) {
		c.leaving = true
		if !c.running {
			x.blocked.remove(now, c)
		}
		running = c.running || c.ops != nil && len(c.turns) > 0
	})
	return running
}
