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
// of the home site, because that waits for its locks.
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
	if first < 0 || l.refusal.Status != wire.OK {
		return nil
	}
	if l.yields {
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
	for i := first; i < end; i++ {
		part := wire.LockPart{Token: l.parts[i].token, Waits: end == first+1, Begins: !l.begun, Holds: first > 0}
		ops, l.asked, l.begun = append(ops, l.parts[i].locks.OpOfPart(l.class, part)), append(l.asked, i), true
	}
	return ops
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
			l.waiting = true
		default:
			l.parts[part].held = true
		}
	}
}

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
