//go:build planted

package sim

import "testing"

// The history proves the check also where random search takes long.
func TestAReadOfASyncingReplicaIsFound(t *testing.T) {
	defer func() { Planted = NoBug }()
	Planted = SyncingReplicaReads
	if _, broken := readWhileFilling(t); broken == nil {
		t.Fatal("not found")
	} else {
		t.Log(broken)
	}
}
