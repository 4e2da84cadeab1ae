package node

import (
	"shoal/coord"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/resp"
)

// parked is a client whose command waits for a key to get something: see coord.Waiters. Its operations run in the tick
// in which its turn comes, in the order of turns.
type parked struct {
	n       *Node
	id      uint64 // 0: it has left
	ops     []wire.Op
	out     [1]wire.Result // of the one that runs
	runs    bool
	leaving bool
	turns   chan resp.Turn
	last    resp.Turn // what it is told when the tick's frames have left
}

// parking holds the clients that wait. All of it is under the node's lock.
type parking struct {
	waiters *coord.Waiters
	coord   *coord.Machine
	batches *batches
	now     func() int64
	parked  map[uint64]*parked // by their ids at the waiters
	served  []*parked          // which are to be told their last turn
}

// Wait begins to wait: see resp.Waiter.
func (b backend) Wait(what types.Wait, ops []wire.Op) resp.Waiting {
	p := &parked{n: b.n, ops: ops, turns: make(chan resp.Turn, 1)}
	b.n.tick(func(now int64) {
		if !b.n.mu.closed {
			p.id = b.n.parking.waiters.Wait(now, what)
		}
		if p.id != 0 {
			b.n.parking.parked[p.id] = p
		}
	})
	if p.id == 0 {
		return nil
	}
	return p
}

func (p *parked) Turns() <-chan resp.Turn { return p.turns }

func (p *parked) Missed(refused bool) {
	p.n.tick(func(now int64) { p.n.parking.waiters.Missed(now, p.id, refused) })
}

func (p *parked) Leave() (running bool) {
	p.n.tick(func(now int64) {
		p.leaving = true
		if !p.runs {
			p.n.parking.unpark(now, p)
		}
		running = p.runs || len(p.turns) > 0
	})
	return running
}

// unpark forgets a client that waits no more. The lock is held.
func (x *parking) unpark(now int64, p *parked) {
	x.waiters.Leave(now, p.id)
	delete(x.parked, p.id)
}

// takeTurns lets the commands run whose turn it is, and reports whether there are any. The lock is held.
func (x *parking) takeTurns(now int64) bool {
	turns := x.waiters.Turns()
	for _, t := range turns {
		p := x.parked[t.ID]
		if p == nil { // it has left
			continue
		}
		if p.ops[t.Key].Code == 0 {
			p.turns <- resp.Turn{Key: t.Key, Mine: true}
			continue
		}
		v := batchPool.Get().(*batch)
		v.out, v.left, v.wait = p.out[:], 1, p
		p.runs = true
		x.coord.Exec(now, x.batches.add(v), p.ops[t.Key:t.Key+1])
	}
	return len(turns) > 0
}

// settle takes in which turns have ended and whose turn it is next. The lock is held.
func (x *parking) settle() {
	x.takeRan()
	x.waiters.Settle()
}

func (x *parking) takeRan() {
	for _, p := range x.batches.ran {
		x.ran(x.now(), p)
	}
	clear(x.batches.ran)
	x.batches.ran = x.batches.ran[:0]
}

// ran takes in what came of a client's turn. The lock is held.
func (x *parking) ran(now int64, p *parked) {
	r := p.out[0]
	p.runs, p.out[0] = false, wire.Result{}
	if (r.Missed() || r.Refused()) && !p.leaving {
		x.waiters.Missed(now, p.id, r.Refused())
		return
	}
	x.unpark(now, p)
	p.last = resp.Turn{Result: r}
	x.served = append(x.served, p)
}

// wake lets the clients go on whose operations have ended. The lock is held.
func (x *parking) wake() {
	x.batches.wake()
	for _, p := range x.served {
		p.turns <- p.last
	}
	clear(x.served)
	x.served = x.served[:0]
}
