package ring

import (
	"encoding/binary"
	"errors"
)

// ImportID names one import, so that it writes to no database that has left it. An importer with the zero ID has no
// name, and may write to all databases under import. A database with the zero ID was begun before owners were recorded,
// and accepts all importers.
type ImportID uint64

const (
	unnamedOwner ImportID = 1 // has the databases that an importer without a name has begun
	// FirstImportID is the lowest ID of a name.
	FirstImportID ImportID = 2
)

// ownersTag is the tag of the section that holds the ImportID of each database, in 8 big-endian bytes. It exists only
// while one is not zero, and only from Level4 on. A release that does not know it leaves the ID of an ended import
// there, so an ID counts only for a database under import.
const ownersTag = 0x0105

const importIDBytes = 8

type importOwners [Databases]ImportID

func (m *Map) importOwners() (owners importOwners) {
	for _, s := range m.Sections {
		if s.Tag != ownersTag {
			continue
		}
		for db := range owners {
			owners[db] = ImportID(binary.BigEndian.Uint64([]byte(s.Body[db*importIDBytes:][:importIDBytes])))
		}
	}
	return owners
}

func (o importOwners) body() string {
	if o == (importOwners{}) {
		return ""
	}
	var body []byte
	for _, id := range o {
		body = binary.BigEndian.AppendUint64(body, uint64(id))
	}
	return string(body)
}

// ImportsOf returns the databases under import, without those that another import has begun. m may be nil.
func (m *Map) ImportsOf(id ImportID) DatabaseSet {
	imports := m.Imports()
	if imports == 0 || id == 0 {
		return imports
	}
	for db, owner := range m.importOwners() {
		if owner != 0 && owner != id {
			imports &^= OneDatabase(db)
		}
	}
	return imports
}

// WithImports returns the map after m, with exactly the given databases under import. From Level4 on, those that it
// adds belong to the import id.
func (m *Map) WithImports(id ImportID, imports DatabaseSet) *Map {
	return m.withImports(id, imports, imports&^m.Imports())
}

// WithImportsTakenOver returns the map after m, in which some databases are under the import id, whoever had them.
func (m *Map) WithImportsTakenOver(id ImportID, dbs DatabaseSet) *Map {
	return m.withImports(id, m.Imports()|dbs, dbs)
}

// HasTakenOver reports whether WithImportsTakenOver would change nothing.
func (m *Map) HasTakenOver(id ImportID, dbs DatabaseSet) bool {
	next := m.WithImportsTakenOver(id, dbs)
	return next.Imports() == m.Imports() && next.importOwners() == m.importOwners()
}

func (m *Map) withImports(id ImportID, imports, taken DatabaseSet) *Map {
	owners := m.importOwners()
	for db := range owners {
		switch {
		case !imports.Has(db):
			owners[db] = 0
		case taken.Has(db) && m.Level() >= Level4:
			owners[db] = max(id, unnamedOwner)
		}
	}
	next := m.successor().tidy()
	next.setSection(importsTag, imports.body())
	next.setSection(ownersTag, owners.body())
	return next
}

func (m *Map) validateImportOwners(s Section) error {
	if s.Tag == ownersTag &&
		(len(s.Body) != Databases*importIDBytes || m.importOwners().body() == "" || m.Level() < Level4) {
		return errors.New("ring: invalid owners of the databases under import")
	}
	return nil
}
