package causal

import "slices"

// Replica is the causal state of one partition replica beside its rows: who it is, what it has processed, what it
// has dropped as a whole, what it has forgotten. Rows, log and clock change together or not at all; the store that
// keeps them makes that so.
type Replica struct {
	ActorID   Actor  // the actor of this life; fresh at every boot and every time the replica is created
	Seq       uint64 // the last seq that ActorID issued
	Clock     Clock  // every dot processed
	Flushed   Clock  // every dot that a range tombstone dropped, also those still to arrive
	Watermark Vector // below it, tombstones were reaped or the log trimmed
	// it is being filled, or a guest: it answers no read, coordinates nothing, takes no write and is no place
	Syncing bool
	Learner Learner // Filling, and it has no place, or not yet
}

// Learner is what a replica is whose node does not own the partition, or does not act for it yet.
type Learner uint8

const (
	NoLearner      Learner = iota
	LearnerPartial         // rows are missing that no pull will bring: it is to be filled
	LearnerReady           // it has all rows; what it lacks comes by pulls
	// it had the place until its node learned of the map that gave it away, and has lost nothing since
	LearnerRetired
)

// Partial reports whether rows are missing that no pull will bring.
func (r *Replica) Partial() bool { return r.Syncing && r.Learner < LearnerReady }

// Next issues a dot. It is never issued again in any life.
func (r *Replica) Next() Dot {
	r.Seq++
	return Dot{r.ActorID, r.Seq}
}

// View is the row as it counts: without the versions that a flush dropped.
func (r *Replica) View(row Row) Row {
	if r.Flushed.IsZero() {
		return row
	}
	return r.look(row)
}

func (r *Replica) look(row Row) Row {
	if row.Elements != nil {
		if row.Elements.behind(&r.Flushed) {
			return row
		}
		row = row.Flat()
	}
	for i := range row.Versions {
		if r.Flushed.Contains(row.Versions[i].Dot) {
			return r.unflushed(row)
		}
	}
	return row
}

func (r *Replica) unflushed(row Row) Row {
	kept := make([]Version, 0, len(row.Versions))
	for i := range row.Versions {
		if !r.Flushed.Contains(row.Versions[i].Dot) {
			kept = append(kept, row.Versions[i])
		}
	}
	return Row{Versions: kept, Vector: row.Vector}
}

// Admitted is the outcome of taking in a container.
type Admitted struct {
	Row       Row   // the row afterwards
	Changed   bool  // Row differs from the row before
	Fresh     []Dot // dots processed for the first time: they belong into log and clock
	Uncovered bool  // the row held a value, expired or not, that the container had not seen; of an element: perhaps
	TwoValues bool  // one dot came with two different values: an alarm; the row's own is kept
	Lacks     bool  // nothing was done: a difference came, and the row lacks something of what it follows
}

// Missing is a dot that the vectors of rows name, and that neither the replica has processed nor the rows bring. some:
// there is one.
func (r *Replica) Missing(rows ...Row) (d Dot, some bool) {
	if !slices.ContainsFunc(rows, func(c Row) bool { return !r.Clock.CoversVector(c.Vector) }) {
		return d, false
	}
	with := r.Clock.Clone()
	for _, c := range rows {
		if c.IsReference() { // it brings nothing
			continue
		}
		for _, v := range c.Flat().Versions {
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

// Admit merges an incoming container into the row (as View shows it) by the late-message rule: a dot that the clock
// covers and the row lacks was processed before and is dropped, dot by dot, while the container's other dots are
// still merged. It changes neither clock nor row: the caller stores Row and marks Fresh in one step.
//
// A container that brings nothing but such dots does not raise a row that is not there (reaped, or lost): a vector
// without its versions would stay for ever after a reaping, and after a loss would delete what others still hold.
func (r *Replica) Admit(row, in Row) Admitted {
	if fresh := r.replacesWithSingle(&row, &in); fresh != nil {
		return Admitted{Row: in, Changed: true, Fresh: fresh}
	}
	switch {
	case in.Delta != nil:
		return r.admitDelta(row, in)
	case row.Elements != nil && in.Elements == nil && len(in.Versions) <= othersMost && in.Vector.CoversAll(row.Vector):
		return r.admitOver(row, in)
	}
	return r.admit(row.Flat(), in.Flat(), nil)
}

// admit is Admit; versions for which lost is true (nil: for none) are taken although the clock covers them.
func (r *Replica) admit(row, in Row, lost func(Dot) bool) Admitted {
	var out Admitted
	kept, back := in.Versions, false
	follows := !row.Empty() && in.Vector.CoversAll(row.Vector) && !slices.Equal(in.Vector, row.Vector)
	held := row.Versions // from the dot on that is looked at
	for i := range in.Versions {
		v := &in.Versions[i]
		for len(held) > 0 && held[0].Dot.Compare(v.Dot) < 0 {
			held = held[1:]
		}
		has := len(held) > 0 && held[0].Dot == v.Dot
		seen := has || r.Clock.Contains(v.Dot) // the clock has what the row has
		if !seen {
			out.Fresh = append(out.Fresh, v.Dot)
		}
		if has && !sameValue(&held[0], v) {
			out.TwoValues = true
		}
		follows = follows && !out.TwoValues && (has || !row.Vector.Covers(v.Dot))
		late := !has && (seen || r.Flushed.Contains(v.Dot))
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
	if follows && len(kept) == len(in.Versions) { // as a rule: it had seen the row, and takes its place
		out.Row, out.Changed = in, true
		return out
	}
	for i := range row.Versions {
		v := &row.Versions[i]
		if v.Kind != KindTombstone && !in.Vector.Covers(v.Dot) {
			out.Uncovered = true
		}
	}
	if row.Empty() && !back && r.Clock.CoversVector(in.Vector) { // then every dot of in was late
		return out
	}
	out.Row = Merge(row, Row{Versions: kept, Vector: in.Vector})
	out.Changed = !Same(row, out.Row)
	return out
}

// Voids reports whether a container would take a version from the row on the word of one that is void: the clock has
// its dot, since its life was closed, and the row has never taken it in. Admit would keep neither of the two. A closing
// knows of all that is stored, but not of what a reader without room has heard and writes back.
//
// A version that was reaped here looks like a void one, and another owner may keep it: what says when elements end is
// reaped only while none of them lives. So a tombstone that all owners have is not defended. The vector does its work.
func (r *Replica) Voids(row, in Row) bool {
	void := func(v Version) bool {
		return !row.Vector.Covers(v.Dot) && r.Clock.Contains(v.Dot) && !r.Flushed.Contains(v.Dot)
	}
	replaced := func(v Version) bool {
		return in.Vector.Covers(v.Dot) && in.Find(v.Dot) == nil && !(v.Kind == KindTombstone && r.Watermark.Covers(v.Dot))
	}
	return in.Delta == nil && slices.ContainsFunc(in.Versions, void) &&
		slices.ContainsFunc(row.Flat().Versions, replaced)
}

// sameValue is about what was written. When an element ends may have been said since.
func sameValue(a, b *Version) bool {
	return a.Kind == b.Kind && a.Flags == b.Flags && a.HLC == b.HLC && (a.Expiry == b.Expiry || a.Kind.Element()) &&
		string(a.Payload) == string(b.Payload)
}

// Mark records processed dots in the clock.
func (r *Replica) Mark(dots []Dot) {
	for _, d := range dots {
		r.Clock.Add(d)
	}
}

// Flush applies a range tombstone: every dot of dropped is dropped, here and whenever it arrives.
func (r *Replica) Flush(dropped *Clock) { r.Flushed.Union(dropped) }
