package causal

import (
	"errors"
	"math"
	"testing"
)

func TestOnlyStringsAndTombstonesHaveAnOrigin(t *testing.T) {
	for kind, valid := range map[Kind]bool{
		KindString: true, KindOverCounts: true, KindTombstone: true,
		KindCount: false, KindHash: false, originMark: false,
	} {
		v := Version{Dot: Dot{7, 9}, Kind: kind, HLC: 1 << 60, Origin: &Origin{Dot{3, math.MaxUint64}, math.MaxUint64}}
		row := Row{}.Add(v)
		b := row.Append(nil)
		if got, err := new(Arena).Decode(b); valid != (err == nil) || valid && !sameValue(&got.Versions[0], &v) {
			t.Errorf("kind %d: %v, %v", kind, got, err)
		}
		if len(b) > row.Size() {
			t.Errorf("kind %d: %d bytes, and the bound is %d", kind, len(b), row.Size())
		}
		for n := range b {
			if _, err := DecodeRow(b[:n]); !errors.Is(err, ErrMalformed) {
				t.Errorf("kind %d, %d bytes: %v", kind, n, err)
			}
		}
	}
}

func TestTheTombstoneOfASessionOutlastsARestartedTTL(t *testing.T) {
	for _, x := range []struct{ expiry, want int64 }{{11_000, 14_000}, {math.MaxInt64, math.MaxInt64}} {
		session := Version{Dot: Dot{7, 1}, Kind: KindString, Mortal: true, HLC: 1000 << 16, Expiry: x.expiry}
		tombstone, row := Version{Dot: Dot{7, 2}, HLC: 4000 << 16}, Row{}.Add(session)
		row.ReplacedBy(&tombstone, row.Versions)
		if !tombstone.Mortal || tombstone.Expiry != x.want {
			t.Errorf("%+v, want a mortal tombstone until %d", tombstone, x.want)
		}
	}
}
