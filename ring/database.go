package ring

// Databases is the number of databases, 0 to 15, as in Redis by default.
//
// A key of database 0 is in the slot of its own name. All keys of any other database share one slot, so that a command
// on several of them can be one operation. Their stored names start with the database's tag, which is a hash tag, so
// routing, storage and repair need not know about databases.
const Databases = 16

// databaseTags are chosen so that database n is in the n-th sixteenth of the slots, in a partition of its own, and so
// that nodes that bootstrap a cluster together coordinate about equally many. They are part of the stored format.
var databaseTags = [Databases]string{
	"", "{\xff\x01\x43}", "{\xff\x02\x06}", "{\xff\x13\x23}", "{\xff\x14\x01}", "{\xff\x15\x39}", "{\xff\x16\x7c}",
	"{\xff\x07\x51}",
	"{\xff\x08\x24}", "{\xff\x09\x0d}", "{\xff\x0a\x44}", "{\xff\x1b\x6d}", "{\xff\x1c\x47}", "{\xff\x1d\x6e}",
	"{\xff\x0e\x3e}", "{\xff\x0f\x0a}",
}

const databaseTag = 5 // length of every tag except that of database 0

// InDatabase returns the stored name of a key of a database.
func InDatabase(db int, key []byte) []byte {
	if db == 0 {
		return key
	}
	return AppendInDatabase(make([]byte, 0, databaseTag+len(key)), db, key)
}

// AppendInDatabase appends the stored name of a key of a database to b.
func AppendInDatabase(b []byte, db int, key []byte) []byte {
	return append(append(b, databaseTags[db]...), key...)
}

// DatabaseOf splits a stored name into the database and the key that clients use.
func DatabaseOf(stored []byte) (db int, key []byte) {
	if len(stored) < databaseTag || stored[0] != '{' || stored[1] != 0xff {
		return 0, stored
	}
	if db = int(stored[2] & (Databases - 1)); db == 0 || string(stored[:databaseTag]) != databaseTags[db] {
		return 0, stored
	}
	return db, stored[databaseTag:]
}

// SlotOfDatabase returns the slot that holds all keys of a database other than 0.
func SlotOfDatabase(db int) Slot { return SlotOf([]byte(databaseTags[db])) }

// DatabaseAt returns the database whose sixteenth of the slots contains slot. Keys of database 0 can be in any slot.
func DatabaseAt(slot Slot) int { return int(slot) / (Slots / Databases) }
