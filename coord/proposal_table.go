package coord

import (
	"bytes"
	"slices"

	"github.com/cespare/xxhash/v2"

	"shoal/internal/causal"
	"shoal/internal/invariant"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// proposal is a group's write that the owners are voting on, and that its coordinator has not stored; see proposal.go.
type proposal struct {
	partition ring.Partition
	dots      []causal.Dot

	copies, refusals int  // sent and received so far; if they are equal, no owner has stored the write
	accepted         bool // another owner has stored it

	waiting []uint64      // the operations in phaseHeld, in order of arrival; some may have ended
	reads   []delayedRead // of peers
}

// delayedRead is a peer's read request that is answered when a vote ends.
type delayedRead struct {
	from    ring.NodeID
	request wire.Message
}

// proposalTable knows the keys that proposals hold. Each key has at most one.
type proposalTable struct {
	byKey       map[string]*proposal
	byPartition map[ring.Partition][]*proposal
	reads       int // delayed by all proposals
}

// add makes a proposal hold the keys of its rows.
func (t *proposalTable) add(x *proposal, rows []wire.KeyRow) {
	if t.byKey == nil {
		t.byKey, t.byPartition = map[string]*proposal{}, map[ring.Partition][]*proposal{}
	}
	// The later of two proposals would claim to have seen the earlier one, whose vote may yet be lost.
	if invariant.Enabled {
		invariant.Check(t.holder(nil, rows) == nil, "a key has at most one proposal")
	}
	for i := range rows {
		t.byKey[string(rows[i].Key)] = x
	}
	t.byPartition[x.partition] = append(t.byPartition[x.partition], x)
}

// remove undoes add.
func (t *proposalTable) remove(x *proposal, rows []wire.KeyRow) {
	for i := range rows {
		delete(t.byKey, string(rows[i].Key))
	}
	list := t.byPartition[x.partition]
	at := slices.Index(list, x)
	t.byPartition[x.partition] = slices.Delete(list, at, at+1)
	t.reads -= len(x.reads)
}

// holds reports whether a proposal holds a key.
func (t *proposalTable) holds(key []byte) bool { return t.byKey[string(key)] != nil }

// holder returns a proposal that holds one of the keys of rows, or key if there are no rows. It returns nil for none.
func (t *proposalTable) holder(key []byte, rows []wire.KeyRow) *proposal {
	if len(t.byKey) == 0 {
		return nil
	}
	if len(rows) == 0 {
		return t.byKey[string(key)]
	}
	for i := range rows {
		if x := t.byKey[string(rows[i].Key)]; x != nil {
			return x
		}
	}
	return nil
}

// blocker returns a proposal that holds a key which the operation is known to touch, or nil.
func (t *proposalTable) blocker(p *operation) *proposal {
	switch {
	case p.group == nil:
		return t.holder(p.op.Key, nil)
	case len(p.group.keys) == 0:
		return nil
	}
	return t.holder(nil, p.group.keys)
}

// withProposed returns a copy of a partition's replica clock that also has the dots of the proposals.
func (t *proposalTable) withProposed(p ring.Partition, clock *causal.Clock) causal.Clock {
	all := clock.Clone()
	for _, x := range t.byPartition[p] {
		for _, d := range x.dots {
			all.Add(d)
		}
	}
	return all
}

// covers reports whether a partition's replica clock and the dots of its proposals together cover another clock.
func (t *proposalTable) covers(p ring.Partition, clock, other *causal.Clock) bool {
	if covered := clock.Covers(other); covered || len(t.byPartition[p]) == 0 {
		return covered
	}
	all := t.withProposed(p, clock)
	return all.Covers(other)
}

// delayRead keeps a peer's request to read a held key, unless limit requests are kept, and reports whether it did.
func (t *proposalTable) delayRead(from ring.NodeID, it *wire.Message, limit int) bool {
	x := t.holder(it.Key, it.Rows)
	if x == nil || t.reads >= limit {
		return false
	}
	t.reads++
	x.reads = append(x.reads, delayedRead{from, keptRequest(it)})
	return true
}

// dropReads discards the delayed requests of a peer that has disconnected.
func (t *proposalTable) dropReads(peer ring.NodeID) {
	for _, list := range t.byPartition { // order-free: the entries are independent
		for _, x := range list {
			t.reads -= len(x.reads)
			x.reads = slices.DeleteFunc(x.reads, func(r delayedRead) bool { return r.from == peer })
			t.reads += len(x.reads)
		}
	}
}

// keptRequest copies a message without row data, so that it outlasts its frame.
func keptRequest(it *wire.Message) wire.Message {
	x := *it
	x.Key, x.Rows = bytes.Clone(it.Key), slices.Clone(it.Rows)
	for i := range x.Rows {
		x.Rows[i].Key = bytes.Clone(x.Rows[i].Key)
	}
	return x
}

// contendedKeys remembers for a while the keys of groups that had to wait for a proposal and then still wrote. Keys
// that collide in the table replace each other.
type contendedKeys [256]contendedKey

type contendedKey struct {
	hash  uint64
	until int64
}

func (s *contendedKeys) entry(key []byte) (_ *contendedKey, hash uint64) {
	hash = xxhash.Sum64(key)
	return &s[hash%uint64(len(s))], hash
}

func (s *contendedKeys) add(changes []types.Change, until int64) {
	for i := range changes {
		entry, hash := s.entry(changes[i].Key)
		*entry = contendedKey{hash, until}
	}
}

// has reports whether one of the changed keys is remembered.
func (s *contendedKeys) has(changes []types.Change, now int64) bool {
	return slices.ContainsFunc(changes, func(c types.Change) bool {
		entry, hash := s.entry(c.Key)
		return entry.hash == hash && now < entry.until
	})
}

// heldWait handles phaseHeld. The operation has finished its read round or barrier, and is decided when the proposal
// that holds its key has ended.
type heldWait struct{ *local }

func (h heldWait) start(p *operation) step {
	x := h.proposals.blocker(p)
	x.waiting = append(x.waiting, p.id)
	p.timer.hedged = true
	return stepWait
}

// resume ends the wait, during which the replica may have begun a full sync.
func (h heldWait) resume(p *operation) step {
	if h.replicaOf(p.op.Partition) == nil {
		return p.yield()
	}
	return stepDecide
}

func (h heldWait) onReply(*operation, ring.NodeID, *wire.Message) step { return stepWait }
func (h heldWait) progress(*operation) step                            { return stepWait }
func (h heldWait) hedge(*operation)                                    {}

// onDown starts again if the peer's answer was counted: the peer may lose what it reported.
func (h heldWait) onDown(p *operation, peer ring.NodeID) step {
	at := slices.Index(p.owners, peer)
	switch {
	case p.wrote():
	case p.origin.orphan:
		return h.expire(p)
	case at >= 0 && p.read.answered.has(at):
		return stepRestart
	}
	return stepWait
}

func (h heldWait) expire(p *operation) step {
	return p.finish(wire.Result{Status: wire.TryAgain, Err: errLocked})
}
