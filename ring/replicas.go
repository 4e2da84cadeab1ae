package ring

import (
	"errors"
	"slices"
)

// An operator may change N. That only changes the plan: the owner lists then grow and shrink one position at a time,
// as they do in a cluster with fewer than N members. So a list may be longer than N, but never longer than the highest
// N that the cluster has had.

// resizedTag is the tag of the section whose one byte is that highest N. It exists once N has been changed, and only
// from Level4 on.
const resizedTag = 0x0103

// ErrResizeLevel is returned on an attempt to change N while a member may not support that.
var ErrResizeLevel = errors.New("ring: changing N needs feature level 4")

func isResized(s Section) bool { return s.Tag == resizedTag }

// Resized reports whether N has been changed since bootstrap. m may be nil.
func (m *Map) Resized() bool { return m != nil && slices.ContainsFunc(m.Sections, isResized) }

// MostOwners returns the upper limit of the length of an owner list. It never decreases from one map to the next.
func (m *Map) MostOwners() int {
	if at := slices.IndexFunc(m.Sections, isResized); at >= 0 && len(m.Sections[at].Body) == 1 {
		return int(m.Sections[at].Body[0])
	}
	return m.N
}

// PlanReplicas returns the next map, with another N and the moves that it requires. The error is ErrResizeLevel, that
// of ValidateShape, or ErrSiteRequired: with several sites, use PlanSiteReplicas.
func (m *Map) PlanReplicas(n int, away func(NodeID) bool) (*Map, error) {
	if err := ValidateShape(n, m.Q); err != nil {
		return nil, err
	}
	if m.Level() < Level4 {
		return nil, ErrResizeLevel
	}
	if m.HasSites() {
		return nil, ErrSiteRequired
	}
	next := m.successor()
	next.setMostOwners(max(n, m.MostOwners()))
	next.N = n
	if m.sitesSection() != "" {
		sites := m.Sites()
		sites.List[0].Replicas = n
		next.setSites(sites)
	}
	return next.plan(away), nil
}

func (m *Map) setMostOwners(n int) { m.setSection(resizedTag, string([]byte{byte(n)})) }

func (m *Map) validateResized(s Section) error {
	if isResized(s) && (len(s.Body) != 1 || m.MostOwners() < m.N || m.MostOwners() > MaxN || m.Level() < Level4) {
		return errors.New("ring: invalid highest N")
	}
	return nil
}

// mayResizeTo reports whether N changes as PlanReplicas changes it, if at all.
func (m *Map) mayResizeTo(next *Map) bool {
	if !next.Resized() {
		return !m.Resized() && next.N == m.N
	}
	return next.MostOwners() >= m.MostOwners()
}
