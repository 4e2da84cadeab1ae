package ring

import (
	"errors"
	"fmt"
	"slices"
)

// An operator may prefer one staying member, which is then the first owner of its site in every list that has it,
// current or target. That changes only the order of the lists, never who is in them. The map records the member's name,
// so the preference passes to a replacement of the same name.

// preferredTag is the tag of the section that holds the preferred member's name. It exists only while there is one, and
// only from Level4 on.
const preferredTag = 0x0102

// The reasons why a member cannot be preferred.
var (
	ErrPreferLevel   = errors.New("ring: a preferred member needs feature level 4")
	ErrPreferLeaving = errors.New("ring: a node that is being removed cannot be preferred")
)

// Preferred returns the preferred member, or the zero Member and false if there is none.
func (m *Map) Preferred() (Member, bool) {
	at := slices.IndexFunc(m.Sections, isPreference)
	if at < 0 {
		return Member{}, false
	}
	for _, x := range m.Members {
		if x.Name == m.Sections[at].Body && x.State == Staying {
			return x, true
		}
	}
	return Member{}, false
}

// Prefers reports whether a member is the preferred one. m may be nil.
func (m *Map) Prefers(id NodeID) bool { return m != nil && id != 0 && m.preferredID() == id }

// preferredID returns the ID of the preferred member, or 0.
func (m *Map) preferredID() NodeID {
	x, _ := m.Preferred()
	return x.ID
}

// WithPreferred returns the next map, in which a member is preferred. The error wraps ErrPreferLevel, ErrUnknownID or
// ErrPreferLeaving.
func (m *Map) WithPreferred(id NodeID) (*Map, error) {
	x, known := m.Member(id)
	switch {
	case m.Level() < Level4:
		return nil, ErrPreferLevel
	case !known:
		return nil, fmt.Errorf("%w: %v", ErrUnknownID, id)
	case x.State != Staying:
		return nil, ErrPreferLeaving
	}
	next := m.successor()
	if m.preferredID() != id {
		next.setPreference(x.Name)
		next.chooseFirsts()
	}
	return next.tidy(), nil
}

// WithoutPreferred returns the next map, in which no member is preferred and the first owners are spread evenly.
func (m *Map) WithoutPreferred() *Map {
	next := m.successor()
	next.setPreference("")
	if m.preferredID() != 0 {
		next.chooseFirsts()
	}
	return next.tidy()
}

func isPreference(s Section) bool { return s.Tag == preferredTag }

// setPreference records the preferred member's name, or that there is none if the name is empty.
func (m *Map) setPreference(name string) { m.setSection(preferredTag, name) }

// chooseFirsts orders all lists anew. The first owners are even once the moves in progress have ended. They do not
// depend on the previous order, so a cluster whose members have not changed returns to the order of its first map.
func (m *Map) chooseFirsts() {
	owners, final := make([][]NodeID, m.Q), make([][]NodeID, m.Q)
	preferred := m.preferredID()
	for _, site := range m.bySite() {
		candidates := make([][]NodeID, m.Q)
		for p := range candidates {
			candidates[p] = m.mayLead(site.FinalOwnersOf(Partition(p)))
		}
		for i, first := range spreadFirsts(site.Members, candidates, nil, preferred) {
			p := Partition(i)
			final[p] = append(final[p], ordered(p, site.FinalOwnersOf(p), first)...)
			if site.Position(p, preferred) >= 0 { // it may be about to give up its position
				first = preferred
			}
			owners[p] = append(owners[p], ordered(p, site.Owners[p], first)...)
		}
	}
	for p := range owners {
		if m.Next[p] != nil {
			m.Next[p] = final[p]
		}
		m.reorder(Partition(p), owners[p])
	}
}

// mayLead returns the staying members of a list, or the whole list if it has none.
func (m *Map) mayLead(list []NodeID) []NodeID {
	staying := slices.DeleteFunc(slices.Clone(list), func(id NodeID) bool {
		x, _ := m.Member(id)
		return x.State != Staying
	})
	if len(staying) == 0 {
		return list
	}
	return staying
}

// toFront returns a list with id moved to the front, if the list has it. It does not modify the list.
func toFront(list []NodeID, id NodeID) []NodeID {
	at := slices.Index(list, id)
	if at <= 0 {
		return list
	}
	return slices.Concat([]NodeID{id}, list[:at], list[at+1:])
}

// validatePreference checks only the form. A program that preserves the section without knowing it may have removed
// the member or reordered the lists, and its map must still be accepted.
func (m *Map) validatePreference(s Section) error {
	if isPreference(s) && (s.Body == "" || !plainName(s.Body) || m.Level() < Level4) {
		return errors.New("ring: invalid preferred member")
	}
	return nil
}
