package rdb

import (
	"fmt"
	"io"
)

const (
	windowSize = 256 << 10
	maxString  = 512 << 20 // Redis's own limit
)

// window is the part of a file that is in memory. Its bytes are never overwritten, so items may point into them.
type window struct {
	in    *io.SectionReader
	bytes []byte
	start int64 // the offset of bytes in the file

	sum    uint64 // the checksum of the file up to summed
	summed int64
}

// offset returns the position of the next byte in a file.
func (r *reader) offset() int64 { return r.file.start + int64(len(r.file.bytes)-len(r.b)) }

// remaining returns the number of bytes up to the end of the input.
func (r *reader) remaining() uint64 {
	if r.file == nil || r.bad {
		return uint64(len(r.b))
	}
	return uint64(r.file.in.Size() - r.offset())
}

// overrun fails because n bytes or elements cannot fit into the rest of the input.
func (r *reader) overrun(n uint64, things string) {
	if r.file == nil || r.bad {
		r.fail("")
		return
	}
	r.fail(fmt.Sprintf("the file is truncated or corrupt: it ends after %d more bytes, but %d %s should follow",
		r.remaining(), n, things))
}

// refill moves the window so that at least n unread bytes are in it, or fails.
func (r *reader) refill(n uint64) bool {
	switch {
	case n > r.remaining():
		r.overrun(n, "bytes")
	case n > maxString:
		r.fail(fmt.Sprintf("a string claims to have %d bytes, which is more than 512 MiB", n))
	default:
		from, next := r.offset(), make([]byte, min(max(n, windowSize), r.remaining()))
		kept := copy(next, r.b)
		if got, err := r.file.in.ReadAt(next[kept:], from+int64(kept)); kept+got < len(next) {
			r.fail(fmt.Sprint("the file cannot be read: ", err))
			break
		}
		r.checksum()
		r.file.bytes, r.file.start, r.b = next, from, next
	}
	return !r.bad
}

// checksum returns the checksum of all that has been read. Bytes that are read again count once.
func (r *reader) checksum() uint64 {
	w := r.file
	if to := r.offset(); to > w.summed && !r.bad {
		w.sum, w.summed = extendChecksum(w.sum, w.bytes[w.summed-w.start:to-w.start]), to
	}
	return w.sum
}

// rewind goes back to an earlier offset, and forgets any failure.
func (r *reader) rewind(to int64) {
	r.bad, r.err = false, nil
	if w := r.file; to >= w.start {
		r.b = w.bytes[to-w.start:]
	} else {
		w.bytes, w.start, r.b = nil, to, nil
	}
}
