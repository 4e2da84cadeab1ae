package causal

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"shoal/test/golden"
)

// Rows, deltas and clocks as this and earlier versions wrote them. Package types tests their payloads.
func TestEncodingsOfAllVersionsAreRead(t *testing.T) {
	c := golden.Open(t, "testdata/encodings")
	row := Row{
		Vector: Vector{{7, 300}, {9, 1}},
		Versions: []Version{
			{Dot: Dot{7, 299}, Kind: KindString, HLC: 1 << 50, Expiry: 128, Payload: []byte("ab")},
			{Dot: Dot{7, 300}, Kind: firstElement + 3, Flags: 2, HLC: 9, Payload: []byte("of a later version")},
			{Dot: Dot{9, 1}, Kind: KindTombstone, HLC: 127},
		},
	}
	delta := Row{
		Vector: Vector{{7, 300}},
		Versions: []Version{
			{Dot: Dot{7, 300}, Kind: KindHash, HLC: 9, Payload: ElementPayload([]byte("field"), []byte("value"))},
		},
		Delta: &Delta{
			Kind: KindHash, From: Vector{{7, 299}}, Removed: []ElementRef{{Dot: Dot{7, 4}, Name: []byte("field")}},
		},
	}
	origin := &Origin{Dot{5, 200}, 1 << 57}
	copies := Row{
		Vector: Vector{{5, 200}, {7, 300}},
		Versions: []Version{
			{
				Dot: Dot{7, 299}, Kind: KindString, Mortal: true, Flags: FlagReplaces, HLC: 1 << 58, Expiry: 128,
				Payload: []byte("ab"), Origin: origin,
			},
			{Dot: Dot{7, 300}, Kind: KindTombstone, HLC: 127, Origin: origin},
		},
	}
	first, second := Version{Dot: Dot{7, 299}, HLC: 9}, Version{Dot: Dot{9, 1}, HLC: 10}
	first.AsEviction(Row{})
	second.AsEviction(Row{}.Add(first))
	rows := map[string]Row{
		"row": row, "difference": delta, "row with origins": copies,
		"row with a horizon": {Vector: Vector{{horizonActor, 9}, {9, 1}}, Versions: row.Versions},
		"row with evictions": Row{}.Add(first).Add(second),
		"row with placeholders": copies.Add(Version{Dot: Dot{8, 1}, Kind: KindSet, HLC: 7, Expiry: 128}).
			Add(Version{Dot: Dot{8, 4}, Kind: KindSet, HLC: 8, Expiry: 128}).Shed(),
	}
	for name, want := range rows {
		for _, form := range c.Forms(name, want.Append(nil)) {
			got, err := DecodeRow(form)
			if err != nil || !Same(got, want) || (got.Delta == nil) != (want.Delta == nil) {
				t.Fatalf("%s: %v, %v", name, got, err)
			}
			for i := range want.Versions {
				if !sameValue(&got.Versions[i], &want.Versions[i]) {
					t.Errorf("%s: version %+v, want %+v", name, got.Versions[i], want.Versions[i])
				}
			}
		}
	}
	clock := Clock{
		entries: []Entry{{Actor: 1, Base: 5, Above: []Range{{7, 7}, {10, 300}}}, {Actor: 2, Above: []Range{{2, 3}}}},
	}
	for _, form := range c.Forms("clock", clock.Append(nil)) {
		if got, err := DecodeClock(form); err != nil || !got.Equal(&clock) {
			t.Errorf("clock: %v, %v", got, err)
		}
	}
	clock.Union(new(Seal(2)))
	for _, form := range c.Forms("clock with a horizon", clock.Append(nil)) {
		if got, err := DecodeClock(form); err != nil || !got.Equal(&clock) || got.Horizon() != 2 {
			t.Errorf("clock with a horizon: %v, %v", got, err)
		}
	}
}

// Large collections of several pages, with siblings, sums and a TTL, in every format that stores have used.
func TestLargeCollectionsOfAllVersionsAreRead(t *testing.T) {
	c := golden.Open(t, "testdata/large")
	for _, kind := range []Kind{KindHash, KindSet, KindSortedSet, KindList, KindStream} {
		const n, then = 40, 1_800_000_000_000
		r, want := rand.New(rand.NewPCG(1, 1)), Row{}
		for i := range uint64(n) {
			v := Version{
				Dot: Dot{Actor(7 + i%3), 1 + i*i}, Kind: kind, HLC: (then+i)<<16 + i*20,
				Expiry: int64(i%4/3) * 2 * then,
			}
			name, added := fmt.Appendf(nil, "name %d", i%(n-3)), []byte(nil)
			if i == 20 {
				added = []byte{1, 2, 3}
			}
			v.Payload = CountedPayload(name, added, value(r, kind))
			want = want.Add(v)
		}
		grown := want.ToLarge(1)
		grown.Elements.ApplyTTL(Version{HLC: (then + 5) << 16, Expiry: 3 * then})
		want = grown.Flat()
		for _, form := range c.Forms(fmt.Sprint("kind ", kind), grown.Append(nil)) {
			got, err := DecodeRow(form)
			if err != nil || !IsLarge(form) || !Same(got, want) ||
				!bytes.Equal(got.Flat().Append(nil), want.Append(nil)) {
				t.Fatalf("kind %d: %v, %v", kind, got.Flat(), err)
			}
			e, was := got.Elements, grown.Elements
			if e.ttl != was.ttl || e.hlc != was.hlc || e.Size() != was.Size() ||
				!slices.Equal(e.expiries, was.expiries) ||
				e.ranked.Len() != was.ranked.Len() {
				t.Errorf("kind %d: %+v, want %+v", kind, e, was)
			}
			for name, value := range was.All {
				if have, ok := e.Get(name); !ok || !bytes.Equal(have, value) {
					t.Errorf("kind %d: %s is %q, want %q", kind, name, have, value)
				}
			}
		}
	}
}
