package causal

import (
	"fmt"
	"reflect"
	"slices"
	"testing"
)

// On both sides of each limit of the short stamp, a version round-trips, and no prefix of a stamp is a valid stamp.
func TestStampsKeepAllOfAVersion(t *testing.T) {
	e, short := newElements(KindHash), 0
	for life := range Actor(1<<shortActor + 2) {
		for _, ms := range []uint64{0, 1<<shortTime - 1, 1 << shortTime} {
			for _, counter := range []uint64{0, 1<<shortCounter - 1, 1 << shortCounter} {
				for _, x := range []element{{}, {expiry: 1}, {added: []byte{1}}} {
					x.dot, x.hlc, x.value = Dot{life + 1, 1 << (3 * life)}, ms<<16|counter, []byte{0xFF}
					b := e.append(nil, &x)
					if got := e.read(b); !reflect.DeepEqual(got, x) || !slices.Equal(e.value(nil, b), x.value) {
						t.Fatalf("%+v is read as %+v", x, got)
					}
					for n := range len(b) - 1 {
						if e.parse(b[:n], new(element)) {
							t.Fatalf("%d bytes of %x are taken", n, b)
						}
					}
					short += int(b[0] / shortStamp)
				}
			}
		}
	}
	if short != 4<<shortActor {
		t.Errorf("%d stamps were short", short)
	}
}

// Elements whose positions share a prefix are ordered by name. A cursor between their positions still separates them.
func TestCursorsSeparateElementsWithASharedPrefix(t *testing.T) {
	e, seen := newElements(KindSet), map[uint64][]byte{}
	places := []uint64{0, PositionEnd}
	for i := uint64(1); e.Len() < 20; i++ {
		name := fmt.Append(nil, i)
		kept := PositionOf(name) >> (positionBits - 8*positionBytes)
		if other := seen[kept]; other != nil {
			e.Put(name, Version{Dot: Dot{1, i}}, nil)
			e.Put(other, Version{Dot: Dot{2, i}}, nil)
			places = append(places, PositionOf(name), PositionOf(other))
		}
		seen[kept] = name
	}
	slices.Sort(places)
	for i := 1; i < len(places)-1; i++ {
		var got []uint64
		for name := range e.Between(places[i], places[i+1]) {
			got = append(got, PositionOf(name))
		}
		if !slices.Equal(got, places[i:i+1]) {
			t.Errorf("from %x up to %x: %x", places[i], places[i+1], got)
		}
	}
}
