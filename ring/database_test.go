package ring

import "testing"

func TestAllKeysOfADatabaseAreInOneSlotOfItsOwnSixteenth(t *testing.T) {
	for db := 1; db < Databases; db++ {
		slot := SlotOfDatabase(db)
		if int(slot)/(Slots/Databases) != db {
			t.Errorf("database %d is in slot %d", db, slot)
		}
		for _, key := range []string{"", "k", "{tag}k", "}", "{\xff\x01\x43}k"} {
			stored := InDatabase(db, []byte(key))
			if got := SlotOf(stored); got != slot {
				t.Errorf("%q of database %d is in slot %d, want %d", key, db, got, slot)
			}
			if gotDB, got := DatabaseOf(stored); gotDB != db || string(got) != key {
				t.Errorf("%q of database %d is taken for %q of database %d", key, db, got, gotDB)
			}
		}
	}
}

// A key that merely resembles a database tag belongs to database 0, under its own name.
func TestKeysOfDatabase0KeepTheirNames(t *testing.T) {
	for _, key := range []string{
		"", "{", "{\xff", "{\xff\x01\x43", "{\xff\x01\x44}", "{\xff\x20\x43}k", "{\xff}", "{a}b", "\xff\x01\x43}k",
	} {
		if db, got := DatabaseOf(InDatabase(0, []byte(key))); db != 0 || string(got) != key {
			t.Errorf("%q is taken for %q of database %d", key, got, db)
		}
	}
}

// In a cluster bootstrapped by three nodes, each has five databases, and the most used ones are on different nodes.
func TestDatabasesAreSpreadOverTheInitialMembers(t *testing.T) {
	var members []Member
	for id := range NodeID(3) {
		members = append(members, Member{ID: id + 1, Weight: 1})
	}
	firsts, of := assign(members, 256, 3, nil, 0), map[NodeID]int{}
	for db := 1; db < Databases; db++ {
		first := firsts[int(SlotOfDatabase(db))*256/Slots][0]
		of[first]++
		if db == 3 && len(of) != 3 {
			t.Errorf("databases 1 to 3 are coordinated by %v", of)
		}
	}
	for id, n := range of {
		if n != 5 {
			t.Errorf("node %d coordinates %d databases", id, n)
		}
	}
}
