package causal

import "testing"

// A refused conditional write may have written all elements of a large collection, and lists their dots in the order of
// issue. This test times out if each version is searched for in that whole list.
func TestManyDotsAreDiscardedInOneGo(t *testing.T) {
	const many = 1 << 20
	row, dots := Row{Versions: make([]Version, many)}, make([]Dot, 0, many/2)
	for i := range row.Versions {
		row.Versions[i].Dot = (Dot{1, uint64(i + 1)})
		if i%2 == 0 {
			dots = append(dots, Dot{1, uint64(many - i)})
		}
	}
	left := row.Discard(Context{Dots: dots}).Versions
	if len(left) != many/2 || dots[0].Seq != many {
		t.Fatalf("%d versions are left, and the first dot is %v", len(left), dots[0])
	}
	for i := range left {
		if left[i].Dot.Seq != uint64(2*i+1) {
			t.Fatalf("version %d is %v", i, left[i].Dot)
		}
	}
}

func TestAContextWithLastDotsCoversWhatItsVectorDoes(t *testing.T) {
	for _, v := range []Vector{nil, {{5, 1}}, {{5, 1}, {6, 3}}, {{horizonActor, 4}, {5, 1}, {6, 3}}} {
		x, err := DecodeContext(ContextWithLastDots(v).Append(nil))
		if err != nil || len(x.Dots) != len(v.Dots()) {
			t.Fatalf("%v: %v, %v", v, x, err)
		}
		for a := range Actor(7) {
			for seq := range uint64(4) {
				if d := (Dot{a + 1, seq + 1}); x.Covers(d) != v.Covers(d) {
					t.Errorf("%v and %v differ in %v", v, x, d)
				}
			}
		}
	}
}
