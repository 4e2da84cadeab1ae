package ring

import (
	"slices"
	"strings"
	"testing"
)

func TestImportsAreStoredInTheMap(t *testing.T) {
	first := NewMap(ClusterID{1}, [32]byte{}, 1, 16, Member{ID: 1, Name: "n1", Client: "a:1", Peer: "a:2", Weight: 1})
	if err := first.checkNext(first.WithImports(OneDatabase(0))); err == nil {
		t.Error("a map of level 2 may have imports")
	}
	first = first.AtLevel(Level3)
	encoded := first.WithImports(OneDatabase(0) | OneDatabase(9)).Append(nil)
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
	if ended := m.WithImports(0); !slices.Equal(ended.Sections, first.Sections) {
		t.Errorf("after the import the sections are %v", ended.Sections)
	}
	encoded[len(encoded)-1], encoded[len(encoded)-2] = 0, 0
	if _, err := DecodeMap(encoded); err == nil {
		t.Error("an empty set is not canonical, but was decoded")
	}
}
