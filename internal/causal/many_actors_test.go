package causal

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"
)

// A key gains an actor with each restart of a node that writes it, so the rows of an old cluster have many.

func TestLongVectorsAgreeWithAMap(t *testing.T) {
	const actors = 60
	rapid.Check(t, func(t *rapid.T) {
		var v Vector
		seqs := rapid.SliceOfN(rapid.Uint64Range(0, 3), actors, actors).Draw(t, "seqs")
		for a, seq := range seqs {
			v = v.With(Dot{Actor(a + 1), seq})
		}
		for a, seq := range seqs {
			if got := v.Of(Actor(a + 1)); got != seq {
				t.Fatalf("actor %d has %d in %v, want %d", a, got, v, seq)
			}
		}
		var w Vector
		covered := true
		for _, a := range rapid.SliceOfN(rapid.IntRange(0, actors-1), 0, 4).Draw(t, "others") {
			seq := rapid.Uint64Range(1, 2).Draw(t, "seq")
			w = w.With(Dot{Actor(a + 1), seq})
			covered = covered && seq <= seqs[a]
		}
		if v.CoversAll(w) != covered || !v.CoversAll(v) {
			t.Fatalf("%v covers %v: want %v", v, w, covered)
		}
	})
}

// writtenByEach returns a flat hash with one field from each of many actors.
func writtenByEach(actors int) (row Row) {
	for i := range actors {
		dot := Dot{Actor(i + 1), 1}
		row.Vector = append(row.Vector, dot)
		row.Versions = append(row.Versions, Version{
			Dot: dot, Kind: KindHash, HLC: uint64(i), Payload: ElementPayload(fmt.Append(nil, i), []byte("value")),
		})
	}
	return row
}

func TestACollectionOfManyActorsHasTheLargeForm(t *testing.T) {
	flat := writtenByEach(3000)
	large := flat.ToLarge(2)
	if !large.Large() {
		t.Fatal("the collection stays flat, so each write would log and send all of it")
	}
	want := string(flat.Append(nil))
	decoded, err := DecodeRow(large.Append(nil))
	if err != nil || string(decoded.Flat().Append(nil)) != want {
		t.Fatalf("the stored collection differs: %v", err)
	}
}

func BenchmarkCoversAll(b *testing.B) {
	for _, actors := range []int{2, 30, 1000} {
		v := writtenByEach(actors).Vector
		b.Run(fmt.Sprint(actors), func(b *testing.B) {
			for b.Loop() {
				v.CoversAll(v)
			}
		})
	}
}
