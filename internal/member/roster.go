package member

import (
	"fmt"
	"slices"

	"shoal/ring"
)

// Roster decides who may come into the cluster, and in whose place.
//
// A node whose folder was lost comes back under its name as another identity and asks to join. It takes the place of
// the old identity once that is gone: nobody is connected with it, and at its address nobody listens, or another
// identity answers. An address from which nothing comes back at all may be that of a node which is only cut off: then
// the newcomer waits.
type Roster struct {
	m        *Member
	missing  map[ring.NodeID]int64 // members without a connection, and since when
	replaced map[ring.NodeID]bool  // members that came in the place of others, as far as this boot has seen it
}

// JoinRequest is what a node without a map asks a member.
type JoinRequest struct {
	Member ring.Member `json:"Member"`
	N      int         `json:"N"` // 0: whatever the cluster has

	Staged bool `json:"Staged,omitempty"` // to be given nothing before the next plan
}

// Probe is what the driver has found at a member's address. The zero value says that it has not looked.
type Probe struct {
	Alive  bool // the member itself has answered
	Vacant bool // nobody listens there, or somebody else
	Addr   string
	Err    error // why neither is known
}

// Refusal is an error that asking again does not change.
type Refusal string

func (r Refusal) Error() string { return string(r) }

// Namesake finds the member whose place a newcomer would take.
func Namesake(m *ring.Map, newcomer ring.Member) (ring.Member, bool) {
	i := slices.IndexFunc(m.Members, func(x ring.Member) bool { return x.Name == newcomer.Name })
	if i < 0 {
		return ring.Member{}, false
	}
	return m.Members[i], true
}

// Successor is the map that a join asks for: with one more member, or with the newcomer in the place of its Namesake,
// whose address the driver has probed.
func (r *Roster) Successor(now int64, req JoinRequest, namesake Probe) (*ring.Map, error) {
	m := r.m.Map()
	if req.N != 0 && req.N != m.N {
		return nil, Refusal(fmt.Sprintf(
			"the cluster was created with N=%d, which cannot be changed; this node asks for N=%d", m.N, req.N))
	}
	if old, ok := Namesake(m, req.Member); ok {
		if err := r.Gone(old, namesake); err != nil {
			return nil, err
		}
		return m.WithReplacement(old.ID, req.Member)
	}
	if req.Staged {
		return m.Staged(req.Member)
	}
	return m.PlanJoin(req.Member, func(id ring.NodeID) bool { return r.Away(now, id) })
}

// Gone returns nil if a member may be taken for gone for good, else why not.
func (r *Roster) Gone(old ring.Member, found Probe) error {
	switch {
	case found.Alive:
		return Refusal(fmt.Sprintf("the name %q belongs to a member that is alive and has a different node ID: "+
			"start this node with its original data directory, or under another name", old.Name))
	case !found.Vacant:
		return fmt.Errorf("the member %q with this name does not answer at %s "+
			"(%v): it may be behind a network partition, and is replaced only once it has stopped",
			old.Name, found.Addr, found.Err)
	case r.m.Linked(old.ID):
		return fmt.Errorf("the member %q with this name disconnected only a moment ago", old.Name)
	}
	return nil
}

// Replaces reports whether a member came in the place of another, as far as this boot has seen it. A newcomer that is
// not told so only pulls, and is filled as soon as an owner finds it to be behind.
func (r *Roster) Replaces(id ring.NodeID) bool { return r.replaced[id] }

// Away reports whether a member is to be given nothing new, since it could not be reached for a while.
func (r *Roster) Away(now int64, id ring.NodeID) bool {
	since, missing := r.missing[id]
	return missing && now > since+r.m.cfg.AwayAfter
}

// install notes since when the members of a new map are missing, and which of them came when others went.
func (r *Roster) install(now int64, was, next *ring.Map) {
	went := was != nil && slices.ContainsFunc(was.Members, func(x ring.Member) bool { return !next.Knows(x.ID) })
	for _, x := range next.Members {
		if _, noted := r.missing[x.ID]; !noted && x.ID != r.m.cfg.Self && !r.m.Linked(x.ID) {
			r.missing[x.ID] = now
		}
		if went && !was.Knows(x.ID) {
			r.replaced[x.ID] = true
		}
	}
}

// Expulsion is what a node is told that was a member and is not listed by the map.
func Expulsion(m *ring.Map, was ring.Member) Refusal {
	if _, ok := Namesake(m, was); ok {
		return Refusal(fmt.Sprintf("this node is no longer a member: while it was down, another node took the "+
			"place of %q (ring map of epoch %d). Its data was not transferred, and the cluster can no longer use "+
			"its data directory", was.Name, m.Epoch))
	}
	return Refusal(fmt.Sprintf("this node is no longer a member of the ring map (epoch %d)", m.Epoch))
}
