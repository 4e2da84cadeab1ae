package wal

import (
	"bytes"
	"encoding/binary"
	"testing"
)

// smallRecords returns n records of a segment, from a sequence on. Each says that the one before it is durable.
// Its body has a timestamp followed by zeros, as rows do.
func smallRecords(num uint32, first uint64, n int) (b []byte) {
	for seq := first; seq < first+uint64(n); seq++ {
		record := bytes.Repeat([]byte{'x'}, HeaderSize+50+int(seq%300))
		clear(record[HeaderSize+16:][:20])
		binary.BigEndian.PutUint64(record[HeaderSize+8:], 1_798_350_000_000+seq)
		sealTick(record, num, seq, seq-1)
		b = append(b, record...)
	}
	return b
}

func TestLeftoversOfSmallRecordsAreNotChecksummed(t *testing.T) {
	const next, segmentBytes = 200_000, 32 << 20
	b, summed := smallRecords(1, 1000, 2000), 0
	for at := 0; len(b)-at > HeaderSize; at++ {
		if n := binary.LittleEndian.Uint32(b[at+4:]); n <= segmentBytes && mayProve(b, at, next, false) {
			summed += int(n)
		}
	}
	if summed > segmentBytes { // the last leftover has no successor to give it away
		t.Errorf("%d bytes of leftovers may need checksums of %d bytes", len(b), summed)
	}
}

func TestALaterRecordIsFoundAmongLeftovers(t *testing.T) {
	const next = 200_000
	leftovers := smallRecords(1, 1000, 10)
	if durableBehind(leftovers, 0, 2, next, false) {
		t.Error("leftovers were taken for later records")
	}
	for at := range 600 {
		b := bytes.Clone(leftovers)
		copy(b[at:], smallRecords(2, next+1+uint64(at), 1))
		if !durableBehind(b, 0, 2, next, false) {
			t.Errorf("the record at offset %d was not found", at)
		}
	}
}
