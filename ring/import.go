package ring

import (
	"encoding/binary"
	"errors"
)

// DatabaseSet is a set of databases: bit n stands for database n.
type DatabaseSet uint16

// AllDatabases has every database.
const AllDatabases DatabaseSet = 1<<Databases - 1

// OneDatabase returns the set of one database.
func OneDatabase(db int) DatabaseSet { return 1 << db }

// Has reports whether the set has a database.
func (s DatabaseSet) Has(db int) bool { return s>>db&1 != 0 }

// HasKey reports whether the set has the database of a stored key.
func (s DatabaseSet) HasKey(stored []byte) bool { return s != 0 && s.hasKey(stored) }

func (s DatabaseSet) hasKey(stored []byte) bool {
	db, _ := DatabaseOf(stored)
	return s.Has(db)
}

// List returns the databases in ascending order.
func (s DatabaseSet) List() (list []int) {
	for db := range Databases {
		if s.Has(db) {
			list = append(list, db)
		}
	}
	return list
}

// DatabasesIn returns the databases that may have keys in a partition.
func (m *Map) DatabasesIn(p Partition) DatabaseSet {
	s := OneDatabase(0)
	for db := 1; db < Databases; db++ {
		if m.PartitionOfSlot(SlotOfDatabase(db)) == p {
			s |= OneDatabase(db)
		}
	}
	return s
}

// importsTag is the tag of the section that holds the databases under import, as a big-endian DatabaseSet. It exists
// only while there are any, and only from Level3 on.
const importsTag = 0x0100

// Imports returns the databases under import. In those nothing expires for the importer, and no other client writes. m
// may be nil.
func (m *Map) Imports() DatabaseSet {
	if m == nil {
		return 0
	}
	for _, s := range m.Sections {
		if s.Tag == importsTag {
			return DatabaseSet(s.Body[0])<<8 | DatabaseSet(s.Body[1])
		}
	}
	return 0
}

func (s DatabaseSet) body() string {
	if s == 0 {
		return ""
	}
	return string(binary.BigEndian.AppendUint16(nil, uint16(s)))
}

func (m *Map) validateImports(s Section) error {
	if s.Tag == importsTag && (len(s.Body) != 2 || s.Body == "\x00\x00" || m.Level() < Level3) {
		return errors.New("ring: invalid set of databases under import")
	}
	return nil
}
