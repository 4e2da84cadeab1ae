package coord

import (
	"maps"
	"slices"

	"shoal/internal/wire"
	"shoal/ring"
)

// lockKeeper is the coordinator's side of the lock protocol: it enters the transactions of all nodes into the table,
// answers them, and ends locks whose time is up. See lockAcquirer for the other side.
type lockKeeper struct {
	*local
	election *Election
	mail     *lockMail
	locks    *lockTable

	holders map[uint64]*lockHolder // by token
	size    int                    // of all holders, in locks
	limited []slotLimit
	sweepAt int64 // when tick next looks at the holders
}

// lockHolder is a transaction that holds or awaits locks on this node.
type lockHolder struct {
	ticket  *ticket
	from    path
	attempt uint64
	ordered bool // see wire.FlagAtHome
	size    int
	expires int64 // unless it is renewed
	giveUp  int64 // unless it is granted
}

// slotLimit is when the slot lock of an operation ends.
type slotLimit struct {
	ticket *ticket
	until  int64
}

// maxLocks bounds the key and slot locks of all transactions on one coordinator.
const maxLocks = 4 << 20

// claimOf returns the claim that a token holds on a slot, or nil.
func (k *lockKeeper) claimOf(token uint64, slot ring.Slot) *slotClaim {
	if h := k.holders[token]; h != nil {
		return h.ticket.claimOn(slot)
	}
	return nil
}

// isOrdered reports whether a token holds locks that only the home site may grant.
func (k *lockKeeper) isOrdered(token uint64) bool {
	h := k.holders[token]
	return h != nil && h.ordered && h.ticket.granted
}

// anyOrdered reports whether a transaction holds or awaits such locks.
func (k *lockKeeper) anyOrdered() bool {
	for _, h := range k.holders { // order-free: a disjunction
		if h.ordered {
			return true
		}
	}
	return false
}

// onLock answers a request for locks, or its renewal.
func (k *lockKeeper) onLock(from path, it *wire.Message) {
	h, state := k.holders[it.ID], wire.LockUnknown
	switch {
	case h != nil && h.attempt == it.Digest:
		h.expires, state = k.now+k.cfg.Timeout, h.state()
	case len(it.Blob) > 0 && (h == nil || h.attempt < it.Digest):
		k.end(it.ID)
		state = k.enqueue(from, it)
	}
	k.mail.send(from, wire.LockAnswer(it.ID, it.Digest, state))
}

func (h *lockHolder) state() wire.LockState {
	if h.ticket.granted {
		return wire.LockGranted
	}
	return wire.LockQueued
}

func (k *lockKeeper) enqueue(from path, it *wire.Message) wire.LockState {
	locks, ok := wire.DecodeLocks(it.Blob)
	ordered := it.Has(wire.FlagAtHome)
	switch {
	case !ok || k.ring == nil || !k.coordinates(locks), ordered && !k.sites.locksForAll():
		return wire.LockUnknown
	case len(k.holders) >= k.cfg.MaxPending || k.size+len(locks) > maxLocks:
		return wire.LockBusy
	}
	t := newTicket(locking, locks)
	t.id, t.remote = it.ID, true
	h := &lockHolder{
		ticket: t, from: from, attempt: it.Digest, ordered: ordered, size: len(locks),
		expires: k.now + k.cfg.Timeout, giveUp: k.patience(t),
	}
	k.holders[it.ID], k.size = h, k.size+h.size
	k.locks.add(t)
	return h.state()
}

// coordinates reports whether this node evaluates the writes to all of the slots, so that its locks would stop them.
func (k *lockKeeper) coordinates(locks wire.LockSet) bool {
	checked := -1
	for _, l := range locks {
		if p := k.ring.PartitionOfSlot(l.Slot); int(p) != checked {
			checked = int(p)
			if !k.election.Leads(p) || k.election.drains(p) || !k.inSync(p) {
				return false
			}
		}
	}
	return true
}

// granted tells a transaction that its wait is over.
func (k *lockKeeper) granted(t *ticket) {
	if h := k.holders[t.id]; h != nil && h.ticket == t {
		k.mail.send(h.from, wire.LockAnswer(t.id, h.attempt, wire.LockGranted))
	}
}

