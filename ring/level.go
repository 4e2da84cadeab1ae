package ring

import (
	"errors"
	"slices"
)

// Level is a feature level: the stored forms and peer messages that a release supports. Each level includes the lower
// ones, and is also the format number of the data directories that may hold its forms.
//
// A ring map has the level that all its members support. It is raised by agreement on a map and never lowered, so it
// does not depend on which members are reachable.
type Level uint8

const (
	// Level2 is the level of the releases that announce none, and of the maps that they create.
	Level2 Level = 2 + iota
	// Level3 adds the row forms with which TTL changes merge, patches of large strings, and the messages that cross a
	// broken link.
	Level3
	// Level4 adds holes in the sorted store and the messages that repair them, types.KeepNewest, the marks of
	// types.CheckedMark and types.EvictMark, the surveys and reports of uses for eviction, the evictions that
	// types.ClearEviction replaces, types.EndCollection, the placeholders of causal.Row.Shed, the preferred member,
	// changes of N, sites, the requests to tolerate a silent Raft leader, and horizons (causal.Vector.Horizon).
	Level4

	LatestLevel = Level4 // the highest that this release supports
)

// levelTag is the tag of the section whose one byte is the map's level. A map at Level2 has no such section.
const levelTag = 0

// Level returns the feature level that all members of a map support.
func (m *Map) Level() Level {
	if len(m.Sections) > 0 && m.Sections[0].Tag == levelTag {
		return Level(m.Sections[0].Body[0])
	}
	return Level2
}

// AtLevel returns a copy of a cluster's first map with at least the given level.
func (m *Map) AtLevel(l Level) *Map {
	at := *m
	if l > m.Level() {
		others := slices.DeleteFunc(slices.Clone(m.Sections), func(s Section) bool { return s.Tag == levelTag })
		at.Sections = slices.Insert(others, 0, Section{Tag: levelTag, Body: string([]byte{byte(l)})})
	}
	return &at
}

// Raised returns the map after m, with at least the given level.
func (m *Map) Raised(l Level) *Map { return m.successor().tidy().AtLevel(l) }

func validateLevel(s Section) error {
	if s.Tag == levelTag && (len(s.Body) != 1 || Level(s.Body[0]) <= Level2) {
		return errors.New("ring: invalid feature level")
	}
	return nil
}
