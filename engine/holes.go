package engine

import (
	"errors"
	"slices"

	"shoal/engine/format"
	"shoal/engine/rows"
	"shoal/engine/sorted"
	"shoal/internal/causal"
	"shoal/ring"
)

// Holes makes up for the corrupt blocks that the sorted store has removed (sorted.Holes), as far as this node can:
//
//	rows             those in memory are logged again; the caller restores the others, and calls Close
//	replication log  it is trimmed, so that a replica that lacks the lost entries does a full sync
//	pages            they are missing, which makes their rows unreadable
//	hints            they are deleted; the coordinator of each has a copy too
//
// Each store does so for its own partitions. Its methods may be called only by the store's caller.
type Holes struct {
	s          *checkpoints
	generation uint64           // of the holes that it has begun to make up for
	relogging  []ring.Partition // whose rows in memory are still to be logged again
	position   rows.Position    // in the first of them
	reviewAt   int64            // unix ms
}

const reviewHolesEvery = 1000 // ms

// namesOf returns the names of a partition in a keyspace.
func namesOf(space byte, p ring.Partition) sorted.Span {
	prefix := format.AppendSpace(nil, space, p)
	return sorted.Span{From: prefix, To: format.After(prefix)}
}

// Intact reports whether, as far as is known, a walk of a partition skips no row.
func (h *Holes) Intact(p ring.Partition) bool {
	return h.s.sorted.Repaired() && !h.has(p)
}

// Miscounts reports whether a partition's counts of keys are wrong until its corrupt blocks are made up for.
func (h *Holes) Miscounts(p ring.Partition) bool {
	r := h.s.replicas.of(p)
	return r != nil && r.counts.wrong || h.has(p)
}

func (h *Holes) has(p ring.Partition) bool { return hasHole(h.s.sorted.Holes.Spans(), p) }

func hasHole(holes sorted.Spans, p ring.Partition) bool {
	return len(holes) > 0 && holes.Overlaps(namesOf(format.SpaceData, p))
}

// Open returns the partitions with holes that only other nodes can fill, in order, and the generation of those holes.
// It returns none while the store is still making up for new holes.
func (h *Holes) Open() (ps []ring.Partition, generation uint64) {
	spans, generation := h.s.sorted.Holes.Get()
	if len(spans) == 0 || generation != h.generation || len(h.relogging) > 0 {
		return nil, generation
	}
	return h.partitionsIn(spans, format.SpaceData), generation
}

func (h *Holes) partitionsIn(spans sorted.Spans, space byte) []ring.Partition {
	whole := func(p ring.Partition) bool { return !spans.Overlaps(namesOf(space, p)) }
	return slices.DeleteFunc(h.s.Partitions(), whole)
}

// Close declares that the rows that are still missing from a partition's holes are absent. It fails if a hole has
// opened since that generation. It ends the current tick and is durable on return.
func (h *Holes) Close(p ring.Partition, generation uint64) error {
	s := h.s
	if r := s.replicas.of(p); r != nil { // the lost rows may have been counted twice
		r.counts.endRecount(&s.stats)
		r.counts.stale, r.counts.wrong = true, true
	}
	return h.keep(s.sorted.Holes.Spans().Without(namesOf(format.SpaceData, p)), generation)
}

// keep closes all holes but some, once the writes that make up for them are durable.
func (h *Holes) keep(spans sorted.Spans, generation uint64) error {
	if err := h.s.EndDurably(); err != nil {
		return err
	}
	// Without the holes, a replay from earlier counts would take the lost rows for new ones.
	if err := h.s.saveCounts(); err != nil {
		return err
	}
	h.s.saving.wanted = true
	return h.s.sorted.Holes.Keep(spans, h.ownNames(), generation)
}

// ownNames returns the rows and log entries of the store's partitions that have a hole in them.
func (h *Holes) ownNames() (own []sorted.Span) {
	for _, space := range []byte{format.SpaceLog, format.SpaceData} {
		for _, p := range h.partitionsIn(h.s.sorted.Holes.Spans(), space) {
			own = append(own, namesOf(space, p))
		}
	}
	return own
}

// tend examines up to limit rows, and reports whether more remain.
func (h *Holes) tend(limit int) (more bool, _ error) {
	s := h.s
	spans, generation := s.sorted.Holes.Get()
	if len(spans) == 0 || s.Full() != nil || generation != h.generation && !s.sorted.Repaired() {
		return false, nil
	}
	if generation != h.generation {
		h.begin(spans, generation)
	}
	if len(h.relogging) > 0 {
		h.relogSome(spans, limit)
		return true, nil
	}
	if now := s.opt.Now(); now >= h.reviewAt || now < h.reviewAt-reviewHolesEvery {
		h.reviewAt = now + reviewHolesEvery
		if err := h.review(spans); !errors.Is(err, sorted.ErrBusy) {
			return false, err
		}
		h.reviewAt = 0
	}
	return false, nil
}

