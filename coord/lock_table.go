package coord

import (
	"cmp"
	"slices"

	"shoal/internal/invariant"
	"shoal/internal/wire"
	"shoal/ring"
)

// lockTable holds the locks of one coordinator, and the reads and writes that wait for them. It knows no time, node or
// operation: its users decide when a ticket ends.
//
// Tickets are served in order of arrival: one waits for exactly the earlier tickets that it conflicts with, and gets
// all of its claims at once. Waiting within one table therefore has no cycles, and nothing starves. Plain reads are the
// exception: they wait only for locks that are held, and nothing waits for them.
type lockTable struct {
	slots   map[ring.Slot]*lockQueue // only slots that have claims
	changed []*lockQueue             // have lost a claim since the last call of serve
	spare   []*lockQueue
	arrived uint64 // tickets so far
}

// access is what a ticket is for.
type access uint8

const (
	plainRead  access = iota
	plainWrite        // it has a ticket only because it met a lock; later locks then wait until it is evaluated
	locking
)

// ticket is a request's place in the table.
type ticket struct {
	id      uint64 // for the table's user: the token of a transaction, or the ID of an operation
	remote  bool   // id is a token
	access  access
	granted bool
	number  uint64      // in order of arrival
	claims  []slotClaim // one for each slot, in ascending order
}

// slotClaim is the part of a ticket that concerns one slot.
type slotClaim struct {
	ticket  *ticket
	queue   *lockQueue // nil once the claim has ended
	slot    ring.Slot
	whole   wire.LockMode // of the lock on the whole slot; 0: none
	highest wire.LockMode // of whole and keys
	keys    []wire.Lock   // in ascending order

	users int  // operations that run or wait under the claim; see enter
	final bool // the claim ends when it has no users left
}

// lockQueue is the claims on one slot, in order of arrival. Ended claims stay until serve removes them.
type lockQueue struct {
	slot         ring.Slot
	locks, plain []*slotClaim
	changed      bool
}

// hasLocks reports whether a lock on the slot is held or awaited.
func (q *lockQueue) hasLocks() bool {
	return slices.ContainsFunc(q.locks, func(c *slotClaim) bool { return c.queue != nil })
}

// maxSpareQueues bounds the empty queues that are kept for reuse.
const maxSpareQueues = 1024

// newTicket makes a ticket for locks as wire.DecodeLocks returns them. For a plain read or write, the modes only have
// to be nonzero.
func newTicket(a access, locks wire.LockSet) *ticket {
	t := &ticket{access: a, claims: make([]slotClaim, 0, min(len(locks), ring.Slots))}
	for len(locks) > 0 {
		c, n := slotClaim{ticket: t, slot: locks[0].Slot}, 0
		for ; n < len(locks) && locks[n].Slot == c.slot; n++ {
			c.highest = max(c.highest, locks[n].Mode)
		}
		if c.keys, locks = locks[:n], locks[n:]; c.keys[0].Key == 0 {
			c.whole, c.keys = c.keys[0].Mode, c.keys[1:]
		}
		t.claims = append(t.claims, c)
	}
	return t
}

// claimOn returns the ticket's claim on a slot, or nil if it holds none.
func (t *ticket) claimOn(slot ring.Slot) *slotClaim {
	i, found := slices.BinarySearchFunc(t.claims, slot, func(c slotClaim, s ring.Slot) int {
		return cmp.Compare(c.slot, s)
	})
	if !found || !t.claims[i].held() {
		return nil
	}
	return &t.claims[i]
}

// held reports whether a claim, which may be nil, is granted and has not ended.
func (c *slotClaim) held() bool { return c != nil && c.queue != nil && c.ticket.granted }

// modeOn returns the highest mode with which the claim covers a key, or any key if key is 0. It returns 0 for none.
func (c *slotClaim) modeOn(key uint64) wire.LockMode {
	if key == 0 {
		return c.highest
	}
	i, found := slices.BinarySearchFunc(c.keys, key, func(l wire.Lock, k uint64) int { return cmp.Compare(l.Key, k) })
	if found {
		return max(c.whole, c.keys[i].Mode)
	}
	return c.whole
}

// key returns the key of a plain read or write, or 0 if it may touch the whole slot.
func (c *slotClaim) key() uint64 {
	if len(c.keys) == 0 {
		return 0
	}
	return c.keys[0].Key
}

// conflicts reports whether two locks on one slot exclude each other.
func (c *slotClaim) conflicts(other *slotClaim) bool {
	clash := func(a, b wire.LockMode) bool { return min(a, b) > 0 && max(a, b) > wire.LockShared }
	if len(c.keys) > len(other.keys) {
		c, other = other, c
	}
	return clash(c.whole, other.highest) || clash(c.highest, other.whole) ||
		slices.ContainsFunc(c.keys, func(l wire.Lock) bool { return clash(l.Mode, other.modeOn(l.Key)) })
}

// stops reports whether a lock stops a plain read or write of a key, or of any key if key is 0.
func (c *slotClaim) stops(a access, key uint64) bool {
	if a == plainRead {
		return c.held() && c.modeOn(key) == wire.LockExclusive
	}
	return c.queue != nil && c.modeOn(key) > 0
}

