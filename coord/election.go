package coord

import (
	"cmp"
	"slices"

	"shoal/internal/invariant"
	"shoal/internal/wire"
	"shoal/ring"
)

// Election keeps the owners of a partition on one coordinator for as long as they are connected, directly or through
// another owner. It needs no majority: each side of a network partition elects its own.
//
// Every node sends its peers a ballot with one vote per partition. An owner that votes for itself is a candidate.
//   - An owner that is fit to coordinate runs, unless it knows of a candidate that comes earlier among the owners.
//   - Any other owner votes for a connected candidate, and keeps that vote until the candidate withdraws or
//     disconnects, or returns to it after a candidacy of its own. So a third owner stops the two ends of a broken link
//     from both being elected.
//   - An owner that only hears of a candidate through another owner abstains, and forwards through that owner. So votes
//     cannot keep a dead node alive.
//   - A candidate is elected when every connected owner has seen that it runs, and none votes for another node. A vote
//     from before the candidacy may be out of date.
//   - For half a deadline after a start or a pause, a candidate also needs a majority of the owners. The missing ones
//     are probably up, and one of them coordinates.
//   - A candidate that must give way accepts no new writes or locks, and withdraws only after its own have
//     ended. Its successor's quorum reads then see all of them.
//   - Until then it serves counts and the reads of transactions, and also flushes while it has locks. The successor
//     forwards these requests to it: the handover waits for transactions, so they must not wait for the handover.
//
// The election only avoids conflicts; no acknowledged write depends on it. Where it has no result, requests go to
// View.preferred: with a connected owner of an earlier release, without a fit owner, or after electionPatience.
type Election struct {
	*local
	view *View
	out  *sender
	work interface {
		// unfinished returns the partitions with writes or locks that this node coordinates.
		unfinished() map[ring.Partition]bool
	}

	seats    []seat      // by partition
	votes    wire.Ballot // this node's
	version  uint64      // of votes
	encoded  []byte      // votes, as they are sent
	voters   []voter     // the connected peers that take part, in ascending order of ID and span
	draining bool        // some seat is draining
	resigned bool
	reviewAt int64 // when tick next reviews all seats
}

// seat is this node's state in the election of one partition.
type seat struct {
	route   route
	fit     bool        // as of the last review
	runsIn  uint64      // the version of the first ballot of this candidacy; 0: this node is no candidate
	backed  ring.NodeID // the last other candidate that this node has voted for
	elected bool
	led     bool  // it has been elected at some time in this candidacy
	drainBy int64 // when this candidate withdraws even with unfinished work; 0: it is not about to withdraw
}

// voter is a peer's part in the election, on one of its current connections.
type voter struct {
	id      ring.NodeID
	span    ring.Span // of the connection
	votes   wire.Ballot
	version uint64 // of votes
	seen    uint64 // the newest version of this node's ballot that the peer has confirmed

	sentVersion uint64 // what the peer was last sent
	sentAt      int64
	owed        bool // the peer waits for a confirmation of its ballot
}

const (
	reviewEvery = 100 // ms; a review notices a change in this node's fitness even if no request does

	// In Timeouts: how long a candidate waits for its work before it withdraws, and a request for a coordinator.
	drainPatience, electionPatience = 2, 3
)

// fit reports whether this node should coordinate a partition. A node with a skewed clock, or one that is stopping, is
// fit only if no better owner is connected.
func (e *Election) fit(p ring.Partition) bool {
	if !e.inSync(p) || e.replicaOf(p) == nil || e.store.Full() {
		return false
	}
	if !e.resigned && !e.view.skewed[e.cfg.Self] {
		return true
	}
	return !slices.ContainsFunc(e.ring.OwnersOf(p), func(o ring.NodeID) bool {
		return e.view.acceptsCopy(o, p) && (e.resigned || !e.view.skewed[o])
	})
}

// review brings all seats up to date, and sends the ballot to the peers that need it.
func (e *Election) review() {
	if e.ring != nil {
		e.reviewSpan(e.ring.Span())
	}
}

