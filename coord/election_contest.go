package coord

import (
	"slices"

	"shoal/internal/wire"
	"shoal/ring"
)

// contest is one node's knowledge of the election of one partition. Its methods are the rules of Election.
type contest struct {
	self      ring.NodeID
	partition ring.Partition
	q         int // the number of partitions
	owners    []ring.NodeID
	voters    []voter
	far       map[ring.NodeID]bool // the members of other sites, which hold elections of their own

	reconnecting bool        // this node has just started or resumed, so the missing owners are probably up
	suspended    bool        // a connected owner runs an earlier release, and follows View.preferred
	preferred    ring.NodeID // set if suspended
}

// voter returns a connected peer that takes part, or nil.
func (c *contest) voter(id ring.NodeID) *voter { return voterFor(c.voters, id, c.partition, c.q) }

// voteOf returns a peer's vote, or 0 if it abstains or is not connected.
func (c *contest) voteOf(id ring.NodeID) ring.NodeID {
	if v := c.voter(id); v != nil {
		return v.votes.For(c.partition)
	}
	return 0
}

// runs reports whether a node is a connected candidate.
func (c *contest) runs(id ring.NodeID) bool { return id != 0 && c.voteOf(id) == id }

// remote reports whether a vote is for a node that this one is not connected to.
func (c *contest) remote(vote ring.NodeID) bool {
	return vote != 0 && vote != c.self && c.voter(vote) == nil
}

// precedes reports whether a node is an owner that comes before this one.
func (c *contest) precedes(id ring.NodeID) bool {
	at := slices.Index(c.owners, id)
	return at >= 0 && at < slices.Index(c.owners, c.self)
}

// outranked reports whether an earlier owner runs, connected or not.
func (c *contest) outranked() bool {
	return slices.ContainsFunc(c.owners, func(o ring.NodeID) bool {
		vote := c.voteOf(o)
		return (vote == o || c.remote(vote)) && c.precedes(vote)
	})
}

// choose returns this node's vote, given its last one that was not for itself. A vote for another node is always for a
// connected one, so that votes cannot keep a dead candidate alive.
func (c *contest) choose(backed ring.NodeID, fit bool) ring.NodeID {
	switch {
	case !slices.Contains(c.owners, c.self):
		return 0
	case c.suspended:
		return c.preferred
	case fit && !c.outranked():
		return c.self
	case c.runs(backed):
		return backed
	}
	if i := slices.IndexFunc(c.owners, c.runs); i >= 0 {
		return c.owners[i]
	}
	return 0
}

// elects reports whether this node, a candidate since the given version of its ballot, may coordinate. An incumbent
// needs only a majority of the owners, so an owner that connects does not interrupt it. No node is elected while a
// former owner finishes its work.
func (c *contest) elects(runsIn uint64, incumbent bool) bool {
	if c.suspended || slices.ContainsFunc(c.voters, c.drainsAsFormerOwner) {
		return false
	}
	support, unanimous := 1, true
	for _, o := range c.owners {
		switch v := c.voter(o); {
		case v == nil:
		case v.seen >= runsIn && v.votes.For(c.partition) == c.self:
			support++
		case v.seen < runsIn || v.votes.For(c.partition) != 0:
			unanimous = false
		}
	}
	majority := 2*support > len(c.owners)
	return unanimous && (majority || !c.reconnecting) || incumbent && majority
}

func (c *contest) drainsAsFormerOwner(v voter) bool {
	return v.votes.For(c.partition) == v.id && !slices.Contains(c.owners, v.id) && !c.far[v.id]
}

// route returns where this node, with the given vote, sends the partition's writes.
func (c *contest) route(vote ring.NodeID, elected, resigned bool) route {
	switch {
	case c.suspended:
		return route{}
	case elected:
		return route{kind: routeHere, to: path{node: c.self}}
	case vote != 0 && vote != c.self:
		return c.routeTo(path{node: vote})
	}
	// A candidate that another owner supports is more likely to be elected than one that only runs.
	for _, o := range c.owners {
		switch other := c.voteOf(o); {
		case c.remote(other):
			return c.routeTo(path{node: other, via: o})
		case vote == 0 && other != o && c.runs(other):
			return c.routeTo(path{node: other})
		}
	}
	switch i := slices.IndexFunc(c.owners, c.runs); {
	case vote == 0 && i >= 0:
		return c.routeTo(path{node: c.owners[i]})
	case vote == c.self || resigned || slices.ContainsFunc(c.owners, c.votes):
		return route{kind: routeWait}
	}
	return route{}
}

// votes reports whether a peer votes for any node. If that node does not run, its candidacy has yet to arrive here, or
// its withdrawal there.
func (c *contest) votes(id ring.NodeID) bool { return c.voteOf(id) != 0 }

// routeTo waits for the successor of a candidate that is no longer an owner.
func (c *contest) routeTo(to path) route {
	if !slices.Contains(c.owners, to.node) {
		return route{kind: routeWait}
	}
	return route{kind: routeThere, to: to}
}

// whileDraining is the route of a candidate that is about to withdraw.
func (c *contest) whileDraining() route {
	if c.suspended {
		return route{}
	}
	return route{kind: routeWait}
}

// route says where a node sends the writes and lock requests of a partition.
type route struct {
	kind  routeKind
	to    path  // routeHere and routeThere: the coordinator
	since int64 // when kind last changed
}

type routeKind uint8

const (
	routeNone  routeKind = iota // the election has no result, and View.preferred decides
	routeHere                   // this node is elected
	routeThere                  // another node is, or is about to be
	routeWait                   // coordination is being handed over to or from this node
)

func (r *route) set(to route, now int64) {
	to.since = r.since
	if to.kind != r.kind {
		to.since = now
	}
	*r = to
}

// path is the way to a node.
type path struct {
	node ring.NodeID
	via  ring.NodeID // the peer in between, if the link to node is broken; otherwise 0
}

// hop is the node to send to.
func (p path) hop() ring.NodeID {
	if p.via != 0 {
		return p.via
	}
	return p.node
}

// needsCoordinator reports whether only the partition's coordinator may evaluate a request. Any owner can read a key,
// by asking a quorum. But only the coordinator has the locks, sees every use of a key, and can count keys by itself.
// It alone is sure to have a write that a mark of WATCH covers, unless read quorums overlap: see Machine.Exec.
func needsCoordinator(op *wire.Op) bool {
	return keepsOrder(op) || op.Lock != 0 || op.Watching || !op.Code.Keyed() || op.Code.ReadsUse()
}
