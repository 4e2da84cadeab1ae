package evict

import (
	"slices"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

const (
	rowOverhead = 64   // bytes that a new row takes beyond its key and value, about
	maxHold     = 1000 // ms without any write passing, after which all waiting writes pass
)

// Gate holds back the writes that may add data, so that a burst cannot outrun eviction. It never refuses a write, and
// never holds a batch without such writes. Its queue has at most one batch for each client. The zero value is open.
type Gate struct {
	window     int64 // 0: no limit
	closed     bool
	inProgress int64 // the weight that has passed and not finished

	// Ordered holds the databases whose operations must run in the order of their batch. A piece of such a batch
	// passes only when the one before it has ended.
	Ordered ring.DatabaseSet

	queue    []Piece // what is left of the waiting batches
	passedAt int64   // when a piece last passed, or the queue began
	overdue  int     // batches at the front of the queue that pass regardless
}

// Piece is consecutive operations of a batch.
type Piece struct {
	Token  uint64 // of the batch
	First  int    // the index of Ops[0] in the batch
	Ops    []wire.Op
	Weight int64 // to be passed to Finish
}

// Set sets the bytes of writes that may be in progress (0: any), and whether a node is overfull.
func (g *Gate) Set(window int64, closed bool) { g.window, g.closed = window, closed }

// weigh estimates the bytes that an operation adds. A script or transaction is assumed to add its arguments.
func weigh(op *wire.Op) int64 {
	if !op.Code.Write() || !op.Code.Keyed() || op.Lock != 0 { // others wait for the holder of a lock
		return 0
	}
	code, _ := types.Repeated(op.Code, op.Args)
	if cmd := code.Command(); cmd != nil && cmd.Flags&types.Grows == 0 && cmd.Across == nil || code == types.Drop {
		return 0
	}
	return int64(op.Size()) + rowOverhead
}

// Enter reports whether a batch may run now. If so, its weight must be passed to Finish when it ends. Otherwise Next
// returns it later, in one or more pieces.
func (g *Gate) Enter(now int64, token uint64, ops []wire.Op) (weight int64, ok bool) {
	if g.window == 0 && !g.closed {
		return 0, true
	}
	for i := range ops {
		weight += weigh(&ops[i])
	}
	if weight == 0 || len(g.queue) == 0 && !g.closed && g.inProgress+weight <= g.window {
		g.inProgress += weight
		return weight, true
	}
	if len(g.queue) == 0 {
		g.passedAt = now
	}
	g.queue = append(g.queue, Piece{Token: token, Ops: ops})
	return 0, false
}

// Finish records the end of writes that had passed.
func (g *Gate) Finish(weight int64) { g.inProgress -= weight }

// Waiting reports whether the gate holds any writes.
func (g *Gate) Waiting() bool { return len(g.queue) > 0 }

// Next returns the next piece that may run, in the order of arrival. The last operation of a piece may exceed the
// window, so a value of any size passes.
func (g *Gate) Next(now int64) (p Piece, ok bool) {
	if len(g.queue) == 0 {
		return p, false
	}
	if now-g.passedAt >= maxHold {
		g.overdue = len(g.queue)
	}
	limited := g.overdue == 0 && g.window > 0
	if g.overdue == 0 && g.closed || limited && g.inProgress >= g.window {
		return p, false
	}
	rest, n := &g.queue[0], 0
	if rest.First > 0 && g.inProgress > 0 && g.ordered(rest.Ops) {
		return p, false
	}
	for p = *rest; n < len(rest.Ops) && (!limited || g.inProgress+p.Weight < g.window); n++ {
		p.Weight += weigh(&rest.Ops[n])
	}
	p.Ops, rest.Ops, rest.First = rest.Ops[:n:n], rest.Ops[n:], rest.First+n
	if len(rest.Ops) == 0 {
		g.queue, g.overdue = slices.Delete(g.queue, 0, 1), max(0, g.overdue-1)
	}
	g.inProgress, g.passedAt = g.inProgress+p.Weight, now
	return p, true
}

func (g *Gate) ordered(ops []wire.Op) bool {
	return g.Ordered != 0 && slices.ContainsFunc(ops, func(op wire.Op) bool {
		db, ok := op.Database()
		return ok && g.Ordered.Has(db)
	})
}
