package causal

import (
	"slices"

	"shoal/internal/invariant"
)

// Replica is the causal state of a partition replica, apart from its rows: its actor ID, and the dots that it has
// processed, flushed and garbage-collected. The store must change rows, log and clock atomically.
//
// Invariants:
//   - Clock contains the dot of every stored version. A sync skips what the clock contains, and Admit drops it, so the
//     clock alone keeps a collected version from returning.
//   - Clock never shrinks under one ActorID. Peers collect garbage on the strength of what it has reported.
type Replica struct {
	ActorID Actor  // new at every start, and whenever the replica is created
	Seq     uint64 // the last seq that ActorID issued
	// Syncing is set during a full sync and for learners. Such a replica serves no reads or writes, coordinates nothing
	// and counts toward no quorum.
	Syncing bool
	Learner Learner // anything but NoLearner implies Syncing

	Flushed   Clock  // every dot that a flush dropped, including those that have not arrived yet
	Clock     Clock  // every dot processed
	Watermark Vector // GC watermark: up to it, tombstones may be collected and the log trimmed

	Prepared []*Prepared // merges of heavy collections; set only while their message is being processed
}

// Learner is the state of a replica whose node does not own the partition, or does not serve it yet.
type Learner uint8

const (
	NoLearner      Learner = iota
	LearnerPartial         // lacks rows that incremental sync cannot bring, so it needs a full sync
	LearnerReady           // has all rows; incremental sync brings the rest
	// LearnerRetired is a retired replica. It held its position until its node installed the map that reassigned it,
	// and has lost nothing since.
	LearnerRetired
)

// Partial reports whether the replica lacks rows that incremental sync cannot bring.
func (r *Replica) Partial() bool { return r.Syncing && r.Learner < LearnerReady }

// Next issues a new dot, which is never issued again: replicas compare rows by their dots alone, so two values with one
// dot would never be reconciled. Seq may be lost in a crash, which is why every start takes a new ActorID.
func (r *Replica) Next() Dot {
	r.Seq++
	return Dot{r.ActorID, r.Seq}
}

// View returns the row without the versions that a flush dropped.
func (r *Replica) View(row Row) Row {
	if r.Flushed.IsZero() {
		return row
	}
	return r.look(row)
}

func (r *Replica) look(row Row) Row {
	if row.Elements != nil && r.Flushed.CoversVector(row.Vector) { // decided without reading the elements
		return Row{Vector: row.Vector}
	}
	if r.flushedTTL(row) {
		row = row.Flat()
		row.Versions = withoutTTL(row.Versions)
	}
	if row.Elements != nil {
		if row.Elements.allAfter(&r.Flushed) {
			return row
		}
		row = row.Flat()
	}
	all := row.Unpacked()
	for i := range all.Versions {
		if all.Versions[i].FlushedBy(&r.Flushed) {
			return packed(r.unflushed(all))
		}
	}
	return row
}

func (r *Replica) unflushed(row Row) Row {
	kept := make([]Version, 0, len(row.Versions))
	for i := range row.Versions {
		if !row.Versions[i].FlushedBy(&r.Flushed) {
			kept = append(kept, row.Versions[i])
		}
	}
	return Row{Versions: applyTTL(kept), Vector: row.Vector}
}

// Admitted is the result of merging an incoming row.
type Admitted struct {
	Row       Row   // the merged row
	Changed   bool  // Row differs from the previous row
	Fresh     []Dot // dots processed for the first time, to be added to the log and the clock
	Uncovered bool  // the row held a value, even an expired one, that in had not seen; conservative for elements
	TwoValues bool  // one dot had two different values, which violates an invariant; the local one is kept
	Lacks     bool  // nothing was merged, because the row lacks a predecessor of the incoming delta
}

// Missing returns a dot that the rows' vectors cover, but that is neither processed by the replica nor contained in the
// rows. some reports whether there is one.
func (r *Replica) Missing(rows ...Row) (d Dot, some bool) {
	if !slices.ContainsFunc(rows, func(c Row) bool { return !r.Clock.CoversVector(c.Vector) }) {
		return d, false
	}
	with := r.Clock.Clone()
	for _, c := range rows {
		if c.IsSummary() { // a summary contains no elements
			continue
		}
		if p := r.preparedWith(c); p != nil {
			with.Union(&p.fresh)
			continue
		}
		for _, v := range c.Flat().Unpacked().Versions {
			with.Add(v.Dot)
		}
	}
	for _, c := range rows {
		for _, d := range c.Vector {
			if base := with.Base(d.Actor); base < d.Seq {
				return Dot{d.Actor, base + 1}, true
			}
		}
	}
	return d, false
}

