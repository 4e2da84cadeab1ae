package admin

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"shoal/internal/member"
	"shoal/ring"
)

// NoNode is the argument of RING PREFER that ends the preference. A member of that name must be given by its ID.
const NoNode = "NONE"

// parsePreference parses the arguments of RING PREFER.
func parsePreference(m *ring.Map, args []string) (change, error) {
	if len(args) != 1 {
		return change{}, errors.New("RING PREFER needs the name of a node, or " + NoNode)
	}
	if strings.EqualFold(args[0], NoNode) {
		return change{
			plan: func(m *ring.Map, _ func(ring.NodeID) bool) (*ring.Map, error) { return m.WithoutPreferred(), nil },
			done: func(m *ring.Map) bool { return preferredName(m) == "" },
		}, nil
	}
	x, err := named(m, args[0])
	if err != nil {
		return change{}, err
	}
	return change{
		plan: func(m *ring.Map, _ func(ring.NodeID) bool) (*ring.Map, error) { return prefer(m, x) },
		done: func(m *ring.Map) bool { return preferredName(m) == x.Name },
	}, nil
}

// prefer returns the map after m in which x is preferred, or says why there is none.
func prefer(m *ring.Map, x ring.Member) (*ring.Map, error) {
	next, err := m.WithPreferred(x.ID)
	switch {
	case errors.Is(err, ring.ErrPreferLevel):
		return nil, member.Refusal(fmt.Sprintf("a preferred node needs feature level %d, and the cluster is at level "+
			"%d: upgrade all nodes, and start them without --feature-level", ring.Level4, m.Level()))
	case errors.Is(err, ring.ErrPreferLeaving):
		return nil, member.Refusal(x.Name + " is being removed, so it cannot be preferred")
	}
	return next, err
}

// preferredName returns the name of the preferred member, or "".
func preferredName(m *ring.Map) string {
	x, _ := m.Preferred()
	return x.Name
}

// firstOwned counts the partitions whose first owner in a member's site is that member: now, and once all moves
// are done.
func firstOwned(m *ring.Map, id ring.NodeID) (now, final int) {
	isFirst := func(owners []ring.NodeID) bool { return slices.Index(m.InSite(m.SiteOf(id), owners), id) == 0 }
	for p := range ring.Partition(m.Q) {
		if isFirst(m.OwnersOf(p)) {
			now++
		}
		if isFirst(m.FinalOwnersOf(p)) {
			final++
		}
	}
	return now, final
}

// preferenceText is the line of RING STATUS about the preferred node, or "".
func (st *ringStatus) preferenceText() string {
	for _, x := range st.Nodes {
		if x.Name == st.Preferred {
			return fmt.Sprintf("preferred node: %s, the first owner of %d of %d partitions%s\n",
				x.Name, x.FirstOwned, st.Partitions, inSite(x.Site))
		}
	}
	return ""
}

// preferenceText is the line of RING PLAN about the preferred node, or "" if there is none before or after.
func (v *preview) preferenceText() string {
	if v.Preferred == "" && v.PreferredAfter == "" {
		return ""
	}
	var firsts []string
	for _, x := range v.Nodes {
		firsts = append(firsts, fmt.Sprintf("%s of %d", x.Name, x.FirstOwnedAfter))
	}
	return fmt.Sprintf("preferred node: %s, after: %s; first owners after: %s partitions\n",
		cmp.Or(v.Preferred, "none"), cmp.Or(v.PreferredAfter, "none"), strings.Join(firsts, ", "))
}

// OutOfReach returns a test for the members to which a leader cannot hand over: they do not answer, or the link to them
// is broken.
func (o *Operator) OutOfReach(m *ring.Map, leader ring.NodeID) func(ring.NodeID) bool {
	s := o.survey(m)
	return func(id ring.NodeID) bool {
		return !s.answers(id) || s.answers(leader) && slices.Contains(s.of[leader].BrokenLinks, id)
	}
}
