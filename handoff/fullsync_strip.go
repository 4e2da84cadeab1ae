package handoff

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

// sourceState is a source's causal state at the time a range was read.
type sourceState struct {
	clock     *causal.Clock
	flushed   *causal.Clock
	watermark causal.Vector
}

func sourceOf(msg *wire.Message) sourceState {
	return sourceState{clock: msg.Clock, flushed: msg.Repair.Flushed, watermark: msg.Watermark}
}

// StripFor returns what a full sync does to a local row before it merges a row of the message, for
// causal.Replica.Prepare. It returns nil for the messages of other state machines.
func StripFor(msg *wire.Message) func(local, theirs causal.Row) causal.Row {
	if msg.Kind != wire.MsgFullSynced {
		return nil
	}
	source := sourceOf(msg)
	return source.stripFlat
}

// dead reports whether the source has processed a dot that its row lacks, and has evidence of its removal: the row's
// vector, a flush or the GC watermark. Nothing else removes a dot from a row. Without evidence the source has lost the
// version (see causal.Replica.Lost), and the local copy may be the last one.
func (k *sourceState) dead(theirs causal.Row, d causal.Dot) bool {
	return k.clock.Contains(d) && theirs.Find(d) == nil &&
		(theirs.Vector.Covers(d) || k.flushed.Contains(d) || k.watermark.Covers(d))
}

// strip removes the dead dots from a row, and counts them. The vector stays, as evidence of their removal. theirs is
// flat. For a large row that the source has deleted or has never seen, strip examines no element.
func (k *sourceState) strip(row, theirs causal.Row) (left causal.Row, dropped int) {
	if e := row.Elements; e != nil {
		others := k.stripFlat(causal.Row{Versions: row.Versions, Vector: row.Vector}, theirs)
		switch {
		case k.allDead(row.Vector, theirs):
			return others, e.Versions() + len(row.Versions) - len(others.Versions)
		case k.clock.Precedes(e) && len(others.Versions) == len(row.Versions):
			return row, 0
		}
	}
	row = row.Flat()
	all := row.Unpacked()
	left = k.stripFlat(all, theirs)
	if dropped = len(all.Versions) - len(left.Versions); dropped == 0 {
		return row, 0
	}
	return left, dropped
}

// allDead reports whether every element of a row with that vector is certainly dead.
func (k *sourceState) allDead(vector causal.Vector, theirs causal.Row) bool {
	sealed := k.clock.Below(vector.Horizon())
	dots := sealed.Bases().Join(vector.Dots()) // no watermark has a horizon
	unproven := func(d causal.Dot) bool {
		return !theirs.Vector.Covers(d) && !k.watermark.Covers(d) && k.flushed.Base(d.Actor) < d.Seq
	}
	shared := func(v causal.Version) bool { return v.Kind.Element() && vector.Covers(v.Dot) }
	return k.clock.CoversVector(vector) && !slices.ContainsFunc(dots, unproven) &&
		!slices.ContainsFunc(theirs.Versions, shared)
}

func (k *sourceState) stripFlat(row, theirs causal.Row) causal.Row {
	left := slices.DeleteFunc(slices.Clone(row.Versions), func(v causal.Version) bool { return k.dead(theirs, v.Dot) })
	if len(left) == len(row.Versions) {
		return row
	}
	return causal.Row{Versions: left, Vector: row.Vector}
}
