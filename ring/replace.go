package ring

import (
	"errors"
	"fmt"
	"slices"
)

// ErrUnknownID is returned for a member that is not in the map.
var ErrUnknownID = errors.New("ring: no member with this node id is in the map")

// WithReplacement returns the next map, in which add takes every replica position of the permanently lost member old,
// and old is removed. add may reuse old's name and addresses. No partition moves between the other members. If old
// is preferred, so is add if it has the same name; otherwise the preference ends. add is in the site of old. The
// error wraps ErrUnknownID, ErrKnownID, ErrKnownName, ErrBadMember or ErrSiteChanged.
func (m *Map) WithReplacement(old NodeID, add Member) (*Map, error) {
	if err := add.weighted().Validate(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBadMember, err)
	}
	at, ok := m.search(old)
	if !ok {
		return nil, fmt.Errorf("%w: %v", ErrUnknownID, old)
	}
	if _, known := m.Member(add.ID); known {
		return nil, fmt.Errorf("%w: %v", ErrKnownID, add.ID)
	}
	if site := m.SiteName(old); add.Site != "" && add.Site != site {
		return nil, fmt.Errorf("%w: %q", ErrSiteChanged, site)
	}
	add = add.normal()
	if m.sitesSection() != "" {
		add.More = siteField(m.SiteOf(old))
	}
	next := m.successor()
	next.Members = slices.Delete(next.Members, at, at+1)
	for _, have := range next.Members {
		if have.Name == add.Name {
			return nil, fmt.Errorf("%w: %q", ErrKnownName, add.Name)
		}
	}
	i, _ := next.search(add.ID)
	next.Members = slices.Insert(next.Members, i, add)
	replaced(next.Owners, old, add.ID)
	replaced(next.Next, old, add.ID)
	for p, list := range next.Prior { // old's disk is lost, so add has no predecessor to sync from
		if k := m.Position(Partition(p), old); k >= 0 && list != nil {
			next.Prior[p] = slices.Clone(list)
			next.Prior[p][k] = 0
		}
	}
	next.forget(old)
	if m.preferredID() == old && next.preferredID() == 0 {
		next.setPreference("")
		next.chooseFirsts()
	}
	return next.tidy(), nil
}

// PlanReplacement is WithReplacement for a member that was declared lost. The plan had taken its partitions away, so it
// is made again.
func (m *Map) PlanReplacement(old NodeID, add Member, away func(NodeID) bool) (*Map, error) {
	next, err := m.WithReplacement(old, add)
	if err != nil {
		return nil, err
	}
	planned := next.Planned(away)
	planned.Epoch = next.Epoch
	return planned, nil
}

// replaced substitutes by for old in all lists. It copies the lists that it changes, because maps share them.
func replaced(lists [][]NodeID, old, by NodeID) {
	for p, list := range lists {
		if k := slices.Index(list, old); k >= 0 {
			lists[p] = slices.Clone(list)
			lists[p][k] = by
		}
	}
}
