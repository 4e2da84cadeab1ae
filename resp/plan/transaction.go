package plan

import (
	"bytes"
	"slices"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// WatchedKey is a stored key, and its version at the time of WATCH.
type WatchedKey struct{ Key, Version []byte }

// Transaction groups the operations of a MULTI block into units. The operations of one slot form one unit, so they are
// isolated from other clients and written together or not at all. Units of different slots are separate
// operations; Locks isolates them, and Order makes them visible in a safe order.
//
// All operations on a strong database form one unit, which needs no locks.
//
// The caller executes each unit's Op, stores its Result, and then reads the results of the steps in order.
type Transaction struct {
	Strong ring.DatabaseSet // set it first

	Units []Unit // those with watched keys come first
	Steps []Step // one for each call of Add

	lastInSlot map[ring.Slot]int32 // index into Units
}

// Unit is a sequence of operations on keys of one slot that executes as one operation.
type Unit struct {
	Watched []WatchedKey // it executes only if none of these has changed
	Ops     []wire.Op
	Writes  bool
	Result  wire.Result
	Joined  bool // Result holds one reply per element of Ops, or an error that applies to all of them

	Round Round // see Order
	Last  bool  // no later unit is in its slot

	slot  ring.Slot
	after int32 // the unit of the same slot that must finish first, or -1
	alone bool  // its only operation cannot be combined with others
	reads int   // operations that return values
	bytes int   // of keys and arguments
	reply wire.Result
}

// Step locates the result of one added operation.
type Step struct {
	Unit    int32
	repeats bool // it repeats the previous read of its unit and shares that result
}

// Watch makes the units of the keys' slots conditional on the keys being unchanged. Call it before Add.
func (t *Transaction) Watch(keys []WatchedKey) {
	for _, k := range keys {
		slot := t.slotOf(k.Key)
		at, found := t.lastInSlot[slot]
		if !found {
			at = t.addUnit(slot, Unit{after: -1})
		}
		t.Units[at].Watched = append(t.Units[at].Watched, k)
	}
}

// Checked tells the units from index from on that keys are watched and have been compared already, so that a unit which
// renews a lock is voted on. Call it after the last Add.
func (t *Transaction) Checked(from int, keys []WatchedKey, level ring.Level) {
	for _, k := range keys {
		mark, mayBeLock := types.CheckedMark(k.Version, level)
		if !mayBeLock || t.Strong.HasKey(k.Key) {
			continue
		}
		slot := t.slotOf(k.Key)
		for i := from; i < len(t.Units); i++ {
			if u := &t.Units[i]; u.slot == slot && u.Writes && !u.alone {
				u.Watched = append(u.Watched, WatchedKey{Key: k.Key, Version: mark})
			}
		}
	}
}

// Add appends an operation to the last unit of its slot if it can, and otherwise starts a unit.
func (t *Transaction) Add(op wire.Op) {
	slot := t.slotOf(op.Key)
	switch at, found := t.lastInSlot[slot]; {
	case !found:
		t.addUnit(slot, Unit{after: -1, alone: MustRunAlone(&op)})
	case t.Units[at].endsWithRead(&op):
		t.Steps = append(t.Steps, Step{Unit: at, repeats: true})
		return
	case t.Units[at].alone || MustRunAlone(&op):
		t.addUnit(slot, Unit{after: at, alone: MustRunAlone(&op)})
	}
	at := t.lastInSlot[slot]
	u := &t.Units[at]
	u.Ops = append(u.Ops, op)
	u.Writes = u.Writes || op.Code.Write()
	u.bytes += op.Size()
	if ReturnsValue(&op) {
		u.reads++
	}
	t.Steps = append(t.Steps, Step{Unit: at})
}

// slotOf returns the slot of a stored key. Each strong database counts as a slot of its own, beyond the real ones.
func (t *Transaction) slotOf(key []byte) ring.Slot {
	if t.Strong.HasKey(key) {
		db, _ := ring.DatabaseOf(key)
		return ring.Slots + ring.Slot(db)
	}
	return ring.SlotOf(key)
}

func (t *Transaction) addUnit(slot ring.Slot, u Unit) int32 {
	if t.lastInSlot == nil {
		t.lastInSlot = map[ring.Slot]int32{}
	}
	u.slot, u.Last = slot, true
	if u.after >= 0 {
		t.Units[u.after].Last = false
	}
	t.lastInSlot[slot] = int32(len(t.Units))
	t.Units = append(t.Units, u)
	return int32(len(t.Units) - 1)
}

// SpansSlots reports whether the operations and watched keys are in more than one slot.
func (t *Transaction) SpansSlots() bool { return len(t.lastInSlot) > 1 }

// Locks returns the locks that isolate the transaction. An operation on several keys may compute further ones, so it
// locks its whole slot.
func (t *Transaction) Locks() wire.LockSet {
	locks := make(wire.LockSet, 0, len(t.Steps))
	for i := range t.Units {
		u := &t.Units[i]
		if u.slot >= ring.Slots {
			continue
		}
		for _, k := range u.Watched {
			locks = append(locks, wire.Lock{Key: wire.LockKey(k.Key), Slot: u.slot, Mode: wire.LockShared})
		}
		for j := range u.Ops {
			op, lock := &u.Ops[j], wire.Lock{Slot: u.slot, Mode: wire.LockShared}
			if op.Code.Write() {
				lock.Mode = wire.LockExclusive
			}
			if !op.Code.Spans() {
				lock.Key = wire.LockKey(op.Key)
			}
			locks = append(locks, lock)
		}
	}
	return locks
}

// Order sorts the units from index from on by their Round, so that data is stored before it is announced. Call it
// after the last Add.
func (t *Transaction) Order(from int) {
	rounds := t.Rounds()
	if rounds == nil {
		return
	}
	sorted, moved := slices.Clone(t.Units[:from]), make([]int32, len(t.Units))
	for i := range from {
		moved[i] = int32(i)
	}
	for round := FirstRound; round <= LastRound; round++ {
		for i := from; i < len(t.Units); i++ {
			if u := t.Units[i]; rounds[i] == round {
				u.Round = round
				if u.after >= 0 {
					u.after = moved[u.after]
				}
				moved[i], sorted = int32(len(sorted)), append(sorted, u)
			}
		}
	}
	t.Units = sorted
	for i := range t.Steps {
		t.Steps[i].Unit = moved[t.Steps[i].Unit]
	}
}

// BatchEnd returns the end of the longest run of units, beginning at from, that can execute concurrently within the
// given limits. The run has at least one unit.
func (t *Transaction) BatchEnd(from, maxUnits, maxBytes, maxReads int) (to int) {
	bytes, reads := 0, 0
	for to = from; to < len(t.Units) && to-from < maxUnits; to++ {
		u := &t.Units[to]
		bytes, reads = bytes+u.bytes, reads+u.reads
		waits := u.after >= int32(from) || u.Round != t.Units[from].Round
		if to > from && (len(u.Ops) == 0 || waits || bytes > maxBytes || reads > maxReads) {
			break
		}
	}
	return to
}

// Result returns the result of a step. Call it once per step, in order. The result is valid until the next call.
func (t *Transaction) Result(s Step) *wire.Result {
	u := &t.Units[s.Unit]
	switch {
	case s.repeats:
	case u.Joined:
		u.reply = u.Result.CutReply()
	default:
		u.reply = u.Result
	}
	return &u.reply
}

// endsWithRead reports whether the unit's last operation is the same read as op.
func (u *Unit) endsWithRead(op *wire.Op) bool {
	n := len(u.Ops)
	return n > 0 && bytes.Equal(u.Ops[n-1].Key, op.Key) && SameRead(&u.Ops[n-1], op)
}

// Op returns the unit as one operation, and sets Joined. Several operations become a types.Chain if they use one key,
// and otherwise a types.Group.
func (u *Unit) Op() wire.Op {
	if u.Joined = u.Watched != nil || len(u.Ops) != 1; !u.Joined {
		return u.Ops[0]
	}
	var key []byte
	if u.Watched != nil {
		key = u.Watched[0].Key
	} else {
		key = u.Ops[0].Key
	}
	usesOtherKeys := func(op wire.Op) bool { return !bytes.Equal(op.Key, key) || op.Code.Spans() }
	if u.Watched != nil || slices.ContainsFunc(u.Ops, usesOtherKeys) {
		var g types.Group
		for _, k := range u.Watched {
			g.Unless(k.Key, k.Version)
		}
		for i := range u.Ops {
			g.Add(u.Ops[i].Code, u.Ops[i].Key, u.Ops[i].Args)
		}
		return wire.Op{Code: g.Code, Key: key, Args: g.Args}
	}
	var chain types.Chain
	for i := range u.Ops {
		chain.Add(u.Ops[i].Code, u.Ops[i].Args)
	}
	return wire.Op{Code: chain.Code, Key: key, Args: chain.Args}
}
