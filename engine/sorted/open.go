package sorted

import (
	"fmt"
	"strings"

	"github.com/cockroachdb/pebble/v2"
)

// openPebble opens the database, and tells corrupt files from other causes of a failure.
func (x *Store) openPebble(o *pebble.Options) (*pebble.DB, error) {
	if err := checkManifest(x.fs, x.dir); err != nil {
		return nil, err
	}
	db, err := pebble.Open(x.dir, o)
	if err != nil && !o.ReadOnly && x.removeOptions() {
		db, err = pebble.Open(x.dir, o)
	}
	if err == nil {
		return db, nil
	}
	// Pebble takes a corrupt record for the end of its manifest, and reports the consequences as plain text.
	for _, symptom := range []string{"unknown to the objstorage provider", "size mismatch"} {
		if strings.Contains(err.Error(), symptom) {
			return nil, fmt.Errorf("%w: the tables do not match the manifest", pebble.ErrCorruption)
		}
	}
	return nil, err
}

// removeOptions removes the files in which Pebble notes its options, and reports whether there were any. They have no
// checksum, and Pebble only compares them with the options that it is given.
func (x *Store) removeOptions() (removed bool) {
	names, _ := x.fs.List(x.dir) // without them, the first error stands
	for _, name := range names {
		if strings.HasPrefix(name, "OPTIONS-") && x.fs.Remove(x.fs.PathJoin(x.dir, name)) == nil {
			removed = true
		}
	}
	return removed
}
