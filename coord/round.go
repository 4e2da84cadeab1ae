package coord

import (
	"math/bits"
	"slices"

	"shoal/internal/invariant"
	"shoal/ring"
)

// MaxOwners bounds the owners of a partition (N).
const MaxOwners = 16

// ownerSet is a set of replica positions: indexes into a partition's list of owners.
type ownerSet uint16

func (s ownerSet) has(i int) bool { return s&(1<<i) != 0 }
func (s ownerSet) count() int     { return bits.OnesCount16(uint16(s)) }
func (s *ownerSet) add(i int)     { *s |= 1 << i }
func (s *ownerSet) drop(i int)    { *s &^= 1 << i }

// remap translates the set from one list of owners to another, without the nodes that are no longer owners.
func (s ownerSet) remap(from, to []ring.NodeID) (out ownerSet) {
	for i, id := range from {
		if at := slices.Index(to, id); at >= 0 && s.has(i) {
			out.add(at)
		}
	}
	return out
}

// round is what read and write rounds have in common. A round only counts replies: it sends nothing, and knows neither
// the time nor who is reachable.
type round struct {
	need      int        // the quorum, fixed when the round starts or the owners change
	asked     ownerSet   // owners with an unanswered request; never this node
	refused   ownerSet   // owners that declined; they are not asked while they are in this set
	fallbacks []fallback // non-owners that were asked, each at most once
}

// fallback is a non-owner that was asked to store a hint (write round) or for the hints it holds (read round).
type fallback struct {
	node     ring.NodeID
	position int // write round: the replica position that the hint is for
	state    fallbackState
}

type fallbackState uint8

const (
	fallbackAsked fallbackState = iota
	fallbackHolds               // it stored the hint, which counts even if it disconnects later
	fallbackDone                // it refused, disconnected, timed out, or answered a read
)

// fallback returns the entry of a non-owner, or nil if it was not asked.
func (r *round) fallback(node ring.NodeID) *fallback {
	if i := slices.IndexFunc(r.fallbacks, func(f fallback) bool { return f.node == node }); i >= 0 {
		return &r.fallbacks[i]
	}
	return nil
}

// settle ends the wait for a non-owner. It reports false if the round was not waiting for it.
func (r *round) settle(node ring.NodeID, state fallbackState) bool {
	f := r.fallback(node)
	if f == nil || f.state != fallbackAsked {
		return false
	}
	f.state = state
	return true
}

// check asserts what a round must satisfy to count each replica position at most once. self is this node's, or -1.
func (r *round) check(owners, self int, counted ownerSet) {
	invariant.Check(1 <= r.need && r.need <= owners, "a quorum is between one owner and all")
	invariant.Check((r.asked|counted)>>owners == 0, "only current owners count toward a quorum")
	invariant.Check(self < 0 || !r.asked.has(self), "a coordinator does not wait for its own reply")
}

// readRound collects rows, or clocks for a flush, until need in-sync owners have answered.
//
// Invariant: only in-sync owners count. R + W > N makes a read meet an owner that acknowledged each earlier write, but
// a replica that is not in sync may have lost that write since.
type readRound struct {
	round
	answered ownerSet // owners that reported their state
	inSync   ownerSet // subset of answered; only these count toward the quorum
	digest   uint64   // of the local rows; an owner with the same digest answers without rows
	// digests holds, by position, the digest sent to an asked owner, then the digest of what it answered.
	digests [MaxOwners]uint64
	clocks  []ownerClock // that owners reported before their rows; see needsClocks
}

func (r *readRound) ask(at int) {
	r.asked.add(at)
	r.digests[at] = r.digest
}

func (r *readRound) answer(at int, inSync bool) {
	r.answered.add(at)
	if inSync {
		r.inSync.add(at)
	}
}

func (r *readRound) untried(at int) bool { return !(r.asked | r.answered | r.refused).has(at) }
func (r *readRound) reached() bool       { return r.inSync.count() >= r.need }

// notInSync returns the owners that have answered, but count toward no quorum.
func (r *readRound) notInSync() ownerSet { return r.answered &^ r.inSync }

// missing is how many more owners must be asked, assuming that all open requests succeed.
func (r *readRound) missing() int { return r.need - r.inSync.count() - r.asked.count() }

// awaitsHints reports whether only fallbacks have yet to answer.
func (r *readRound) awaitsHints() bool {
	return r.asked == 0 && slices.ContainsFunc(r.fallbacks, func(f fallback) bool { return f.state == fallbackAsked })
}

func (r *readRound) abandonHints() {
	for i := range r.fallbacks {
		r.fallbacks[i].state = fallbackDone
	}
}

// writeRound collects acknowledgements until need replica positions hold the write. A position holds it when its owner
// does, or a fallback has stored a hint for that owner (sloppy quorum).
//
// Invariant: the round counts positions, not replies, so an owner and the hint for it count once.
type writeRound struct {
	round
	acked    ownerSet // owners that hold the write; an owner is removed when it disconnects
	required ownerSet // owners that must be in acked, unless they disconnect or refuse
	diskFull ownerSet // owners that refused with a full disk, in any round of the operation
	retried  ownerSet // subset of diskFull: asked once more after they reported free space
	conflict bool     // a replica holds a value that the write had not seen
	digest   uint64   // write-back only: of the rows that the reply is based on
}

// roundState is the state of a write round.
type roundState uint8

const (
	roundWaiting  roundState = iota // the open requests can still complete the quorum
	roundReached                    // the quorum and all required owners hold the write
	roundConflict                   // out of reach, and an owner holds a value that the write had not seen
	roundFailed                     // out of reach with the nodes asked so far
)

// next returns an empty round. Only the limit of one retry per full disk carries over.
func (r *writeRound) next() writeRound {
	return writeRound{round: round{fallbacks: r.fallbacks[:0]}, diskFull: r.diskFull, retried: r.retried}
}

func (r *writeRound) state() roundState {
	switch {
	case r.held().count() >= r.need && r.required&^r.acked == 0:
		return roundReached
	case r.missing() <= 0:
		return roundWaiting
	case r.conflict:
		return roundConflict
	}
	return roundFailed
}

// hinted is the positions whose fallback is in the given state.
func (r *writeRound) hinted(state fallbackState) (s ownerSet) {
	for _, f := range r.fallbacks {
		if f.state == state {
			s.add(f.position)
		}
	}
	return s
}

// held is the positions that hold the write.
func (r *writeRound) held() ownerSet { return r.acked | r.hinted(fallbackHolds) }

// open is the positions with an unanswered request.
func (r *writeRound) open() ownerSet {
	if len(r.fallbacks) == 0 {
		return r.asked
	}
	return (r.asked | r.hinted(fallbackAsked)) &^ r.held()
}

// missing is how many more nodes must be asked, assuming that all open requests succeed.
func (r *writeRound) missing() int { return r.need - r.held().count() - r.open().count() }

func (r *writeRound) untried(at int) bool { return !(r.asked | r.acked | r.refused).has(at) }

// remap moves the round to a new list of owners. A copy counts only if its node is still an owner; hints do not.
func (r *writeRound) remap(from, to []ring.NodeID) {
	r.acked, r.asked = r.acked.remap(from, to), r.asked.remap(from, to)
	r.refused, r.fallbacks = 0, r.fallbacks[:0]
}
