package ring

import (
	"slices"
	"strings"
	"testing"
)

func TestImportsAreStoredInTheMap(t *testing.T) {
	first := NewMap(ClusterID{1}, [32]byte{}, 1, 16, Member{ID: 1, Name: "n1", Client: "a:1", Peer: "a:2", Weight: 1})
	if err := first.checkNext(first.WithImports(0, OneDatabase(0))); err == nil {
		t.Error("a map of level 2 may have imports")
	}
	first = first.AtLevel(Level3)
	encoded := first.WithImports(0, OneDatabase(0)|OneDatabase(9)).Append(nil)
	if section := "\x01\x00\x00\x00\x00\x02\x02\x01"; !strings.HasSuffix(string(encoded), section) {
		t.Errorf("the stored form has changed: %q", encoded)
	}
	m, err := first.decodeNext(encoded)
	if err != nil || !slices.Equal(m.Imports().List(), []int{0, 9}) {
		t.Fatalf("decoded %v, %v", m.Imports().List(), err)
	}
	if s := m.Imports(); !s.HasKey(InDatabase(9, []byte("k"))) || s.HasKey(InDatabase(8, []byte("k"))) {
		t.Error("keys are in the wrong database")
	}
	if ended := m.WithImports(0, 0); !slices.Equal(ended.Sections, first.Sections) {
		t.Errorf("after the import the sections are %v", ended.Sections)
	}
	encoded[len(encoded)-1], encoded[len(encoded)-2] = 0, 0
	if _, err := DecodeMap(encoded); err == nil {
		t.Error("an empty set is not canonical, but was decoded")
	}
}

func TestADatabaseBelongsToTheImportThatAddedIt(t *testing.T) {
	first := NewMap(ClusterID{1}, [32]byte{}, 1, 16, Member{ID: 1, Name: "n1", Client: "a:1", Peer: "a:2", Weight: 1})
	if m := first.AtLevel(Level3).WithImports(7, 0b1); m.AtLevel(Level4).ImportsOf(8) != 0b1 {
		t.Error("a map of level 3 has recorded an owner")
	}
	first = first.AtLevel(Level4)
	encoded := first.WithImports(0x0102, 0b10).Append(nil)
	section := "\x01\x05\x00\x00\x00\x80" + strings.Repeat("\x00", 14) + "\x01\x02" + strings.Repeat("\x00", 112)
	if !strings.HasSuffix(string(encoded), section) {
		t.Errorf("the stored form has changed: %q", encoded)
	}
	m, err := first.decodeNext(encoded)
	if err != nil {
		t.Fatal(err)
	}
	m = m.WithImports(8, 0b110).WithImports(0, 0b111)
	for id, want := range map[ImportID]DatabaseSet{0: 0b111, 0x0102: 0b010, 8: 0b100, 9: 0} {
		if got := m.ImportsOf(id); got != want {
			t.Errorf("import %d has the databases %v, want %v", id, got.List(), want.List())
		}
	}
	if taken := m.WithImportsTakenOver(9, 0b1100); taken.ImportsOf(9) != 0b1100 || taken.ImportsOf(8) != 0 ||
		taken.ImportsOf(0x0102) != 0b010 {
		t.Errorf("after a takeover the owners are %v", taken.importOwners())
	}
	if ended := m.WithImports(0, 0); !slices.Equal(ended.Sections, first.Sections) {
		t.Errorf("after the imports the sections are %v", ended.Sections)
	}
	m.setSection(importsTag, "") // as a release does that keeps the owners without knowing them
	if m.ImportsOf(8) != 0 || m.WithImports(9, 0b100).ImportsOf(9) != 0b100 {
		t.Error("the owner of an ended import still counts")
	}
	clear(encoded[len(encoded)-128:])
	if _, err := DecodeMap(encoded); err == nil {
		t.Error("a section without owners is not canonical, but was decoded")
	}
}
