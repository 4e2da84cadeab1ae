package resp

import "testing"

// Ring maps store the ID, so another hash would lock an importer out of its databases after an upgrade.
func TestTheIDOfAnImportIsStable(t *testing.T) {
	if id := importIDOf([]byte("abcdefghij")); id != 0x72399361da6a7754 {
		t.Errorf("the ID is %#x", id)
	}
}
