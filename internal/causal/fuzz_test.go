package causal

import (
	"bytes"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"
)

// A decoder must not panic on any input, or allocate more than a fixed multiple of its size. Any input that it accepts
// must encode to the same bytes.
const (
	bytesPerByte = 16
	bytesAlways  = 8 << 10 // the error, and the runtime's own allocations
)

// checkMemory is retried because other goroutines of the test binary allocate too.
func checkMemory(t *testing.T, b []byte, decode func()) {
	t.Helper()
	var before, after runtime.MemStats
	var used uint64
	for range 5 {
		runtime.ReadMemStats(&before)
		decode()
		runtime.ReadMemStats(&after)
		if used = after.TotalAlloc - before.TotalAlloc; used <= uint64(len(b)*bytesPerByte+bytesAlways) {
			return
		}
	}
	t.Fatalf("%d bytes allocated to decode %d", used, len(b))
}

func seeds(f *testing.F, encodings ...[]byte) {
	for _, b := range encodings {
		f.Add(b)
		f.Add(b[:len(b)/2])
	}
	f.Add([]byte{Format, 0xff, 0xff, 0xff, 0xff, 0x0f})
}

func someContainer() Row {
	c := Row{}
	for _, d := range []Dot{{1, 1}, {1, 4}, {1 << 40, 7}, {2, 200}} {
		c = c.Add(versionUnder(d))
	}
	return c
}

// someShedHash returns the placeholders of a hash with this deadline.
func someShedHash(deadline int64) Row {
	var c Row
	for i, d := range []Dot{{1, 1}, {1, 3}, {2, 1}} {
		payload := ElementPayload([]byte{byte(i)}, []byte("value"))
		c = c.Add(Version{Dot: d, Kind: KindHash, HLC: uint64(1 + i), Expiry: deadline, Payload: payload})
	}
	return c.Shed()
}

// withoutLapsed lists each dot of a row, except those of placeholders that have no deadline, or whose deadline the
// row's own TTL version puts off. No replica writes those, but they can be decoded, and any merge drops them.
func withoutLapsed(c Row) (out Row, dropped bool) {
	all := c.Unpacked().Versions
	out.Vector = c.Vector
	for i, v := range applyTTL(all) {
		if v.Kind != KindShedElements || v.Expiry != 0 && v.Expiry <= all[i].Expiry {
			out.Versions = append(out.Versions, v)
		}
	}
	return out, len(out.Versions) < len(all)
}

func FuzzDecodeContainer(f *testing.F) {
	seeds(f, Row{}.Append(nil), someContainer().Append(nil))
	f.Add(someShedHash(1000).Append(nil))
	f.Add(someShedHash(0).Append(nil))
	f.Add(withTTL(someShedHash(1000), Dot{3, 1}, 1000).Append(nil))
	later := Version{Dot: Dot{3, 1}, HLC: 100}
	later.AsTTL(2000, ReachOpen)
	f.Add(someShedHash(1000).Add(later).Append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		c, err := DecodeRow(b)
		checkMemory(t, b, func() { _, _ = DecodeRow(b) })
		if err != nil {
			if !c.Empty() {
				t.Fatalf("an error and %v", c)
			}
			return
		}
		if again := c.Append(nil); !bytes.Equal(again, b) {
			t.Fatalf("%x encodes again as %x", b, again)
		}
		if !Same(c.Flat(), c) {
			t.Fatalf("%v has other dots than its flat form", c)
		}
		want, dropped := withoutLapsed(c.Flat())
		if got := Merge(c, c); !Same(got.Unpacked(), want) || got.NeedsBurial() != dropped {
			t.Fatalf("%v merges with itself to %v", c, got)
		}
		if got := Merge(c, Row{Vector: c.Vector}); !Same(got, Row{Vector: c.Vector}) {
			t.Fatalf("%v merges with its removal to %v", c, got)
		}
	})
}

