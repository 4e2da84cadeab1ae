package member

import (
	"fmt"
	"slices"

	"shoal/ring"
)

// Roster tracks which members are connected. It decides which nodes may join the cluster, and which member they
// replace.
//
// A node that lost its data directory returns with the same name but a new ID, and asks to join. It replaces the old
// member once that is known to be gone: it has no connection, and at its address either nothing listens or a different
// node answers. An address that does not respond at all may be behind a network partition, so the new node waits,
// until an operator declares the member lost.
type Roster struct {
	self      ring.NodeID
	awayAfter int64 // Config.AwayAfter

	connected map[ring.NodeID]bool
	met       map[ring.NodeID]bool  // members that have connected since startup
	missing   map[ring.NodeID]int64 // disconnected members, and since when
	replaced  map[ring.NodeID]bool  // members seen to replace another since startup
}

func newRoster(self ring.NodeID, awayAfter int64) Roster {
	return Roster{
		self: self, awayAfter: awayAfter,
		connected: map[ring.NodeID]bool{}, met: map[ring.NodeID]bool{},
		missing: map[ring.NodeID]int64{}, replaced: map[ring.NodeID]bool{},
	}
}

// up records that a peer connected.
func (r *Roster) up(peer ring.NodeID) {
	r.connected[peer], r.met[peer] = true, true
	delete(r.missing, peer)
}

// down records that a peer disconnected.
func (r *Roster) down(now int64, peer ring.NodeID) {
	delete(r.connected, peer)
	r.missing[peer] = now
}

// JoinRequest is what a node without a ring map sends to a member.
type JoinRequest struct {
	Member ring.Member `json:"Member"`
	N      int         `json:"N"` // 0: whatever the cluster has

	Staged bool `json:"Staged,omitempty"` // assign it no partitions until the next plan
}

// Probe is the result of probing a member's address. The zero value means that it was not probed.
type Probe struct {
	Alive  bool // the member itself answered
	Vacant bool // nothing listens there, or a different node does
	Addr   string
	Err    error // why neither is known
}

// Refusal is a permanent error: retrying does not help.
type Refusal string

func (r Refusal) Error() string { return string(r) }

// Namesake returns the member with the newcomer's name, which the newcomer would replace.
func Namesake(m *ring.Map, newcomer ring.Member) (ring.Member, bool) {
	i := slices.IndexFunc(m.Members, func(x ring.Member) bool { return x.Name == newcomer.Name })
	if i < 0 {
		return ring.Member{}, false
	}
	return m.Members[i], true
}

// Successor returns the map after m that a join request asks for. It adds a member, or replaces the newcomer's
// Namesake, whose address the driver has probed.
func (r *Roster) Successor(now int64, m *ring.Map, req JoinRequest, namesake Probe) (*ring.Map, error) {
	next, err := r.successor(now, m, req, namesake)
	return next, refuseSite(m, req.Member, err)
}

func (r *Roster) successor(now int64, m *ring.Map, req JoinRequest, namesake Probe) (*ring.Map, error) {
	if err := CheckN(m, req.N); err != nil {
		return nil, err
	}
	away := func(id ring.NodeID) bool { return r.Away(now, id) }
	if old, ok := Namesake(m, req.Member); ok {
		if err := r.CheckGone(old, namesake); err != nil {
			return nil, err
		}
		if old.State == ring.Lost {
			return m.PlanReplacement(old.ID, req.Member, away)
		}
		return m.WithReplacement(old.ID, req.Member)
	}
	if req.Staged {
		return m.Staged(req.Member)
	}
	return m.PlanJoin(req.Member, away)
}

// CheckN returns a Refusal if a node was started with another N than its cluster's. n is 0 if it was given none. The
// setting is for bootstrap, so it does not count once N has been changed.
func CheckN(m *ring.Map, n int) error {
	if n == 0 || n == m.N || m.Resized() {
		return nil
	}
	return Refusal(fmt.Sprintf(`the cluster has N=%d, but this node was started with N=%d: remove --n, and use `+
		`"shoal ring replicas" to change it`, m.N, n))
}

// CheckGone returns nil if a member can be considered permanently gone, and otherwise the reason why not.
func (r *Roster) CheckGone(old ring.Member, found Probe) error {
	switch {
	case found.Alive, old.ID == r.self: // a probe finds no other node at this node's own address
		return Refusal(fmt.Sprintf("the name %q belongs to a member that is alive and has a different node ID: "+
			"start this node with its original data directory, or under another name", old.Name))
	case !found.Vacant && old.State != ring.Lost:
		return fmt.Errorf("the member %q with this name does not answer at %s (%v), and may be behind a network "+
			`partition. If its machine is off for good, run "shoal ring forget %[1]s --switched-off" at a member`,
			old.Name, found.Addr, found.Err)
	case r.connected[old.ID]:
		return fmt.Errorf("the member %q with this name disconnected only a moment ago", old.Name)
	}
	return nil
}

// CheckMajority is the function CheckMajority for the members that are connected.
func (r *Roster) CheckMajority(m *ring.Map) error {
	return CheckMajority(m, func(id ring.NodeID) bool { return id == r.self || r.connected[id] })
}

// Replaces reports whether a member was seen, since startup, to replace another. A new node that is not told so starts
// with incremental sync, and takes a full sync as soon as an owner finds it to be behind.
func (r *Roster) Replaces(id ring.NodeID) bool { return r.replaced[id] }

// Met reports whether a member has connected since startup.
func (r *Roster) Met(id ring.NodeID) bool { return r.met[id] }

// Away reports whether a member has been unreachable for so long that others should get its new partitions.
func (r *Roster) Away(now int64, id ring.NodeID) bool {
	since, missing := r.missing[id]
	return missing && now > since+r.awayAfter
}

// anyRestarting reports whether a member of m is disconnected but may be back in a moment.
func (r *Roster) anyRestarting(now int64, m *ring.Map) bool {
	return slices.ContainsFunc(m.Members, func(x ring.Member) bool {
		return x.ID != r.self && x.State != ring.Lost && !r.connected[x.ID] && !r.Away(now, x.ID)
	})
}

// install records which members of a new map are disconnected, and which of them replaced others.
func (r *Roster) install(now int64, was, next *ring.Map) {
	anyRemoved := was != nil && slices.ContainsFunc(was.Members, func(x ring.Member) bool { return !next.Knows(x.ID) })
	for _, x := range next.Members {
		if _, noted := r.missing[x.ID]; !noted && x.ID != r.self && !r.connected[x.ID] {
			r.missing[x.ID] = now
		}
		if anyRemoved && !was.Knows(x.ID) {
			r.replaced[x.ID] = true
		}
	}
}

// RemovalError returns the error for a former member that the map no longer lists.
func RemovalError(m *ring.Map, was ring.Member) Refusal {
	if _, ok := Namesake(m, was); ok {
		return Refusal(fmt.Sprintf("this node is no longer a member: while it was down, another node took the "+
			"place of %q (ring map of epoch %d). Its data was not transferred, and the cluster can no longer use "+
			"its data directory", was.Name, m.Epoch))
	}
	return Refusal(fmt.Sprintf("this node is no longer a member of the ring map (epoch %d), because an operator has "+
		`removed it, as "shoal ring forget" and "shoal ring replace" do: to join again, start it with an empty data `+
		"directory", m.Epoch))
}
