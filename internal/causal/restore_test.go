package causal

import "testing"

// restore merges another owner's answer in a comparison.
func (n *node) restore(in Row) Restored { return n.restoreBy(in, &n.Clock) }

// restoreBy is restore with a given clock of the other owner.
func (n *node) restoreBy(in Row, theirs *Clock) Restored {
	out := n.Restore(n.View(n.row), in, theirs)
	n.row = out.Row
	n.Mark(out.Fresh)
	return out
}

func (n *node) forget() { n.row = Row{} } // the row vanishes without the replica noticing

// Only a comparison restores lost rows.
func TestLostRowIsRestored(t *testing.T) {
	a, b := newNode(1), newNode(2)
	b.take(a.set("v"))
	b.forget()
	if b.take(a.row).Changed {
		t.Fatal("a late message put a row back")
	}
	if out := b.restore(a.row); out.Lost != 1 || !out.Changed || out.Doubtful || len(out.Fresh) != 0 {
		t.Fatalf("restored: %+v", out)
	}
	expect(t, "b", b.values(), "v")
	if !Same(a.row, b.row) {
		t.Fatalf("rows differ: %+v, %+v", a.row, b.row)
	}
	if out := b.restore(a.row); out.Lost != 0 || out.Changed {
		t.Fatalf("restored twice: %+v", out)
	}
}

// A version that a row's vector covers is superseded, even if another owner still has it.
func TestOverwrittenValueIsNotRestored(t *testing.T) {
	a, b := newNode(1), newNode(2)
	old := a.set("old")
	b.take(old)
	b.set("new")
	if out := b.restore(old); out.Lost != 0 || out.Changed {
		t.Fatalf("restored: %+v", out)
	}
	expect(t, "b", b.values(), "new")
	tombstone := b.del()
	b.restore(old)
	expect(t, "b, deleted", b.values())
	a.forget() // and so did its version, which the tombstone replaces
	if a.restore(tombstone).Changed != true {
		t.Fatal("the tombstone was not taken")
	}
	expect(t, "a", a.values())
}

// One sibling is lost from a row that still has another. The remaining one stays, even if the other owner lacks it.
func TestLostSiblingIsRestoredBesideTheOther(t *testing.T) {
	a, b := newNode(1), newNode(2)
	first := a.put("x", Context{})
	b.take(first)
	b.put("y", Context{})
	lost := b.row
	a.take(b.row)
	b.row = Row{Versions: lost.Versions[1:], Vector: lost.Vector[1:]} // "x" and its entry are gone
	expect(t, "b, corrupt", b.values(), "y")
	if out := b.restore(first); out.Lost != 1 { // an owner that never had "y"
		t.Fatalf("restored: %+v", out)
	}
	expect(t, "b", b.values(), "x", "y")
	if !Same(a.row, b.row) {
		t.Fatalf("rows differ: %+v, %+v", a.row, b.row)
	}
}

// A vector that lost an entry gets it back.
func TestLostVectorEntryIsRestored(t *testing.T) {
	a, b := newNode(1), newNode(2)
	b.take(a.set("old"))
	a.take(b.set("new"))
	b.row.Vector = Vector{b.row.Versions[0].Dot}
	if out := b.restore(a.row); !out.Changed || !Same(a.row, b.row) {
		t.Fatalf("rows differ: %+v, %+v", a.row, b.row)
	}
}

// A flushed version leaves no trace in a row, but does not count as lost.
func TestFlushedValuesAreNotRestored(t *testing.T) {
	a, b := newNode(1), newNode(2)
	b.take(a.set("v"))
	dropped := a.Clock.Clone()
	b.Flush(&dropped)
	b.forget() // its row is removed in the background
	if out := b.restore(a.row); out.Changed || out.Lost != 0 || out.Doubtful {
		t.Fatalf("restored: %+v", out)
	}
	expect(t, "b", b.values())
}

// Below the watermark, an absent row may have been collected. An answer from before the other owner had the tombstone
// must not resurrect the value, so nothing of that row is merged.
func TestAnswerOlderThanACollectedDeletionIsIgnored(t *testing.T) {
	a, b := newNode(1), newNode(2)
	old := a.set("v")
	b.take(old)
	before := a.Clock.Clone() // a answers with "v", slowly
	a.take(b.del())
	b.Watermark = b.row.Vector // collected
	b.forget()
	if out := b.restoreBy(old, &before); out.Changed || !out.Doubtful || !out.Row.Empty() {
		t.Fatalf("restored: %+v", out)
	}
	b.put("w", Context{})
	row := b.row
	if out := b.restoreBy(old, &before); out.Changed || !out.Doubtful || !Same(out.Row, row) {
		t.Fatalf("restored: %+v", out)
	}
	if out := b.restoreBy(a.set("above"), &before); out.Doubtful || len(out.Fresh) != 1 {
		t.Fatalf("a new value is refused: %+v", out)
	}
}