// active reports whether the table has any claim.
func (l *lockTable) active() bool { return len(l.slots) > 0 }

// stops reports whether a plain read or write that arrives now must wait. key is nil if it may touch the whole slot.
// With onlyHeld, locks that are still waiting do not count.
func (l *lockTable) stops(a access, slot ring.Slot, key []byte, onlyHeld bool) bool {
	q := l.slots[slot]
	if q == nil {
		return false
	}
	name := lockName(key)
	return slices.ContainsFunc(q.locks, func(c *slotClaim) bool { return (!onlyHeld || c.held()) && c.stops(a, name) })
}

// lockName is wire.LockKey, with nil for the whole slot.
func lockName(key []byte) uint64 {
	if key == nil {
		return 0
	}
	return wire.LockKey(key)
}

// add queues a ticket, and grants it at once if nothing is in its way.
func (l *lockTable) add(t *ticket) {
	l.arrived++
	t.number = l.arrived
	for i := range t.claims {
		c := &t.claims[i]
		c.queue = l.queueOf(c.slot)
		if t.access == locking {
			c.queue.locks = append(c.queue.locks, c)
		} else {
			c.queue.plain = append(c.queue.plain, c)
		}
	}
	t.granted = t.grantable()
	if invariant.Enabled {
		t.checkExclusion()
	}
}

func (l *lockTable) queueOf(slot ring.Slot) *lockQueue {
	q := l.slots[slot]
	if q != nil {
		return q
	}
	if n := len(l.spare); n > 0 {
		q, l.spare = l.spare[n-1], l.spare[:n-1]
	} else {
		q = new(lockQueue)
	}
	if l.slots == nil {
		l.slots = map[ring.Slot]*lockQueue{}
	}
	q.slot, l.slots[slot] = slot, q
	return q
}

func (t *ticket) grantable() bool {
	for i := range t.claims {
		if c := &t.claims[i]; c.queue != nil && c.blocked() {
			return false
		}
	}
	return true
}

// checkExclusion asserts that no other ticket holds a lock that conflicts with one that t holds. The order of arrival
// ensures that: the later of the two waits for the earlier, whether that is granted or not.
func (t *ticket) checkExclusion() {
	for i := range t.claims {
		c := &t.claims[i]
		if t.access != locking || !c.held() {
			continue
		}
		for _, other := range c.queue.locks {
			invariant.Check(other == c || !other.held() || !c.conflicts(other), "held locks do not conflict")
		}
	}
}

// blocked reports whether a queued claim has to wait.
func (c *slotClaim) blocked() bool {
	t := c.ticket
	for _, lock := range c.queue.locks {
		if t.access != plainRead && lock.ticket.number >= t.number {
			break
		}
		if t.access == locking && lock.queue != nil && c.conflicts(lock) ||
			t.access != locking && lock.stops(t.access, c.key()) {
			return true
		}
	}
	if t.access != locking {
		return false
	}
	for _, plain := range c.queue.plain {
		if plain.ticket.number > t.number {
			break
		}
		if plain.queue != nil && plain.ticket.access == plainWrite && c.stops(plainWrite, plain.key()) {
			return true
		}
	}
	return false
}

// enter and leave count the operations under a claim, which may be nil.
func (l *lockTable) enter(c *slotClaim) {
	if c != nil {
		c.users++
	}
}

func (l *lockTable) leave(c *slotClaim) {
	if c == nil {
		return
	}
	c.users--
	if c.users == 0 && c.final {
		l.end(c)
	}
}

// end removes a claim, whether it is held or waiting. Ending it again does nothing.
func (l *lockTable) end(c *slotClaim) {
	q := c.queue
	c.queue = nil
	if q != nil && !q.changed {
		q.changed, l.changed = true, append(l.changed, q)
	}
}

// endAll ends all claims of a ticket.
func (l *lockTable) endAll(t *ticket) {
	for i := range t.claims {
		l.end(&t.claims[i])
	}
}

// serve grants the tickets that no longer have to wait, and appends them to granted in the order in which they must
// proceed.
func (l *lockTable) serve(granted []*ticket) []*ticket {
	ended := func(c *slotClaim) bool { return c.queue == nil }
	for _, q := range l.changed {
		q.changed = false
		q.locks, q.plain = slices.DeleteFunc(q.locks, ended), slices.DeleteFunc(q.plain, ended)
		granted = grantWaiting(granted, q.plain) // reads go before the next lock is held
		if len(q.locks)+len(q.plain) == 0 {
			delete(l.slots, q.slot)
			if len(l.spare) < maxSpareQueues && cap(q.locks)+cap(q.plain) <= 16 {
				l.spare = append(l.spare, q)
			}
		}
	}
	for _, q := range l.changed {
		granted = grantWaiting(granted, q.locks)
	}
	clear(l.changed)
	l.changed = l.changed[:0]
	return granted
}

func grantWaiting(granted []*ticket, claims []*slotClaim) []*ticket {
	for _, c := range claims {
		if t := c.ticket; !t.granted && !c.blocked() && t.grantable() {
			t.granted, granted = true, append(granted, t)
			if invariant.Enabled {
				t.checkExclusion()
			}
		}
	}
	return granted
}
