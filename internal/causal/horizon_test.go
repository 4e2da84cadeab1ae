package causal

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

const horizonTestActors = 12

func drawSealedVector(t *rapid.T, name string) (v Vector) {
	for a, seq := range rapid.SliceOfN(rapid.Uint64Range(0, 3), horizonTestActors, horizonTestActors).Draw(t, name) {
		v = v.With(Dot{Actor(a + 1), seq})
	}
	return v.Sealed(Actor(rapid.IntRange(0, horizonTestActors).Draw(t, name+"'s horizon")))
}

func TestVectorsWithHorizonsAreSetsOfDots(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		v, w := drawSealedVector(t, "v"), drawSealedVector(t, "w")
		joined, all := v.Join(w), true
		for a := Actor(1); a <= horizonTestActors; a++ {
			for seq := uint64(1); seq <= 4; seq++ { // only a horizon covers the last
				d := Dot{a, seq}
				all = all && (v.Covers(d) || !w.Covers(d))
				if joined.Covers(d) != (v.Covers(d) || w.Covers(d)) {
					t.Fatalf("the join of %v and %v is %v, which is wrong about %v", v, w, joined, d)
				}
			}
		}
		if v.CoversAll(w) != all || (len(w.Above(v)) == 0) != all {
			t.Fatalf("%v covers %v: want %v", v, w, all)
		}
		decoded, _, err := DecodeVector(joined.Append(nil))
		if err != nil || !slices.Equal(decoded, w.Join(v)) {
			t.Fatalf("%v is decoded as %v, %v", joined, decoded, err)
		}
	})
}

func TestVersionsOfSealedActorsAreEncoded(t *testing.T) {
	for _, actors := range []int{1, 5, 300} {
		for horizon := range Actor(actors + 2) {
			row := writtenByEach(actors)
			row.Vector = row.Vector.With(Dot{horizonActor, uint64(horizon)})
			for _, form := range []Row{row, row.ToLarge(1)} {
				b := form.Append(nil)
				got, err := new(Arena).Decode(b)
				if err != nil || !Same(got, row) || len(b) > form.Size() && form.Elements == nil {
					t.Fatalf("%d actors, horizon %d: %v, %v", actors, horizon, got, err)
				}
			}
		}
	}
}

func TestAnEntryBelowTheHorizonIsRefused(t *testing.T) {
	row := Row{Vector: Vector{{horizonActor, 9}, {8, 1}, {9, 1}}, Versions: []Version{{Dot: Dot{9, 1}}}}
	if got, err := new(Arena).Decode(row.Append(nil)); err == nil {
		t.Errorf("decoded %v", got)
	}
}

// A clock that has all the dots of a row may still lack others that the row's horizon covers.
func TestAClockCoversAHorizonOnlyWithItsOwn(t *testing.T) {
	row := writtenByEach(20)
	clock, sealed := ClockOf(row.Vector), row.Vector.Sealed(15)
	unsealed := clock.Clone()
	if clock.CoversVector(sealed) || clock.Frontier().Covers(sealed[0]) {
		t.Error("a clock without a horizon covers one")
	}
	clock.Union(new(Seal(15)))
	if !clock.CoversVector(sealed) || !clock.Frontier().Covers(sealed[0]) || unsealed.Covers(&clock) ||
		unsealed.Digest() == clock.Digest() {
		t.Error("the horizon is not compared")
	}
	if clock.Contains(Dot{3, 2}) || !slices.Equal(clock.Bases(), row.Vector) || len(clock.Unsealed()) != 6 {
		t.Errorf("the horizon has changed the dots: %v", clock.Bases())
	}
}

func TestAVoidVersionOfASealedActorRemovesNothing(t *testing.T) {
	row := writtenByEach(6)
	r := Replica{Clock: ClockOf(row.Vector)}
	kept := row.Versions[0]
	void := kept
	void.Dot = Dot{3, 2}
	in := Row{Versions: []Version{void}, Vector: Vector{kept.Dot, void.Dot}}
	row.Vector = row.Vector.Sealed(6)
	if !r.Voids(row, in) {
		t.Error("the version that the void one replaced would be lost with it")
	}
	in.Vector = in.Vector.With(Dot{6, 2})
	if r.Voids(row, in) {
		t.Error("a write that the replica has yet to process may have removed that version")
	}
}