// reviewSpan is review for the seats of a part of this node's span.
func (e *Election) reviewSpan(span ring.Span) {
	if len(e.seats) != e.ring.Q {
		e.seats, e.votes = make([]seat, e.ring.Q), make(wire.Ballot, e.ring.Q)
	}
	changed := e.encoded == nil
	var unfinished map[ring.Partition]bool
	if span == e.ring.Span() {
		e.draining, e.reviewAt = false, e.now+reviewEvery
	}
	for p, end := span.Partitions(e.ring.Q); p < end; p++ {
		s := &e.seats[p]
		s.fit = e.fit(p)
		c := e.contestOf(p)
		vote := c.choose(s.backed, s.fit)
		if vote != e.cfg.Self && s.runsIn != 0 {
			if unfinished == nil {
				unfinished = e.work.unfinished()
			}
			if s.drainBy = cmp.Or(s.drainBy, e.now+drainPatience*e.cfg.Timeout); unfinished[p] && e.now < s.drainBy {
				s.elected, e.draining = false, true
				s.route.set(c.whileDraining(), e.now)
				continue
			}
		}
		s.drainBy = 0
		if vote != e.cfg.Self {
			s.runsIn, s.backed = 0, vote
		} else if s.runsIn == 0 {
			s.runsIn = e.version + 1
		}
		changed, e.votes[p] = changed || vote != e.votes[p], vote
		s.elected = s.runsIn != 0 && c.elects(s.runsIn, s.elected)
		s.led = s.elected || s.led && s.runsIn != 0
		// Other owners defer to a candidate for as long as its ballot names it.
		if invariant.Enabled {
			invariant.Check(!s.elected || e.votes[p] == e.cfg.Self, "a coordinator votes for itself")
		}
		s.route.set(c.route(vote, s.elected, e.resigned), e.now)
	}
	if changed {
		e.version, e.encoded = e.version+1, e.votes.Encode()
	}
	e.sendBallots()
}

// contestOf collects what this node knows about the election of a partition.
func (e *Election) contestOf(p ring.Partition) contest {
	c := contest{
		self: e.cfg.Self, partition: p, q: e.ring.Q, owners: e.ring.OwnersOf(p), voters: e.voters, far: e.sites.far,
	}
	c.reconnecting = e.view.reconnecting(c.owners)
	for _, o := range c.owners {
		if c.voter(o) == nil && e.view.up[o] {
			c.suspended = true
			c.preferred, _ = e.view.preferred(p, c.owners)
		}
	}
	return c
}

// sendBallots sends the ballot to each peer that lacks it or waits for a confirmation, and repeats unconfirmed ones.
func (e *Election) sendBallots() {
	for i := range e.voters {
		v := &e.voters[i]
		repeat := v.seen < v.sentVersion && e.now >= v.sentAt+e.cfg.Timeout/4
		if !repeat && !v.owed && v.sentVersion == e.version {
			continue
		}
		it := e.out.send(v.id, wire.MsgBallot, e.version)
		it.Span, it.Digest, it.Blob = v.span, v.version, e.encoded
		if repeat {
			it.Flags = wire.FlagRepeated
		}
		v.sentVersion, v.sentAt, v.owed = e.version, e.now, false
	}
}

// onBallot processes a peer's ballot, which concerns only the partitions of its connection.
func (e *Election) onBallot(from ring.NodeID, it *wire.Message) {
	i, found := firstVoter(e.voters, from)
	if !found {
		return
	}
	v := &e.voters[i+e.Spans.Position(from, it.Span)]
	if it.ID > v.version {
		votes, ok := wire.DecodeBallot(it.Blob)
		if !ok {
			return
		}
		v.votes, v.version, v.owed = votes, it.ID, true
	}
	v.seen, v.owed = max(v.seen, it.Digest), v.owed || it.Has(wire.FlagRepeated)
	if e.ring != nil {
		e.reviewSpan(cmp.Or(v.span, e.ring.Span()))
	}
}

