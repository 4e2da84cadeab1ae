package causal

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
)

// anySingle returns a row with one version, from so few actors and seqs that two such rows often overlap.
func anySingle(r *rand.Rand) (c Row) {
	for range 1 + r.IntN(3) {
		c.Vector = c.Vector.Join(Vector{{Actor(1 + r.IntN(2)), 1 + r.Uint64N(4)}})
	}
	d := c.Vector[r.IntN(len(c.Vector))]
	d.Seq = 1 + r.Uint64N(d.Seq)
	c.Versions = []Version{{Dot: d, Kind: KindString, HLC: r.Uint64() >> r.IntN(12), Payload: []byte("v")}}
	return c
}

func TestASingleVersionIsDecodedAsAnyOther(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for i := range 20_000 {
		b := anySingle(r).Append(nil)
		switch i % 4 {
		case 1, 2:
			b[r.IntN(len(b))] ^= 1 << r.IntN(8)
		case 3:
			b = append(b, 0)[:r.IntN(len(b)+2)]
		}
		want, err := DecodeRow(b)
		versions, vector := (*Arena)(nil).decodeSingle(b)
		got := Row{Versions: versions, Vector: vector}
		if (versions != nil || i%4 == 0) && (err != nil || !reflect.DeepEqual(got, want)) {
			t.Fatalf("%x: %+v, want %+v, %v", b, got, want, err)
		}
	}
}

func TestASingleVersionIsAdmittedAsAnyOther(t *testing.T) {
	r, short := rand.New(rand.NewPCG(1, 2)), 0
	for range 20_000 {
		var rep Replica
		row, in := anySingle(r), anySingle(r)
		rep.Mark([]Dot{row.Versions[0].Dot, anySingle(r).Vector[0]})
		rep.Flushed.Add(anySingle(r).Vector[0])
		if r.IntN(4) == 0 {
			row = Row{}
		}
		if rep.replacesWithSingle(&row, &in) != nil {
			short++
		}
		got, want := rep.Admit(row, in), rep.admit(row, in, nil)
		if !Same(got.Row, want.Row) || !slices.Equal(got.Fresh, want.Fresh) || got.Changed != want.Changed ||
			got.Uncovered != want.Uncovered || got.TwoValues != want.TwoValues {
			t.Fatalf("%+v into %+v: %+v, want %+v", in, row, got, want)
		}
	}
	if short < 1000 {
		t.Fatalf("only %d took the short way", short)
	}
}

func TestVarintsAreTheStandardOnes(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 3))
	for range 20_000 {
		x := r.Uint64() >> r.IntN(64)
		b := binary.AppendUvarint(nil, x)
		if got := appendHLC(nil, x); !bytes.Equal(got, b) {
			t.Fatalf("%d is written as %x, want %x", x, got, b)
		}
		more := r.IntN(10)
		if got, rest, ok := cutUvarint(append(b, make([]byte, more)...)); !ok || got != x || len(rest) != more {
			t.Fatalf("%x is read as %d, %v", b, got, ok)
		}
		b[len(b)-1] |= 0x80
		if _, _, ok := cutUvarint(append(b, make([]byte, more)...)); ok {
			t.Fatalf("%x and %d zeros are taken for a minimal varint", b, more)
		}
	}
}
