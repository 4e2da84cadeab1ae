package files

import "github.com/cockroachdb/pebble/v2/vfs"

// tableReader buffers the reads of a sorted table that one goroutine reads in order, as a compaction does. Pebble would
// make a system call for each block.
type tableReader struct {
	vfs.File
	buffer []byte
	from   int64 // offset of the buffer in the file
}

// ReadAt implements vfs.File.
func (f *tableReader) ReadAt(b []byte, offset int64) (int, error) {
	if !f.holds(offset, len(b)) && len(b) < tableBuffer/2 {
		f.fill(offset)
	}
	if !f.holds(offset, len(b)) {
		return f.File.ReadAt(b, offset)
	}
	return copy(b, f.buffer[offset-f.from:]), nil
}

func (f *tableReader) holds(offset int64, n int) bool {
	return offset >= f.from && offset+int64(n) <= f.from+int64(len(f.buffer))
}

// fill buffers what it can read. An error may belong to a later block, so the read of that block reports it.
func (f *tableReader) fill(offset int64) {
	if f.buffer == nil {
		f.buffer = make([]byte, tableBuffer)
	}
	n, _ := f.File.ReadAt(f.buffer[:tableBuffer], offset)
	f.buffer, f.from = f.buffer[:n], offset
}