// begin starts to make up for new holes.
func (h *Holes) begin(spans sorted.Spans, generation uint64) {
	s := h.s
	h.generation, h.reviewAt = generation, 0
	h.relogging, h.position = h.partitionsIn(spans, format.SpaceData), rows.Position{}
	s.loader.rowsDropped() // a row that is being loaded may no longer be on disk
	for _, p := range h.partitionsIn(spans, format.SpacePage) {
		s.sorted.Corruption.Note(namesOf(format.SpaceData, p).From) // a deep walk finds the rows
	}
	if n := dropLostHints(&s.hints, spans); n > 0 {
		s.log.Error("deleted hints (writes kept for other nodes) that were in a corrupt block", "hints", n)
	}
}

// relogSome logs rows in memory again if they are in a hole. They would otherwise be lost when they are evicted.
func (h *Holes) relogSome(spans sorted.Spans, limit int) {
	s, p := h.s, h.relogging[0]
	r := s.replicas.of(p)
	var records []rows.Record
	records, h.position = s.rows.Slice(r.rows, h.position, max(limit, 1))
	var names [][]byte
	for _, rec := range records {
		if rec.Present() && spans.Has(rec.Name()) {
			names = append(names, slices.Clone(rec.Name()))
		}
	}
	for _, name := range names {
		h.relog(r, p, name)
	}
	if h.position.Done() {
		h.relogging, h.position = h.relogging[1:], rows.Position{}
	}
}

// relog logs the full state of a row in memory. A delta would need the sorted store's copy.
func (h *Holes) relog(r *replica, p ring.Partition, name []byte) {
	s := h.s
	rec := s.rows.Peek(r.rows, name)
	if !rec.Present() {
		return
	}
	if row, err := s.rows.Decode(nil, rec.Value()); err == nil {
		value := s.logPut(r, p, name, rows.FullState(row), nil)
		s.rows.Put(r.rows, name, row, value, s.rows.Segment())
		s.tick.work++
		s.pushLarge()
	}
}

// review closes the holes that need nothing from other nodes.
func (h *Holes) review(spans sorted.Spans) error {
	s := h.s
	var needed sorted.Spans
	for _, p := range s.Partitions() {
		left := spans.Within(namesOf(format.SpaceLog, p))
		if len(left) > 0 && h.trimLostEntries(p, left) {
			left = nil
		}
		if !s.rows.Complete() {
			left = append(left, spans.Within(namesOf(format.SpaceData, p))...)
		}
		for _, span := range left {
			needed = needed.With(span)
		}
	}
	for _, span := range needed {
		spans = spans.Without(span)
	}
	if len(spans) == 0 {
		return nil
	}
	return h.keep(needed, h.generation)
}

// trimLostEntries trims the replication log over the entries that were in some holes, and reports whether it could. An
// entry behind a gap in the clock must wait until the gap is closed.
func (h *Holes) trimLostEntries(p ring.Partition, holes sorted.Spans) (all bool) {
	s := h.s
	r := s.replicas.of(p)
	s.indexDots()
	var live causal.Clock
	cursor := dotCursor{x: r.dots, lacks: new(causal.Clock), watermark: r.Watermark, through: s.rows.SpilledTo()}
	for d, _, ok := cursor.next(); ok; d, _, ok = cursor.next() {
		live.Add(d)
	}
	var to causal.Vector
	all = true
	for e := range r.logged.set.Entries() {
		last := lastInHoles(p, causal.Dot{Actor: e.Actor, Seq: r.logged.set.Max(e.Actor)}, holes)
		for last.Seq > 0 && live.Contains(last) {
			last.Seq--
		}
		all = all && last.Seq <= r.Clock.Base(e.Actor)
		if last.Seq = min(last.Seq, r.Clock.Base(e.Actor)); last.Seq > 0 {
			to = to.With(last)
		}
	}
	s.Trim(p, to)
	return all
}

// lastInHoles returns the highest dot of an actor, up to newest, whose entry may be in a hole. Its Seq is 0 if there is
// none.
func lastInHoles(p ring.Partition, newest causal.Dot, holes sorted.Spans) causal.Dot {
	low, high := uint64(0), newest.Seq
	end := append(format.AppendDot(nil, p, newest), 0)
	for low < high {
		mid := high - (high-low)/2
		from := format.AppendDot(nil, p, causal.Dot{Actor: newest.Actor, Seq: mid})
		if holes.Overlaps(sorted.Span{From: from, To: end}) {
			low = mid
		} else {
			high = mid - 1
		}
	}
	return causal.Dot{Actor: newest.Actor, Seq: low}
}

// dropLostHints deletes the hints in holes whose values are gone, and returns their number.
func dropLostHints(x *hints, holes sorted.Spans) int {
	var lost []Ref
	for _, p := range x.HintParts() {
		for _, h := range x.of(p).list {
			if !holes.Has(h.name) {
				continue
			}
			if _, err := x.readHint(h); errors.Is(err, ErrUnreadable) {
				ref, _ := parseHint(h.name)
				lost = append(lost, ref)
			}
		}
	}
	for _, ref := range lost {
		x.PutHint(ref, causal.Row{})
	}
	return len(lost)
}