// Admit merges the incoming row in into row, which is as View returns it. It applies the late-message rule: a version
// whose dot is in the clock but not in the row was processed before, and is dropped, while the other versions of in are
// still merged. Admit modifies neither the clock nor row; the caller must store Row and mark Fresh atomically.
//
// If in has only such late dots, it does not recreate a row that is absent because it was collected or lost. After a
// collection, the bare vector would stay forever; after a loss, it would delete versions that other owners still hold.
func (r *Replica) Admit(row, in Row) Admitted {
	if fresh := r.replacesWithSingle(&row, &in); fresh != nil {
		return Admitted{Row: in, Changed: true, Fresh: fresh}
	}
	if len(r.Prepared) > 0 {
		if p := r.PreparedFor(row, in); p != nil {
			return p.Admitted(row)
		}
	}
	in = r.incoming(in)
	switch {
	case in.Delta != nil:
		return r.admitDelta(row, in)
	case row.Elements != nil && in.Elements == nil && in.Vector.CoversAll(row.Vector) &&
		len(in.Versions) <= max(maxOthers, row.Elements.Versions()/8) && !in.HasShed():
		return r.admitOver(row, in)
	}
	return r.admit(row.Flat(), in.Flat(), nil)
}

// incoming returns a row or delta of another replica without the effects of a TTL version that was flushed here.
func (r *Replica) incoming(in Row) Row {
	if !r.Flushed.IsZero() && r.flushedTTL(in) {
		in = in.Flat()
		in.Versions = withoutTTL(in.Versions)
	}
	return in
}

// admit is Admit, but accepts the versions for which lost returns true even if they are late. lost may be nil.
func (r *Replica) admit(row, in Row, lost func(Dot) bool) Admitted {
	if row.HasShed() || in.HasShed() {
		return r.admitShed(row, in, lost)
	}
	return r.admitUnpacked(row, in, lost)
}

// admitUnpacked is admit for rows that list all their dots, with the same version under each dot that they share.
func (r *Replica) admitUnpacked(row, in Row, lost func(Dot) bool) Admitted {
	if invariant.Enabled {
		checkRow(&row)
		checkRow(&in)
	}
	var out Admitted
	kept, back := in.Versions, false
	follows := !row.Empty() && in.Vector.CoversAll(row.Vector) && !slices.Equal(in.Vector, row.Vector)
	held := row.Versions // the local versions from the current dot on
	for i := range in.Versions {
		v := &in.Versions[i]
		for len(held) > 0 && held[0].Dot.Compare(v.Dot) < 0 {
			held = held[1:]
		}
		has := len(held) > 0 && held[0].Dot == v.Dot
		if invariant.Enabled {
			invariant.Check(!has || r.Clock.Contains(v.Dot), "a replica's clock contains the dots of its rows")
		}
		seen := has || r.Clock.Contains(v.Dot)
		if !seen {
			out.Fresh = append(ReserveDots(out.Fresh, len(in.Versions)-i), v.Dot)
		}
		if has && !sameValue(&held[0], v) {
			out.TwoValues = true
		}
		follows = follows && !out.TwoValues && (has || !row.Vector.Covers(v.Dot))
		late := !has && (seen || v.FlushedBy(&r.Flushed))
		if late && lost != nil && lost(v.Dot) {
			late, back = false, true
		}
		if late {
			if len(kept) == len(in.Versions) {
				kept = in.Versions[:i:i] // the next append copies
			}
		} else if len(kept) != len(in.Versions) {
			kept = append(kept, *v)
		}
	}
	if follows && len(kept) == len(in.Versions) { // the usual case: in has seen the row, and replaces it
		out.Row, out.Changed = in, true
		return out
	}
	for i := range row.Versions {
		v := &row.Versions[i]
		if v.Kind != KindTombstone && !in.Vector.Covers(v.Dot) {
			out.Uncovered = true
		}
	}
	if row.Empty() && !back && r.Clock.CoversVector(in.Vector) { // every dot of in was late
		return out
	}
	// A late copy still shows that the sender has not removed its value.
	out.Row = withoutRemovedCopies(join(row, Row{Versions: kept, Vector: in.Vector}), row, in)
	out.Changed = !Same(row, out.Row)
	return out
}

// sameValue compares what was written. It ignores an element's expiry, which a later TTL version may have changed.
func sameValue(a, b *Version) bool {
	return a.Kind == b.Kind && a.Flags == b.Flags && a.HLC == b.HLC && (a.Expiry == b.Expiry || a.Kind.Element()) &&
		a.Source() == b.Source() && string(a.Payload) == string(b.Payload)
}

// Mark records processed dots in the clock.
func (r *Replica) Mark(dots []Dot) {
	for _, d := range dots {
		r.Clock.Add(d)
	}
}

// Flush applies a range tombstone: every dot of dropped is dropped, here and whenever it arrives.
func (r *Replica) Flush(dropped *Clock) { r.Flushed.Union(dropped) }
