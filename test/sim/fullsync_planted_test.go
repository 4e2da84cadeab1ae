//go:build planted

package sim

import "testing"

// This history also proves the check, for which random search takes long.
func TestAReadOfASyncingReplicaIsFound(t *testing.T) {
	defer func() { Planted = NoBug }()
	Planted = SyncingReplicaReads
	if _, broken := readDuringFullSync(t); broken == nil {
		t.Fatal("not found")
	} else {
		t.Log(broken)
	}
}