// onUnlock ends an attempt. The message may have been overtaken by the next attempt.
func (k *lockKeeper) onUnlock(it *wire.Message) {
	if h := k.holders[it.ID]; h != nil && h.attempt <= it.Digest {
		k.end(it.ID)
	}
}

func (k *lockKeeper) end(token uint64) {
	if h := k.holders[token]; h != nil {
		k.locks.endAll(h.ticket)
		k.size -= h.size
		delete(k.holders, token)
	}
}

// endIf ends the holders for which f returns true, in a deterministic order.
func (k *lockKeeper) endIf(f func(h *lockHolder) bool) {
	for _, token := range slices.Sorted(maps.Keys(k.holders)) {
		if f(k.holders[token]) {
			k.end(token)
		}
	}
}

// limit ends the slot lock of an operation at the given time.
func (k *lockKeeper) limit(t *ticket, until int64) {
	k.limited = append(k.limited, slotLimit{t, until})
}

// patience returns when a ticket that arrives now stops waiting.
func (k *lockKeeper) patience(t *ticket) int64 {
	from := k.now
	for _, l := range k.limited {
		c := &l.ticket.claims[0]
		if c.held() && slices.ContainsFunc(t.claims, func(own slotClaim) bool { return own.slot == c.slot }) {
			from = max(from, l.until)
		}
	}
	return from + lockPatience*k.cfg.Timeout
}

func (k *lockKeeper) tick() {
	k.limited = slices.DeleteFunc(k.limited, func(l slotLimit) bool {
		if k.now >= l.until {
			k.locks.endAll(l.ticket)
		}
		return !l.ticket.claims[0].held()
	})
	if len(k.holders) == 0 || k.now < k.sweepAt {
		return
	}
	k.sweepAt = k.now + k.cfg.Timeout/16
	k.endHandedOver()
	k.endIf(func(h *lockHolder) bool {
		tired := !h.ticket.granted && k.now >= h.giveUp
		if tired {
			k.mail.send(h.from, wire.LockAnswer(h.ticket.id, h.attempt, wire.LockBusy))
		}
		return tired || k.mail.overdue(h.from, h.expires)
	})
}

// endHandedOver ends the locks that include a slot which another node now coordinates. They stop no write, and their
// transactions may be waiting there for others that wait for them.
func (k *lockKeeper) endHandedOver() {
	handedOver := func(slot ring.Slot) bool { return k.election.hasSuccessor(k.ring.PartitionOfSlot(slot)) }
	for slot := range k.locks.slots { // order-free: a disjunction
		if handedOver(slot) {
			k.revoke(func(c slotClaim) bool { return c.queue != nil && handedOver(c.slot) })
			return
		}
	}
}

// revoke ends the holders with a claim for which f returns true, and tells them.
func (k *lockKeeper) revoke(f func(c slotClaim) bool) {
	k.endIf(func(h *lockHolder) bool {
		if !slices.ContainsFunc(h.ticket.claims, f) {
			return false
		}
		k.mail.send(h.from, wire.LockAnswer(h.ticket.id, h.attempt, wire.LockUnknown))
		return true
	})
}

// paused gives the holders back the time for which this node could not read their renewals.
func (k *lockKeeper) paused(ms int64) {
	k.endIf(func(h *lockHolder) bool { h.expires += ms; return false })
}

func (k *lockKeeper) disconnected(peer ring.NodeID) {
	k.endIf(func(h *lockHolder) bool { return h.from.hop() == peer })
}

// install ends the locks that include a partition whose owners differ from those in the previous ring map.
func (k *lockKeeper) install(was *ring.Map) {
	moved := func(c slotClaim) bool {
		p := k.ring.PartitionOfSlot(c.slot)
		return !slices.Equal(was.OwnersOf(was.PartitionOfSlot(c.slot)), k.ring.OwnersOf(p))
	}
	for _, l := range k.limited {
		if moved(l.ticket.claims[0]) {
			k.locks.endAll(l.ticket)
		}
	}
	k.revoke(moved)
}