// someLargeRows encodes a collection of each kind, with siblings of two names.
func someLargeRows() (encodings [][]byte) {
	for _, kind := range []Kind{KindHash, KindSet, KindSortedSet, KindList, KindStream} {
		var c Row
		for i, name := range []string{"a", "a", strings.Repeat("b", 30), strings.Repeat("b", 30), "c"} {
			payload := CountedPayload([]byte(name), ValueRecord(int64(i/4*1000)), []byte{7: byte(i)})
			c = c.Add(Version{Dot: Dot{Actor(1 + i%2), uint64(1 + i)}, Kind: kind, HLC: uint64(i), Payload: payload})
		}
		encodings = append(encodings, c.ToLarge(1).Append(nil))
	}
	return encodings
}

// readLargeRow reads all of a row, if it can be decoded. Its encoding need not be canonical.
func readLargeRow(b []byte) {
	c, err := DecodeRow(b)
	if err != nil || !c.Large() {
		return
	}
	c.Flat().Append(nil)
	for range c.Conflicts(0) {
	}
	for name := range c.Elements.All {
		c.Elements.VersionsOf(name)
	}
	if c.Elements.Kind() == KindSortedSet {
		for range c.Elements.ByScore(0, false) {
		}
	}
}

func FuzzDecodeLargeRow(f *testing.F) {
	seeds(f, someLargeRows()...)
	f.Fuzz(func(_ *testing.T, b []byte) { readLargeRow(b) })
}

func TestALargeRowWithAWrongByteIsRefusedOrReadable(t *testing.T) {
	var b []byte
	defer func() {
		if cause := recover(); cause != nil {
			t.Errorf("%x: %v\n%s", b, cause, debug.Stack())
		}
	}()
	for _, b = range someLargeRows() {
		for i, was := range b {
			for _, wrong := range []byte{0, 1, 2, was - 1, was + 1, 0x7f, 0xff} {
				b[i] = wrong
				readLargeRow(b)
			}
			b[i] = was
		}
	}
}

func TestLargeRowsWithMalformedKeysAreRefused(t *testing.T) {
	for name, damage := range map[string]func(e *Elements){
		"a short sibling": func(e *Elements) {
			e.siblings = e.siblings.Set(bytes.Repeat([]byte{0xff}, 20), e.siblings.At(0).Value)
		},
		"a short rank": func(e *Elements) {
			first := e.ranked.At(0)
			e.reindex(first.Key(), []byte{1})
		},
	} {
		c, _ := DecodeRow(someLargeRows()[2])
		damage(c.Elements)
		if _, err := DecodeRow(c.Append(nil)); err == nil {
			t.Errorf("%s is accepted", name)
		}
	}
}

func FuzzDecodeClock(f *testing.F) {
	some, _ := clockOf([]Dot{{1, 1}, {1, 2}, {1, 5}, {1, 6}, {1, 9}, {7, 3}})
	seeds(f, (&Clock{}).Append(nil), some.Append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		c, err := DecodeClock(b)
		checkMemory(t, b, func() { _, _ = DecodeClock(b) })
		if err != nil {
			if !c.IsZero() {
				t.Fatalf("an error and %v", c)
			}
			return
		}
		if again := c.Append(nil); !bytes.Equal(again, b) {
			t.Fatalf("%x encodes again as %x", b, again)
		}
		both := some.Clone()
		both.Union(&c)
		other := c.Clone()
		other.Union(&some)
		if !both.Equal(&other) || !both.Covers(&c) || !both.Covers(&some) {
			t.Fatalf("union with %v: %v, %v", c, both, other)
		}
	})
}

func FuzzDecodeContext(f *testing.F) {
	seeds(f, Context{}.Append(nil), Context{Vector: Vector{{1, 5}, {3, 1}}, Dots: []Dot{{1, 7}, {2, 1}}}.Append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		x, err := DecodeContext(b)
		checkMemory(t, b, func() { _, _ = DecodeContext(b) })
		if err != nil {
			return
		}
		if again := x.Append(nil); !bytes.Equal(again, b) {
			t.Fatalf("%x encodes again as %x", b, again)
		}
	})
}

func FuzzDecodeVector(f *testing.F) {
	seeds(f, Vector(nil).Append(nil), Vector{{1, 5}, {3, 1}}.Append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		v, rest, err := DecodeVector(b)
		checkMemory(t, b, func() { _, _, _ = DecodeVector(b) })
		if err != nil {
			return
		}
		if again := append(v.Append(nil), rest...); !bytes.Equal(again, b) {
			t.Fatalf("%x encodes again as %x", b, again)
		}
	})
}