func firstVoter(voters []voter, id ring.NodeID) (i int, found bool) {
	return slices.BinarySearchFunc(voters, id, func(v voter, id ring.NodeID) int { return cmp.Compare(v.id, id) })
}

// voterFor returns a peer's voter for one of q partitions, or nil if the peer takes no part.
func voterFor(voters []voter, id ring.NodeID, p ring.Partition, q int) *voter {
	i, found := firstVoter(voters, id)
	if !found {
		return nil
	}
	if first := voters[i].span; first.Of() > 1 { // a peer's spans are equal and consecutive
		i += int(p)*first.Of()/q - int(first.Index)
	}
	if i < 0 || i >= len(voters) || voters[i].id != id || !voters[i].span.Has(p, q) {
		return nil
	}
	return &voters[i]
}

// connected records that a peer has connected or disconnected.
func (e *Election) connected(peer ring.NodeID, up bool) {
	e.voters = slices.DeleteFunc(e.voters, func(v voter) bool { return v.id == peer })
	if up && !e.cfg.NoElection && e.Levels.Supports(peer, ring.Level3) {
		first, _ := firstVoter(e.voters, peer)
		for i, span := range e.Spans.Of(peer) {
			e.voters = slices.Insert(e.voters, first+i, voter{id: peer, span: span})
		}
	}
	e.review()
}

func (e *Election) tick() {
	if e.draining || e.now >= e.reviewAt {
		e.review()
	}
}

// routeOf returns the current route of a partition.
func (e *Election) routeOf(p ring.Partition) route {
	if e.fit(p) != e.seats[p].fit {
		e.review()
	}
	r := e.seats[p].route
	if r.kind == routeWait && e.now >= r.since+electionPatience*e.cfg.Timeout {
		return route{}
	}
	return r
}

// drains reports whether this node accepts no new work for a partition, but finishes what it has accepted. That
// includes a coordinator that awaits its re-election: it has not withdrawn, so no successor can have been elected.
func (e *Election) drains(p ring.Partition) bool {
	s := &e.seats[p]
	return s.drainBy != 0 || s.led && s.route.kind == routeWait
}

// toPredecessor returns the route to the owner whose withdrawal this node awaits as a candidate. If there is none, it
// returns the current route.
func (e *Election) toPredecessor(p ring.Partition) route {
	c := e.contestOf(p)
	if i := slices.IndexFunc(c.owners, c.runs); i >= 0 && e.seats[p].runsIn != 0 && !e.drains(p) {
		return c.routeTo(path{node: c.owners[i]})
	}
	return e.seats[p].route
}

// Leads reports whether this node coordinates a partition.
func (e *Election) Leads(p ring.Partition) bool {
	if e.ring == nil {
		return false
	}
	if r := e.seats[p].route; r.kind != routeNone {
		return r.kind == routeHere || e.seats[p].drainBy != 0
	}
	preferred, _ := e.view.Preferred(p)
	return preferred == e.cfg.Self
}

// hasSuccessor reports whether this node passes the writes of a partition on to another.
func (e *Election) hasSuccessor(p ring.Partition) bool {
	return e.seats[p].route.kind != routeWait && !e.Leads(p)
}

// Nearest returns the coordinator of a partition or, if the link to it is broken, the owner through which it is
// reached. Either gets every write at once. ok is false if no owner is live.
func (e *Election) Nearest(p ring.Partition) (_ ring.NodeID, ok bool) {
	if r := e.seats[p].route; r.kind == routeHere || r.kind == routeThere {
		return r.to.hop(), true
	}
	return e.view.Preferred(p)
}

// Resign makes this node hand over its partitions, because it is about to stop.
func (e *Election) Resign(now int64) {
	e.view.at(now)
	e.resigned = true
	e.review()
}

// Resigned reports whether Resign has been called.
func (e *Election) Resigned() bool { return e.resigned }

// HandedOver reports whether a node that has resigned can stop: its work has ended, and every peer knows that it no
// longer coordinates.
func (e *Election) HandedOver() bool {
	unaware := slices.ContainsFunc(e.voters, func(v voter) bool { return v.seen < e.version })
	return !e.draining && !unaware
}
