package evict

import (
	"slices"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

const (
	rowOverhead = 64   // bytes that a new row takes beyond its key and value, about
	maxHold     = 1000 // ms after which a write passes anyway, if its owner stays overfull or no write passes
)

// Gate holds back the writes that may add data, so that a burst cannot outrun eviction. It never refuses a write, and
// never holds a batch without such writes. Its queue has at most one batch for each client. The zero value is open.
type Gate struct {
	window     int64                 // 0: no limit
	overfull   func(key []byte) bool // see Close
	inProgress int64                 // the weight that has passed and not finished

	// Ordered holds the databases whose operations must run in the order of their batch. A piece of such a batch
	// passes only when the one before it has ended.
	Ordered ring.DatabaseSet

	queue    []waiting
	passedAt int64 // when a piece last passed, or the queue began
}

// Piece is consecutive operations of a batch.
type Piece struct {
	Token  uint64 // of the batch
	First  int    // the index of Ops[0] in the batch
	Ops    []wire.Op
	Weight int64 // to be passed to Finish
}

// waiting is what is left of a batch.
type waiting struct {
	Piece
	blocked   bool // one of its writes has an overfull owner; other batches may overtake it
	blockedAt int64
	overdue   bool // it passes regardless
}

func (w *waiting) inLine() bool { return w.overdue || !w.blocked }

// SetWindow sets the bytes of writes that may be in progress; 0: any.
func (g *Gate) SetWindow(bytes int64) { g.window = bytes }

// Close holds back the writes to stored keys that have an overfull owner. It must be called again when the results of
// overfull change, and with nil when no node is overfull.
func (g *Gate) Close(now int64, overfull func(key []byte) bool) {
	g.overfull = overfull
	for i := range g.queue {
		w := &g.queue[i]
		if !w.blocked {
			w.blockedAt = now
		}
		w.blocked = g.blocks(w.Ops)
	}
}

func (g *Gate) blocks(ops []wire.Op) bool {
	for i := 0; g.overfull != nil && i < len(ops); i++ {
		if weigh(&ops[i]) > 0 && g.overfull(ops[i].Key) {
			return true
		}
	}
	return false
}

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
	if g.window == 0 && g.overfull == nil {
		return 0, true
	}
	for i := range ops {
		weight += weigh(&ops[i])
	}
	blocked := weight > 0 && g.blocks(ops)
	fits := g.window == 0 || g.inProgress+weight <= g.window
	if weight == 0 || !blocked && fits && g.first() < 0 {
		g.inProgress += weight
		return weight, true
	}
	if len(g.queue) == 0 {
		g.passedAt = now
	}
	g.queue = append(g.queue, waiting{Piece: Piece{Token: token, Ops: ops}, blocked: blocked, blockedAt: now})
	return 0, false
}

// first returns the index of the batch whose turn it is, or -1.
func (g *Gate) first() int {
	for i := range g.queue {
		if g.queue[i].inLine() {
			return i
		}
	}
	return -1
}

// Finish records the end of writes that had passed.
func (g *Gate) Finish(weight int64) { g.inProgress -= weight }

// Waiting reports whether the gate holds any writes.
func (g *Gate) Waiting() bool { return len(g.queue) > 0 }

// markOverdue lets batches pass that have been held for too long.
func (g *Gate) markOverdue(now int64) {
	stalled := now-g.passedAt >= maxHold
	for i := 0; (stalled || g.overfull != nil) && i < len(g.queue); i++ {
		w := &g.queue[i]
		w.overdue = w.overdue || stalled || w.blocked && now-w.blockedAt >= maxHold
	}
}

// Next returns the next piece that may run, in the order of arrival. The last operation of a piece may exceed the
// window, so a value of any size passes.
func (g *Gate) Next(now int64) (p Piece, ok bool) {
	g.markOverdue(now)
	i := g.first()
	if i < 0 {
		return p, false
	}
	rest, n := &g.queue[i], 0
	limited := !rest.overdue && g.window > 0
	if limited && g.inProgress >= g.window || rest.First > 0 && g.inProgress > 0 && g.ordered(rest.Ops) {
		return p, false
	}
	for p = rest.Piece; n < len(rest.Ops) && (!limited || g.inProgress+p.Weight < g.window); n++ {
		p.Weight += weigh(&rest.Ops[n])
	}
	p.Ops, rest.Ops, rest.First = rest.Ops[:n:n], rest.Ops[n:], rest.First+n
	if len(rest.Ops) == 0 {
		g.queue = slices.Delete(g.queue, i, i+1)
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
