package plan

import (
	"slices"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// Locks takes the locks of a transaction in a cluster where a node has several executors. Each executor knows only the
// coordinators of its own span, so the locks are taken in parts, one for each span.
//
// All nodes divide the ring alike, by the most executors that any has. A transaction asks for all parts at once without
// waiting. If one is refused, it releases the later ones, waits for that one, and asks for the rest again. It thus
// never waits for a part while it holds a later one, which excludes deadlock. Nor does it wait with any part for a move
// of the home site, because that waits for its locks. A part may lose its coordinator during a wait for a later one, so
// the transaction finally asks for those parts again.
//
// The caller executes the operations of Next, and passes their results to Took, until Next returns none.
type Locks struct {
	token uint64
	spans int
	class types.Class
	parts []lockPart // in the order of their spans

	begun   bool
	waiting bool  // the first part that is not held has been refused
	yields  bool  // all parts are to be released
	unsure  int   // how many of the first parts were held during a wait
	asked   []int // for each operation of the last Next, the index of the part that it takes, or -1
	refusal wire.Result
}

type lockPart struct {
	token uint64
	locks wire.LockSet
	held  bool
}

// NewLocks divides some locks into spans. token is from wire.LockToken.
func NewLocks(all wire.LockSet, class types.Class, token uint64, spans int) *Locks {
	l := &Locks{token: token, spans: spans, class: class}
	var bySpan [ring.MaxSpans]wire.LockSet
	for _, lock := range all {
		i := ring.SpanIndex(lock.Slot, spans)
		bySpan[i] = append(bySpan[i], lock)
	}
	for _, locks := range bySpan {
		if locks != nil {
			l.parts = append(l.parts, lockPart{token: l.TokenAt(locks[0].Slot), locks: locks})
		}
	}
	return l
}

// TokenAt returns the token for an operation on a slot.
func (l *Locks) TokenAt(slot ring.Slot) uint64 {
	return wire.IDAt(l.token, ring.SpanAt(ring.SpanIndex(slot, l.spans), l.spans).First())
}

// Next returns the operations to execute as one batch. It returns none once all locks are held, or a part has failed.
func (l *Locks) Next() (ops []wire.Op) {
	first := slices.IndexFunc(l.parts, func(p lockPart) bool { return !p.held })
	switch {
	case l.refusal.Status != wire.OK:
		return nil
	case first < 0:
		return l.confirm()
	case l.yields:
		first = 0
	}
	ops, l.asked = l.release(first), l.asked[:0]
	for range ops {
		l.asked = append(l.asked, -1)
	}
	end := len(l.parts)
	if l.waiting {
		end = first + 1
	}
	waits := end == first+1
	if waits {
		l.unsure = first
	}
	for i := first; i < end; i++ {
		ops = append(ops, l.ask(i, wire.LockPart{Waits: waits, Holds: first > 0}))
	}
	return ops
}

// confirm returns the operations that ask again for the parts that were held during a wait.
func (l *Locks) confirm() (ops []wire.Op) {
	l.asked = l.asked[:0]
	for i := range l.unsure {
		ops = append(ops, l.ask(i, wire.LockPart{}))
	}
	l.unsure = 0
	return ops
}

// ask returns the operation that takes a part.
func (l *Locks) ask(i int, part wire.LockPart) wire.Op {
	part.Token, part.Spans, part.Begins = l.parts[i].token, l.spans, !l.begun
	l.asked, l.begun = append(l.asked, i), true
	return l.parts[i].locks.OpOfPart(l.class, part)
}

// Took takes the results of the last Next.
func (l *Locks) Took(results []wire.Result) {
	l.waiting, l.yields = false, false
	for i, r := range results {
		switch part := l.asked[i]; {
		case part < 0:
		case r.Status != wire.OK:
			l.refusal = r
		case r.Form == types.Null:
			l.waiting, l.yields = true, true
		case r.Int == 0:
			l.waiting, l.parts[part].held = true, false
		default:
			l.parts[part].held = true
		}
	}
}

// Yields reports whether the last results have asked the transaction to begin again.
func (l *Locks) Yields() bool { return l.yields }

// Refusal returns the result of a part that has failed, or the zero Result. Release must follow either way.
func (l *Locks) Refusal() wire.Result { return l.refusal }

// Release returns the operations that release all locks.
func (l *Locks) Release() []wire.Op { return l.release(0) }

func (l *Locks) release(first int) (ops []wire.Op) {
	for i := first; i < len(l.parts); i++ {
		if p := &l.parts[i]; p.held {
			ops, p.held = append(ops, wire.Op{Code: wire.OpUnlock, Slot: wire.SlotOfID(p.token), Lock: p.token}), false
		}
	}
	return ops
}
