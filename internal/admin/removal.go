package admin

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"shoal/ring"
)

// SwitchedOff is the last argument by which an operator vouches that nodes whose addresses are silent have stopped.
const SwitchedOff = "SWITCHED-OFF"

const switchedOffForms = "--switched-off (in a Redis client: " + SwitchedOff + ")"

// cutSwitchedOff removes SwitchedOff from the end of the arguments if more than the required ones precede it, because
// it is a valid name too.
func cutSwitchedOff(args []string, required int) (_ []string, vouched bool) {
	if last := len(args) - 1; last >= required && strings.EqualFold(args[last], SwitchedOff) {
		return args[:last], true
	}
	return args, false
}

// forgetting declares a member lost.
func (o *Operator) forgetting(x ring.Member, options []string) (change, error) {
	options, vouched := cutSwitchedOff(options, 0)
	if len(options) > 0 {
		return change{}, errors.New("RING FORGET takes the name of one node, and optionally " + SwitchedOff)
	}
	if err := o.checkDead(x, vouched); err != nil {
		return change{}, err
	}
	return o.removal(x, ring.Lost), nil
}

// removal removes a member. The check runs on the map that is being changed, because another command may have come
// first.
func (o *Operator) removal(x ring.Member, to ring.MemberState) change {
	return change{
		func(m *ring.Map, away func(ring.NodeID) bool) (*ring.Map, error) {
			if err := o.checkShrink(m, x, to); err != nil {
				return nil, err
			}
			return m.PlanState(x.ID, away, to)
		},
		state(x.ID, to),
	}
}

// replacement hands the partitions of a member, alive or dead, to one that has none yet. If both have the same weight
// and zone, nothing else moves.
func (o *Operator) replacement(m *ring.Map, old ring.Member, by []string) (s change, err error) {
	by, vouched := cutSwitchedOff(by, 1)
	if len(by) != 1 {
		return s, errors.New("RING REPLACE needs the names of the old node and the new node")
	}
	x, err := named(m, by[0])
	dead := old.ID != o.Self.ID && (vouched || o.Peers.Reports(m)[old.ID] == nil)
	switch {
	case err != nil:
		return s, err
	case x.ID == old.ID:
		return s, fmt.Errorf("%s cannot replace itself", old.Name)
	case !m.Near(old.ID, x.ID):
		return s, fmt.Errorf("%s is in the site %s, and %s in %s: start the new node with --site %[2]s and an empty "+
			"data directory", old.Name, m.SiteName(old.ID), x.Name, m.SiteName(x.ID))
	case old.State == ring.Leaving && vouched: // an earlier call has assigned its partitions
		return o.forgetting(old, []string{SwitchedOff})
	case old.State == ring.Leaving && dead:
		return s, fmt.Errorf("%s is already leaving, but does not answer: if its machine is off for good, add %s",
			old.Name, switchedOffForms)
	case old.State != ring.Staying:
		return s, fmt.Errorf("%s is already being removed: RING COMMIT gives staged nodes their share", old.Name)
	case !m.Idle(x.ID):
		spread := "LEAVE"
		if dead {
			spread = "FORGET"
		}
		return s, fmt.Errorf("%s already owns partitions: start a new node with --staged, or run RING %s %s to spread "+
			"that node's share over the others", x.Name, spread, old.Name)
	case o.Membership.Away(x.ID):
		return s, fmt.Errorf("%s cannot be reached", x.Name)
	case dead && !vouched && o.Membership.Live(old.ID): // its connection has not timed out yet
		return s, errSilent(old)
	}
	to := ring.Leaving
	if dead || vouched {
		if err := o.checkDead(old, vouched); err != nil {
			return s, err
		}
		to = ring.Lost
	}
	return changingState(old.ID, to), nil
}

// changingState puts a member into a state, without any check of the operator's.
func changingState(id ring.NodeID, to ring.MemberState) change {
	return change{
		func(m *ring.Map, away func(ring.NodeID) bool) (*ring.Map, error) { return m.PlanState(id, away, to) },
		state(id, to),
	}
}

// checkShrink refuses to leave a site fewer nodes than replicas while R or W is 1: a removed owner behind a network
// partition would keep answering alone with its old map.
func (o *Operator) checkShrink(m *ring.Map, gone ring.Member, to ring.MemberState) error {
	site := siteOf(m, gone.ID)
	stay := len(slices.DeleteFunc(stayingIn(m, site.ID), func(x ring.Member) bool { return x.ID == gone.ID }))
	r, w := o.Quorums()
	switch {
	case stay == 0 && m.HasSites():
		return checkSiteKept(m, gone, to)
	case stay == 0:
		return fmt.Errorf("%s is the last node and holds all data: to shut the cluster down, stop it", gone.Name)
	case stay >= site.Replicas:
		return nil
	case m.HasSites():
		r, w = o.Configured().under(m, site.Replicas)
		if min(r, w) < 2 {
			return fmt.Errorf("with R=%d and W=%d the site %s cannot have fewer nodes than its %d replicas: start "+
				"another one first", r, w, site.Name, site.Replicas)
		}
	case min(r, w) < 2:
		return fmt.Errorf("with R=%d and W=%d the cluster cannot have fewer than N=%d nodes: start another one first",
			r, w, m.N)
	}
	return nil
}

// checkDead fails if a member answers, or if its address is silent and the operator has not vouched for it.
func (o *Operator) checkDead(x ring.Member, vouched bool) error {
	if x.ID == o.Self.ID {
		return fmt.Errorf("%s is this node, and alive: to remove it, run RING LEAVE %[1]s", x.Name)
	}
	alive := fmt.Errorf("%s is alive: to remove it, run RING LEAVE %[1]s", x.Name)
	if o.Membership.Live(x.ID) {
		return alive
	}
	switch err := o.Membership.Gone(x); {
	case isRefusal(err):
		return alive
	case err != nil && !vouched:
		return errSilent(x)
	}
	return nil
}

func errSilent(x ring.Member) error {
	return fmt.Errorf("%s may only be behind a network partition, because its peer address is silent: if you have "+
		"checked that its machine is off for good, add %s", x.Name, switchedOffForms)
}
