package files

import (
	"bufio"
	"errors"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// tableBuffer is the size of the reads and writes of a table. Those of Pebble are 4 KiB, and cost more in system calls
// than all the rest of a compaction.
const tableBuffer = 256 << 10

// tableWriter buffers the writes to a new sorted table, which is written in order and not read before it is closed. A
// failed write may be reported by any later call, and is not taken for a failed fsync.
type tableWriter struct {
	vfs.File
	buffer *bufio.Writer
}

func newTableWriter(f vfs.File) *tableWriter {
	return &tableWriter{File: f, buffer: bufio.NewWriterSize(f, tableBuffer)}
}

// Write implements vfs.File.
func (f *tableWriter) Write(b []byte) (int, error) { return f.buffer.Write(b) }

// Sync implements vfs.File.
func (f *tableWriter) Sync() error {
	if err := f.buffer.Flush(); err != nil {
		return err
	}
	return f.File.Sync()
}

// SyncData implements vfs.File.
func (f *tableWriter) SyncData() error {
	if err := f.buffer.Flush(); err != nil {
		return err
	}
	return f.File.SyncData()
}

// SyncTo implements vfs.File.
func (f *tableWriter) SyncTo(n int64) (full bool, _ error) {
	if err := f.buffer.Flush(); err != nil {
		return false, err
	}
	return f.File.SyncTo(n)
}

// Close implements vfs.File.
func (f *tableWriter) Close() error { return errors.Join(f.buffer.Flush(), f.File.Close()) }
