package ring

// Databases is how many databases there are: 0 to 15, as Redis has by default.
//
// A key of database 0 lives in the slot of its own name. All keys of another database live in one slot, so that
// whatever is done to several of them can be one operation. They are stored under names that begin with the database's
// tag, which is a hash tag: who routes, keeps or repairs keys need not know of databases.
const Databases = 16

// databaseTags are chosen so that database n lies in the n-th sixteenth of all slots, in a partition of its own, and
// nodes that found a cluster together coordinate about as many of them each. Part of the stored format.
var databaseTags = [Databases]string{
	"", "{\xff\x01\x43}", "{\xff\x02\x06}", "{\xff\x13\x23}", "{\xff\x14\x01}", "{\xff\x15\x39}", "{\xff\x16\x7c}",
	"{\xff\x07\x51}",
	"{\xff\x08\x24}", "{\xff\x09\x0d}", "{\xff\x0a\x44}", "{\xff\x1b\x6d}", "{\xff\x1c\x47}", "{\xff\x1d\x6e}",
	"{\xff\x0e\x3e}", "{\xff\x0f\x0a}",
}

const databaseTag = 5 // bytes of each but the first

// InDatabase is the name under which a key of a database is stored.
func InDatabase(db int, key []byte) []byte {
	if db == 0 {
		return key
	}
	return AppendInDatabase(make([]byte, 0, databaseTag+len(key)), db, key)
}

// AppendInDatabase appends that name to b.
func AppendInDatabase(b []byte, db int, key []byte) []byte {
	return append(append(b, databaseTags[db]...), key...)
}

// DatabaseOf returns the database in which a stored key is, and the key as its clients name it.
func DatabaseOf(stored []byte) (db int, key []byte) {
	if len(stored) < databaseTag || stored[0] != '{' || stored[1] != 0xff {
		return 0, stored
	}
	if db = int(stored[2] & (Databases - 1)); db == 0 || string(stored[:databaseTag]) != databaseTags[db] {
		return 0, stored
	}
	return db, stored[databaseTag:]
}

// SlotOfDatabase is the slot of all keys of a database other than 0.
func SlotOfDatabase(db int) Slot { return SlotOf([]byte(databaseTags[db])) }

// DatabaseAt is the database other than 0 whose keys may be in a slot, or would be in one near it. Keys of database 0
// are there, too.
func DatabaseAt(slot Slot) int { return int(slot) / (Slots / Databases) }
