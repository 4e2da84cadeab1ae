package wal

import "shoal/engine/files"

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
