package snapshot

import (
	"bytes"
	"encoding/binary"
	"io"
	"reflect"
	"runtime"
	"testing"

	"shoal/test/golden"
)

func readAll(stream []byte) (entries []Entry, err error) {
	for r := NewReader(bytes.NewReader(stream)); ; {
		e, err := r.Next()
		if err != nil {
			return entries, err
		}
		entries = append(entries, e)
	}
}

var sampleEntries = []Entry{
	{DB: 0, Key: []byte("key"), Row: []byte("row")},
	{DB: 15, Key: []byte{}, Row: bytes.Repeat([]byte{0xff}, 200)},
}

func sampleStream() []byte { return sampleEntries[1].Append(sampleEntries[0].Append(nil)) }

func TestStreamsOfAllReleasesAreRead(t *testing.T) {
	for _, stream := range golden.Open(t, "testdata/streams").Forms("two entries", sampleStream()) {
		if got, err := readAll(stream); err != io.EOF || !reflect.DeepEqual(got, sampleEntries) {
			t.Errorf("got %v, %v", got, err)
		}
	}
}

func TestAStreamThatEndsWithinAnEntryIsAnError(t *testing.T) {
	stream, first := sampleStream(), len(sampleEntries[0].Append(nil))
	for size := 1; size < len(stream); size++ {
		if _, err := readAll(stream[:size]); size != first && err != io.ErrUnexpectedEOF {
			t.Errorf("%d bytes: got %v", size, err)
		}
	}
}

func TestAFalseLengthAllocatesLittle(t *testing.T) {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for length, want := range map[uint64]error{maxLength: io.ErrUnexpectedEOF, 1 << 60: ErrMalformed} {
		if _, err := readAll(binary.AppendUvarint([]byte{0}, length)); err != want {
			t.Errorf("length %d: got %v, want %v", length, err, want)
		}
	}
	runtime.ReadMemStats(&after)
	if after.TotalAlloc-before.TotalAlloc > 4*readStep {
		t.Errorf("allocated %d bytes", after.TotalAlloc-before.TotalAlloc)
	}
}

func FuzzReader(f *testing.F) {
	f.Add(sampleStream())
	f.Fuzz(func(t *testing.T, stream []byte) {
		entries, _ := readAll(stream)
		var again []byte
		for _, e := range entries {
			again = e.Append(again)
		}
		if got, err := readAll(again); err != io.EOF || !reflect.DeepEqual(got, entries) {
			t.Errorf("the entries %v are read back as %v, %v", entries, got, err)
		}
	})
}
