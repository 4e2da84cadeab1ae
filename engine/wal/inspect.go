package wal

import (
	"errors"

	"shoal/engine/files"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Inspect is Recover for a log that will not be opened: it shows each record of the log in dir, changes nothing, and
// leaves no file open.
func Inspect(
	fs *files.FS, dir string, m Mark, afterStop bool, show func(segment uint32, rec *Record) error,
) (*Recovery, error) {
	r, err := (&Log{fs: fs, dir: dir}).Recover(m, afterStop, show)
	if err != nil {
		return nil, err
	}
	r.close()
	return r, nil
}

// SealDurable fills in the first HeaderSize bytes of a record for a log that is fsynced as a whole before it is used.
func SealDurable(record []byte, segment uint32, seq uint64) { sealTick(record, segment, seq, seq-1) }

// HasRecordsAfter reports whether a directory has a segment beyond a number that begins with an intact record.
func HasRecordsAfter(disk vfs.FS, dir string, through uint32) (bool, error) {
	nums, err := List(disk, dir)
	if err != nil {
		return false, err
	}
	for _, num := range nums {
		if num <= through {
			continue
		}
		f, err := disk.Open(disk.PathJoin(dir, Name(num)))
		if err != nil {
			return false, err
		}
		b, err := ReadFile(f)
		if err := errors.Join(err, f.Close()); err != nil {
			return false, err
		}
		if _, ok := RecordAt(b, 0, num); ok {
			return true, nil
		}
	}
	return false, nil
}