// Once the other owner has processed everything that was collected here, any version that it still holds was lost here.
// That includes dots below the watermark, which log trimming raises over nearly every dot.
func TestLostRowBelowTheWatermarkIsRestored(t *testing.T) {
	a, b := newNode(1), newNode(2)
	b.take(a.set("v"))
	b.Watermark = b.row.Vector // the log was trimmed
	b.forget()
	short := Upto(9, 1)
	if out := b.restoreBy(a.row, &short); !out.Doubtful || out.Changed {
		t.Fatalf("restored: %+v", out)
	}
	if out := b.restoreBy(a.row, &a.Clock); out.Lost != 1 || out.Doubtful {
		t.Fatalf("restored: %+v", out)
	}
	if !Same(a.row, b.row) {
		t.Fatalf("rows differ: %+v, %+v", a.row, b.row)
	}
}

// The whole watermark counts, not just its entry for the version's actor, because another actor may have deleted it.
func TestRestoreNeedsTheWholeWatermarkCovered(t *testing.T) {
	a, b := newNode(1), newNode(2)
	old := a.set("v")
	b.take(old)
	b.del()
	b.Watermark = b.row.Vector // collected, for both actors
	b.forget()
	theirs := a.Clock.Clone() // has the value's actor, not the tombstone's
	if out := b.restoreBy(old, &theirs); !out.Doubtful || out.Changed {
		t.Fatalf("restored: %+v", out)
	}
}

// The caller must compare clocks. Here the tombstone is lost too, and the other owner has not received it yet. Its
// answer alone makes "v" look like a lost value; only its clock, which lacks the tombstone's dot, shows the difference.
func TestAnswerOlderThanALostDeletionNeedsAClockCheck(t *testing.T) {
	a, b := newNode(1), newNode(2)
	b.take(a.set("v"))
	clockOfA := a.Clock.Clone()
	b.del()
	b.forget()
	asked := b.Clock.Clone()
	if clockOfA.Covers(&asked) {
		t.Fatal("the answer would be used")
	}
	if b.restore(a.row).Lost != 1 {
		t.Fatal("then nothing else guards this case, and the rule can be simpler")
	}
}

// A row that has lost its versions deletes nothing on other owners.
func TestRestoredVectorAloneDeletesNothing(t *testing.T) {
	a, b := newNode(1), newNode(2)
	b.take(a.set("v"))
	b.row.Versions = nil
	if out := a.restore(b.row); out.Changed {
		t.Fatalf("deleted: %+v", out)
	}
	expect(t, "a", a.values(), "v")
}

// Two owners have the same element with different expiries, because one has collected the version that set the TTL. The
// later expiry wins.
func TestRestoreKeepsTheLaterExpiryOfAnElement(t *testing.T) {
	for _, x := range []struct{ a, b, want int64 }{{100, 200, 200}, {100, 0, 0}, {100, 100, 100}} {
		a, b := newNode(1), newNode(2)
		v := Version{Dot: a.Next(), Kind: KindSet, Expiry: x.a, Payload: ElementPayload([]byte("member"), nil)}
		a.row = Row{}.Add(v)
		a.Mark([]Dot{v.Dot})
		v.Expiry = x.b
		b.row = Row{}.Add(v)
		b.Mark([]Dot{v.Dot})
		was := a.row
		first, second := a.restore(b.row), b.restore(was)
		if a.row.Versions[0].Expiry != x.want || b.row.Versions[0].Expiry != x.want || first.Lost+second.Lost != 0 {
			t.Errorf("ends at %d and %d become %d and %d", x.a, x.b, a.row.Versions[0].Expiry, b.row.Versions[0].Expiry)
		}
		if first.Changed != (x.a != x.want) || second.Changed != (x.b != x.want) || a.restore(b.row).Changed ||
			was.Versions[0].Expiry != x.a {
			t.Errorf("ends at %d and %d: changed %v and %v", x.a, x.b, first.Changed, second.Changed)
		}
	}
}
