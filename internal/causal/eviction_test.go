package causal

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// cacheStates returns every state of a history in which replicas write fields, evict and merge.
func cacheStates(t *rapid.T) (states []Row) {
	rows := make([]Row, 3)
	for seq := range uint64(rapid.IntRange(1, 30).Draw(t, "steps")) {
		at := rapid.IntRange(0, len(rows)-1).Draw(t, "replica")
		row, v := rows[at], Version{Dot: Dot{Actor(at + 1), seq + 1}, HLC: seq + 1}
		switch step := rapid.IntRange(0, 3).Draw(t, "step"); {
		case step == 0:
			v.AsEviction(row)
			row = row.Discard(row.Context()).Add(v)
		case step == 1 && len(states) > 0:
			row = Merge(row, rapid.SampledFrom(states).Draw(t, "message")).Settled()
		default: // the value lists the fields that it was written beside
			var beside []Dot
			for _, x := range row.Versions {
				if x.Kind == KindHash {
					beside = append(beside, x.Dot)
				}
			}
			v.Kind, v.Payload = KindHash, ElementPayload([]byte{byte(seq)}, []byte{})
			for _, d := range beside {
				v.Payload = append(v.Payload, byte(d.Actor), byte(d.Seq))
			}
			row = row.Add(v)
		}
		rows[at], states = row, append(states, row)
	}
	return states
}

func TestMergeLawsWithEvictions(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		states := rapid.SampledFrom(cacheStates(t))
		a, b, c := states.Draw(t, "a"), states.Draw(t, "b"), states.Draw(t, "c")
		ab := Merge(a, b)
		all := Merge(ab, c)
		if !Same(ab, Merge(b, a)) {
			t.Fatalf("not commutative: %v", ab)
		}
		if right := Merge(a, Merge(b, c)); !Same(all, right) {
			t.Fatalf("not associative: %v and %v", all, right)
		}
		if !Same(Merge(a, a), a) || !Same(Merge(ab, a), ab) || !Same(Merge(b, ab), ab) {
			t.Fatalf("not idempotent: %v", ab)
		}
		for _, v := range all.Versions {
			if v.Kind != KindHash {
				continue
			}
			_, beside := v.Element()
			for d := range slices.Chunk(beside, 2) {
				if all.Find(Dot{Actor(d[0]), uint64(d[1])}) == nil {
					t.Fatalf("%v has %v without a field that it was written beside", all, v.Dot)
				}
			}
		}
	})
}

// A field is added to a value that another replica evicts. It must not pass for a field of a third one's generation.
func TestASecondEvictionOutranksAConcurrentFirst(t *testing.T) {
	evicted := func(row Row, dot Dot) Row {
		v := Version{Dot: dot}
		v.AsEviction(row)
		return row.Discard(row.Context()).Add(v)
	}
	field := func(dot Dot) Version { return Version{Dot: dot, Kind: KindHash} }
	again := evicted(Row{}, Dot{1, 1}).Add(field(Dot{1, 2}))
	added := Merge(again.Add(field(Dot{2, 1})), evicted(Row{}, Dot{3, 1}))
	if got := Merge(added, evicted(again, Dot{1, 3})); got.Visible(0) != nil {
		t.Fatalf("%v has a part of the value", got)
	}
}
