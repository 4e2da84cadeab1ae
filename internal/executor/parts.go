package executor

import (
	"sync"

	"shoal/internal/transport/loop"
	"shoal/internal/wire"
	"shoal/ring"
)

// A client's connection belongs to one event loop, and its operations to the executors of their keys. The loop splits
// each batch into parts, and hands all parts of a cycle to an executor at once. They come back in the same way, after
// the tick that has finished them.

// split is a batch whose operations belong to other executors than its client's, or to several.
type split struct {
	task  *loop.Conn // nil: the client has its own goroutine
	out   []wire.Result
	left  int // parts without their results
	parts [ring.MaxSpans]part
}

// part is the operations of a split for one executor.
type part struct {
	whole *split
	home  uint8 // the executor whose loop has the client

	ops     []wire.Op
	out     []wire.Result
	indexes []int32 // in the whole batch; empty if the part is all of it, and shares its memory
}

var splitPool = sync.Pool{New: func() any { return new(split) }}

// keptOps bounds the capacity that a part keeps for the next batch.
const keptOps = 1024

// add copies an operation into the part.
func (p *part) add(op *wire.Op, index int) {
	p.ops = append(p.ops, *op)
	p.out = append(p.out, wire.Result{})
	p.indexes = append(p.indexes, int32(index))
}

// finish copies the part's results to the batch, and reports whether that is now complete.
func (p *part) finish() bool {
	for i, index := range p.indexes {
		p.whole.out[index] = p.out[i]
	}
	if len(p.indexes) == 0 || cap(p.ops) > keptOps {
		p.ops, p.out, p.indexes = nil, nil, nil
	}
	clear(p.ops)
	clear(p.out)
	p.ops, p.out, p.indexes = p.ops[:0], p.out[:0], p.indexes[:0]
	p.whole.left--
	return p.whole.left == 0
}

func (s *split) release() {
	s.task, s.out = nil, nil
	splitPool.Put(s)
}

// exchange holds the parts that are about to pass between an executor and the others.
type exchange struct {
	// Only the event loop uses these, without the lock.
	outgoing [ring.MaxSpans][]*part // by the executor that is to run them
	leaving  bool                   // there are some
	resumed  []*part                // a spare list

	taken []*part // a spare list, under the lock
}

// handOver gives the executors, this one included, the parts that the loop's clients have started.
func (x *Executor) handOver() {
	if !x.exchange.leaving {
		return
	}
	x.exchange.leaving = false
	for i, e := range x.board.entries {
		parts := x.exchange.outgoing[i]
		if len(parts) == 0 {
			continue
		}
		if !e.mail.post(func(m *mail) { m.parts = append(m.parts, parts...) }) {
			x.board.abandon(parts)
		}
		clear(parts)
		x.exchange.outgoing[i] = parts[:0]
	}
}

// abandon returns parts that no executor will run.
func (b *board) abandon(parts []*part) {
	for _, p := range parts {
		abandon(p.out)
		b.giveBack(p)
	}
}

// giveBack returns one part that has its results.
func (b *board) giveBack(p *part) {
	home := &b.entries[p.home].mail
	home.giveBack([]*part{p})
	home.loop.Kick()
}

// admitPart is admit for a part of a loop's client. The lock is held.
func (x *Executor) admitPart(now int64, p *part) {
	v := batchPool.Get().(*batch)
	v.out, v.left, v.part = p.out, len(p.ops), p
	if !x.admit(now, v, p.ops) {
		v.release()
		x.board.giveBack(p)
	}
}

// returnParts gives the finished parts back to their loops. The tick's frames must have left, because they point into
// the clients' buffers. The lock is held.
func (x *Executor) returnParts() {
	b := &x.batches
	for i := 0; b.returning > 0; i++ {
		parts := b.finished[i]
		if len(parts) == 0 {
			continue
		}
		home := &x.board.entries[i].mail
		home.giveBack(parts)
		if home != &x.entry.mail || !x.ticks.inCycle {
			home.loop.Kick()
		}
		b.returning -= len(parts)
		clear(parts)
		b.finished[i] = parts[:0]
	}
}

// resumeSplits resumes the loop's clients whose parts have all come back.
func (x *Executor) resumeSplits() {
	if !x.entry.mail.hasResults.Load() {
		return
	}
	parts := x.entry.mail.takeReturned(x.exchange.resumed)
	for i, p := range parts {
		parts[i] = nil
		if whole := p.whole; p.finish() {
			task := whole.task
			whole.release()
			task.Resume()
		}
	}
	x.exchange.resumed = parts[:0]
}
