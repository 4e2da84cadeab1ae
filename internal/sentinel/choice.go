package sentinel

import (
	"cmp"
	"slices"

	"shoal/ring"
)

// Outlook is what a node sees of its cluster at one moment.
type Outlook struct {
	// Unserved holds the databases for which the node could not complete a write.
	Unserved ring.DatabaseSet
	// Standalone says that the master is Leader, and that Candidates are the owners of database 0.
	Standalone bool
	Leader     ring.NodeID
	Candidates []Candidate // the members that the node reaches, including itself
}

// Candidate is a node that could be the master.
type Candidate struct {
	ID        ring.NodeID
	Boot      uint64 // its incarnation, which grows with the time of its start; 0: unknown
	Preferred bool   // by the ring map
	Unfit     bool   // it is stopping, leaving or giving up database 0, or its clock is skewed
}

// Master returns the node that clients should use, or 0 if this node is in no position to say. In a merging cluster
// that is the preferred node, or else the one that has run longest: a node that restarts does not take the role back.
func (o *Outlook) Master() ring.NodeID {
	switch {
	case o.Unserved.Has(0):
		return 0
	case o.Standalone:
		return o.Leader
	}
	return best(o.Candidates).ID
}

// Successor returns the node to which a manual failover should go. ok is false if none is fit.
func (o *Outlook) Successor() (_ Candidate, ok bool) {
	master := o.Master()
	next := best(slices.DeleteFunc(slices.Clone(o.Candidates), func(c Candidate) bool { return c.ID == master }))
	return next, master != 0 && next.ID != 0 && !next.Unfit
}

// best returns the zero Candidate for an empty list.
func best(candidates []Candidate) Candidate {
	if len(candidates) == 0 {
		return Candidate{}
	}
	return slices.MinFunc(candidates, func(a, b Candidate) int {
		return cmp.Or(
			falseFirst(a.Unfit, b.Unfit), falseFirst(!a.Preferred, !b.Preferred),
			falseFirst(a.Boot == 0, b.Boot == 0), cmp.Compare(a.Boot, b.Boot), cmp.Compare(a.ID, b.ID))
	})
}

func falseFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}
