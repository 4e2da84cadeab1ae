package wal

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"strconv"
	"strings"

	"shoal/engine/files"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// A segment is a file that starts with log records, followed by leftovers from any earlier use of the file. A record is
// one tick, or a piece of a large one:
//
//	crc32c (4 bytes) over the segment's number and all that follows
//	length of the body (4)
//	sequence (8): that of the record before it plus one, across segments, for ever
//	durable (8): a sequence up to which everything was on the disk when this was written
//	body: entries
//
// All fields are little endian. Leftovers fail the checksum, because the segment number differs. A record that fails it
// is corrupt if a later record says that it was durable; otherwise it is where a crash ended the log.
const (
	HeaderSize     = 24
	longestSegment = 1 << 31 // offsets are 32 bits
)

// Name is the name of a segment's file.
func Name(num uint32) string { return fmt.Sprintf("%010d%s", num, files.SegmentSuffix) }

// ParseName is the number in the name of a segment's file.
func ParseName(name string) (num uint32, ok bool) {
	digits, ok := strings.CutSuffix(name, files.SegmentSuffix)
	n, err := strconv.ParseUint(digits, 10, 32)
	return uint32(n), ok && err == nil && name == Name(uint32(n))
}

// sealTick fills in the header of a record whose body follows it.
func sealTick(b []byte, num uint32, seq, durable uint64) {
	binary.LittleEndian.PutUint32(b[4:], uint32(len(b)-HeaderSize))
	binary.LittleEndian.PutUint64(b[8:], seq)
	binary.LittleEndian.PutUint64(b[16:], durable)
	binary.LittleEndian.PutUint32(b, tickSum(b, num))
}

var segmentSums = crc32.MakeTable(crc32.Castagnoli)

func tickSum(b []byte, num uint32) uint32 {
	var n [4]byte
	binary.LittleEndian.PutUint32(n[:], num)
	return crc32.Update(crc32.Checksum(n[:], segmentSums), segmentSums, b[4:])
}

// Record is a record as read.
type Record struct {
	at           int // offset in its segment
	Seq, durable uint64
	Body         []byte
}

// RecordAt reads the record at an offset of a segment's bytes. ok is false when no whole record is there.
func RecordAt(b []byte, at int, num uint32) (r Record, ok bool) {
	if len(b)-at <= HeaderSize {
		return r, false
	}
	n := binary.LittleEndian.Uint32(b[at+4:])
	if n == 0 || uint64(n) > uint64(len(b)-at-HeaderSize) {
		return r, false
	}
	end := at + HeaderSize + int(n)
	if tickSum(b[at:end], num) != binary.LittleEndian.Uint32(b[at:]) {
		return r, false
	}
	return Record{
		at, binary.LittleEndian.Uint64(b[at+8:]), binary.LittleEndian.Uint64(b[at+16:]), b[at+HeaderSize : end],
	}, true
}

// Offset returns the position in the segment of rest, a suffix of the body.
func (r *Record) Offset(rest []byte) int { return r.End() - len(rest) }

// End returns the offset after the record.
func (r *Record) End() int { return r.at + HeaderSize + len(r.Body) }

// durableBehind searches past the end of the log for records that were written after sequence seq was durable. They
// prove that the missing records once existed. After a clean stop any record proves it, because all were fsynced.
func durableBehind(b []byte, from int, num uint32, seq uint64, afterStop bool) bool {
	for at := from; len(b)-at > HeaderSize; at++ {
		if !mayProve(b, at, seq, afterStop) {
			continue
		}
		if _, ok := RecordAt(b, at, num); ok {
			return true
		}
	}
	return false
}

// endBehind returns the offset after the last intact record past the end of the log, or 0 if there is none. seq is the
// sequence that would continue the log.
func endBehind(b []byte, from int, num uint32, seq uint64) (end int) {
	for at := from; len(b)-at > HeaderSize; at = max(at+1, end) {
		if !mayProve(b, at, seq, true) {
			continue
		}
		if rec, ok := RecordAt(b, at, num); ok {
			end = rec.End()
		}
	}
	return end
}

// mayProve reports whether an offset has what could be the header of such a record. It must reject nearly all
// leftovers, because each offset that it accepts costs a checksum of up to a whole segment.
func mayProve(b []byte, at int, seq uint64, afterStop bool) bool {
	// No log holds 2^32 records, and a record is not durable before it is written.
	own, durable := binary.LittleEndian.Uint64(b[at+8:]), binary.LittleEndian.Uint64(b[at+16:])
	if own-seq > 1<<32 || durable >= own || durable < seq && !afterStop {
		return false
	}
	// The header of a leftover, read a few bytes early, has a multiple of its sequence and of its length.
	for early := 1; early <= 4; early++ {
		if isLeftover(b, at+early, seq) {
			return false
		}
	}
	return true
}

// isLeftover reports whether an offset has the header of a record before sequence seq, followed by its successor.
func isLeftover(b []byte, at int, seq uint64) bool {
	if len(b)-at < 2*HeaderSize {
		return false
	}
	n, own := binary.LittleEndian.Uint32(b[at+4:]), binary.LittleEndian.Uint64(b[at+8:])
	return own < seq && n > 0 && uint64(n) <= uint64(len(b)-at-2*HeaderSize) &&
		binary.LittleEndian.Uint64(b[at+HeaderSize+int(n)+8:]) == own+1
}

// ReadFile reads a whole segment.
func ReadFile(f vfs.File) ([]byte, error) {
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if info.Size() > longestSegment {
		return nil, fmt.Errorf("invalid log segment size: %d bytes", info.Size())
	}
	b := make([]byte, info.Size())
	n := 0
	for n < len(b) {
		k, err := f.ReadAt(b[n:], int64(n))
		n += k
		if err != nil && n < len(b) {
			return nil, err
		}
	}
	return b, nil
}
