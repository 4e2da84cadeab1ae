package ring

import (
	"encoding/binary"
	"errors"
	"math/bits"
	"slices"
)

// Mode says how a database is replicated.
type Mode uint8

// The modes. Their values are part of the stored format. While a database changes from one mode to the other, its keys
// are being copied, and it refuses clients.
const (
	Merging Mode = iota // leaderless, the default
	BecomingStrong
	Strong // linearizable, by a Raft group
	BecomingMerging
)

// String returns the name that operators see.
func (m Mode) String() string {
	return [...]string{"merging", "becoming-strong", "strong", "becoming-merging"}[m]
}

// Switching reports whether the database is between two modes.
func (m Mode) Switching() bool { return m == BecomingStrong || m == BecomingMerging }

// DatabaseMode is what the ring map says about a database.
type DatabaseMode struct {
	Mode Mode
	// Generation identifies the database's Raft group. It is the random ID of the replica that started the group, or 0
	// until one has. Recovery from the loss of a majority starts a new generation.
	Generation uint64
	// Attempt is the random number of the one attempt at a switch that may copy and delete keys, or 0. In mode Strong
	// it remains until the merging copy of the keys has been deleted.
	Attempt uint32
}

// Modes holds the mode of every database.
type Modes [Databases]DatabaseMode

// modesTag is the tag of the section that lists the databases that are not merging: a big-endian DatabaseSet, and for
// each of them its DatabaseMode. It exists only while there are any, and only from Level3 on.
const (
	modesTag  = 0x0101
	modeBytes = 1 + 8 + 4
)

func (m *Map) modesSection() string {
	if m != nil {
		for i := range m.Sections {
			if m.Sections[i].Tag == modesTag {
				return m.Sections[i].Body
			}
		}
	}
	return ""
}

// RaftDatabases returns the databases that have a Raft group: those that are strong or switching. m may be nil.
func (m *Map) RaftDatabases() DatabaseSet { return setOfModes(m.modesSection()) }

func setOfModes(body string) DatabaseSet {
	if len(body) < 2 {
		return 0
	}
	return DatabaseSet(body[0])<<8 | DatabaseSet(body[1])
}

// Modes returns the modes of a map, which may be nil.
func (m *Map) Modes() Modes { return decodeModes(m.modesSection()) }

func decodeModes(body string) (modes Modes) {
	for i, db := range setOfModes(body).List() {
		b := []byte(body[2+i*modeBytes:][:modeBytes])
		modes[db] = DatabaseMode{Mode(b[0]), binary.BigEndian.Uint64(b[1:]), binary.BigEndian.Uint32(b[9:])}
	}
	return modes
}

// WithModes returns the map after m, with the given modes.
func (m *Map) WithModes(modes Modes) *Map { return m.successor().tidy().setModes(modes) }

// AllStrong returns a copy of a cluster's first map in which every database is strong.
func (m *Map) AllStrong() *Map {
	var modes Modes
	for db := range modes {
		modes[db].Mode = Strong
	}
	return m.AtLevel(Level3).setModes(modes)
}

// IsStandalone reports whether a cluster was bootstrapped with AllStrong. Only then is database 0 strong. m may be nil.
func (m *Map) IsStandalone() bool { return m.RaftDatabases().Has(0) }

func (m *Map) setModes(modes Modes) *Map {
	body, set := make([]byte, 2), DatabaseSet(0)
	for db, x := range modes {
		if x.Mode != Merging {
			body, set = binary.BigEndian.AppendUint64(append(body, byte(x.Mode)), x.Generation), set|OneDatabase(db)
			body = binary.BigEndian.AppendUint32(body, x.Attempt)
		}
	}
	m.Sections = slices.DeleteFunc(slices.Clone(m.Sections), func(s Section) bool { return s.Tag == modesTag })
	if set != 0 {
		binary.BigEndian.PutUint16(body, uint16(set))
		m.Sections = append(m.Sections, Section{Tag: modesTag, Body: string(body)})
		slices.SortFunc(m.Sections, func(a, b Section) int { return int(a.Tag) - int(b.Tag) })
	}
	return m
}

// Home returns the partition whose owners keep the replicas of a strong database.
func (m *Map) Home(db int) Partition { return m.PartitionOfSlot(SlotOfDatabase(db)) }

func (m *Map) validateModes(s Section) error {
	if s.Tag != modesTag {
		return nil
	}
	set := setOfModes(s.Body)
	if set == 0 || len(s.Body) != 2+modeBytes*bits.OnesCount16(uint16(set)) || m.Level() < Level3 {
		return errors.New("ring: invalid list of strong databases")
	}
	for db, x := range decodeModes(s.Body) {
		if set.Has(db) && (x.Mode == Merging || x.Mode > BecomingMerging) {
			return errors.New("ring: invalid mode of a database")
		}
	}
	return nil
}
