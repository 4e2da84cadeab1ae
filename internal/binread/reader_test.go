package binread

import (
	"bytes"
	"errors"
	"math"
	"strings"
	"testing"
)

const (
	maxUvarint = "\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01"
	overflow   = "\xff\xff\xff\xff\xff\xff\xff\xff\xff\x02"
)

// read is one method of a Reader, with its result in a comparable form.
type read struct {
	name string
	run  func(*Reader) any
	zero any
}

var (
	take2    = read{"Take(2)", func(r *Reader) any { return string(r.Take(2)) }, ""}
	negative = read{"Take(-1)", func(r *Reader) any { return string(r.Take(-1)) }, ""}
	u8       = read{"Uint8", func(r *Reader) any { return r.Uint8() }, uint8(0)}
	u16      = read{"Uint16", func(r *Reader) any { return r.Uint16() }, uint16(0)}
	u32      = read{"Uint32", func(r *Reader) any { return r.Uint32() }, uint32(0)}
	u64      = read{"Uint64", func(r *Reader) any { return r.Uint64() }, uint64(0)}
	uvarint  = read{"Uvarint", func(r *Reader) any { return r.Uvarint() }, uint64(0)}
	upTo5    = read{"UvarintUpTo(5)", func(r *Reader) any { return r.UvarintUpTo(5) }, uint64(0)}
	varint   = read{"Varint", func(r *Reader) any { return r.Varint() }, int64(0)}
	boolean  = read{"Bool", func(r *Reader) any { return r.Bool() }, false}
	pairs    = read{"Count(2)", func(r *Reader) any { return r.Count(2) }, 0}
	counted  = read{"Bytes", func(r *Reader) any { return string(r.Bytes()) }, ""}

	reads = []read{take2, negative, u8, u16, u32, u64, uvarint, upTo5, varint, boolean, pairs, counted}
)

func TestValidInput(t *testing.T) {
	for _, c := range []struct {
		read read
		in   string
		want any
		rest string
	}{
		{take2, "abc", "ab", "c"},
		{u8, "\x01\x02", uint8(1), "\x02"},
		{u16, "\x01\x02", uint16(0x0102), ""},
		{u32, "\x01\x02\x03\x04x", uint32(0x01020304), "x"},
		{u64, "\x01\x02\x03\x04\x05\x06\x07\x08", uint64(0x0102030405060708), ""},
		{uvarint, "\xac\x02x", uint64(300), "x"},
		{uvarint, "\x81\x80\x00", uint64(1), ""}, // longer than necessary
		{uvarint, maxUvarint, uint64(math.MaxUint64), ""},
		{upTo5, "\x05", uint64(5), ""},
		{varint, "\x03x", int64(-2), "x"},
		{varint, maxUvarint, int64(math.MinInt64), ""},
		{boolean, "\x00", false, ""},
		{boolean, "\x80\x01", true, ""},
		{pairs, "\x02abcd", 2, "abcd"},
		{counted, "\x00", "", ""},
		{counted, "\x02abc", "ab", "c"},
	} {
		r := New([]byte(c.in))
		if got := c.read.run(r); got != c.want || r.Err() != nil || string(r.Rest()) != c.rest {
			t.Errorf("%s of %q = %v, %v, rest %q; want %v, rest %q",
				c.read.name, c.in, got, r.Err(), r.Rest(), c.want, c.rest)
		}
		if r.Done() != (c.rest == "") || r.More() != (c.rest != "") || r.Len() != len(c.rest) {
			t.Errorf("after %s of %q: Done %v, More %v, Len %d", c.read.name, c.in, r.Done(), r.More(), r.Len())
		}
	}
}

func TestMalformedInput(t *testing.T) {
	for _, c := range []struct {
		read read
		in   string
	}{
		{take2, "a"}, {negative, "a"},
		{u8, ""}, {u16, "1"}, {u32, "123"}, {u64, "1234567"},
		{uvarint, ""}, {uvarint, "\x80"}, {uvarint, overflow}, {uvarint, strings.Repeat("\x80", 10) + "\x00"},
		{upTo5, "\x06x"},
		{varint, "\x80"}, {varint, overflow},
		{boolean, "\x81"},
		{pairs, "\x02abc"}, {pairs, maxUvarint + "ab"},
		{counted, "\x03ab"}, {counted, maxUvarint + "ab"},
	} {
		r := New([]byte(c.in))
		if got := c.read.run(r); got != c.read.zero {
			t.Errorf("%s of %q = %v, want zero", c.read.name, c.in, got)
		}
		checkFailed(t, r)
	}
}

func TestFailDiscardsValidInput(t *testing.T) {
	r := New(bytes.Repeat([]byte{1}, 64))
	r.Fail()
	checkFailed(t, r)
}

// checkFailed checks that a Reader has failed, and that no read recovers from that.
func checkFailed(t *testing.T, r *Reader) {
	t.Helper()
	for _, next := range reads {
		if !r.Failed() || !errors.Is(r.Err(), ErrMalformed) || r.Done() || r.More() || r.Rest() != nil {
			t.Fatalf("want a failed reader, got %+v", *r)
		}
		if got := next.run(r); got != next.zero {
			t.Fatalf("%s after a failure = %v, want zero", next.name, got)
		}
	}
}

func TestAppendToResultLeavesInputUnchanged(t *testing.T) {
	in := []byte("\x01ab")
	if got := append(New(in).Bytes(), 'x'); string(got) != "ax" || string(in) != "\x01ab" {
		t.Fatalf("got %q, and the input is %q", got, in)
	}
}

func TestReaderDoesNotAllocate(t *testing.T) {
	in := []byte("\x01\x02ab\x00\x00\x00\x01")
	allocs := testing.AllocsPerRun(10, func() {
		r := New(in)
		if r.Uvarint() != 1 || len(r.Bytes()) != 2 || r.Uint32() != 1 || r.Uint8() != 0 || r.Err() == nil {
			t.Error("wrong values")
		}
	})
	if allocs != 0 {
		t.Fatalf("%v allocations", allocs)
	}
}

// FuzzReader runs any sequence of reads on any input. Each read must consume a prefix of the input or fail for good.
func FuzzReader(f *testing.F) {
	f.Add([]byte{6, 11, 10, 3}, []byte("\xac\x02\x02ab\x01cd"))
	f.Add([]byte{8, 5, 0}, []byte(maxUvarint+"12345678"))
	f.Add([]byte{11}, []byte(overflow))
	f.Fuzz(func(t *testing.T, steps, in []byte) {
		r := New(bytes.Clone(in))
		for _, step := range steps {
			next, before := reads[int(step)%len(reads)], r.Len()
			got := next.run(r)
			if r.Failed() {
				if got != next.zero {
					t.Fatalf("%s failed and returned %v", next.name, got)
				}
				checkFailed(t, r)
				return
			}
			if r.Len() >= before || !bytes.HasSuffix(in, r.Rest()) {
				t.Fatalf("%s of %d bytes left %q", next.name, before, r.Rest())
			}
			if n, isCount := got.(int); isCount && (n < 0 || 2*n > r.Len()) {
				t.Fatalf("%d pairs in %d bytes", n, r.Len())
			}
		}
	})
}
