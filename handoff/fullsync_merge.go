package handoff

import (
	"cmp"
	"errors"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/invariant"
	"shoal/internal/wire"
	"shoal/ring"
)

// sweep incrementally scans the local rows of a range for keys that the source does not have.
type sweep struct {
	sourceState
	keys    []rowName // the source's keys in the range, sorted
	end     rowName   // the last of them
	last    bool      // the range extends to the end of the partition
	started bool
	after   wire.Ref
}

// rowName is a row's position in the order of a partition.
type rowName struct {
	at  ring.Cursor
	key string
}

func nameOf(slot ring.Slot, key []byte) rowName {
	return rowName{ring.CursorOf(slot, key), string(key)}
}

func (a rowName) compare(b rowName) int {
	return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.key, b.key))
}

// onRange merges a range from the source, provided that the source's actor ID has not changed since range 0.
func (m *FullSyncer) onRange(now int64, from ring.NodeID, msg *wire.Message) {
	f := m.find(msg.Partition)
	if f == nil || f.source != from || f.id == 0 || f.id != msg.ID || f.number != msg.Digest {
		return
	}
	rep := m.replicaOf(msg.Partition)
	if rep == nil || !rep.Syncing {
		return
	}
	f.id = 0
	switch {
	case m.store.Full():
		f.drop(now)
		return
	case msg.Has(wire.FlagNoReplica) && (m.sole(f.partition) || from == f.wanted && m.behindFormerOwner(f)):
		f.refused = append(f.refused, from)
		if !slices.Contains(f.merged, from) {
			f.merged = append(f.merged, from)
		}
		f.drop(now)
		return
	case msg.Has(wire.FlagRefused):
		f.refused = append(f.refused, from)
		f.drop(now)
		return
	case len(msg.Rows) == 0 && !msg.Has(wire.FlagComplete):
		return // the source is still preparing: request the same range again
	case f.number == 0 && !f.acceptAny && !msg.Has(wire.FlagInSync):
		f.notInSync = append(f.notInSync, from) // prefer a source that is in sync: it suffices on its own
		f.drop(now)
		return
	case f.number == 0:
		f.clock, f.flushed, f.actor = msg.Clock, msg.Repair.Flushed, msg.ActorID
		f.sourceInSync = msg.Has(wire.FlagInSync)
		m.takeFlushes(rep, msg)
	case msg.ActorID != f.actor:
		m.Stats.Restarts++
		f.begin(from)
		return
	}
	s := &sweep{
		sourceState: sourceOf(msg),
		last:        msg.Has(wire.FlagComplete),
		after:       wire.Ref{Partition: msg.Partition, Slot: f.after.Slot, Key: f.after.Key}, started: f.number > 0,
	}
	for i := range msg.Rows {
		m.takeRow(rep, f, s, &msg.Rows[i])
	}
	if n := len(msg.Rows); n > 0 {
		last := &msg.Rows[n-1]
		f.after = wire.Ref{Partition: msg.Partition, Slot: last.Slot, Key: slices.Clone(last.Key)}
		s.end = s.keys[n-1]
	}
	f.number++
	f.sweep = s
	if n := len(msg.Rows); n <= m.cfg.MaxRows {
		m.budget -= n
	} else { // the source enlarged the range to outrun the writes, so neither it nor its sweep is rate-limited
		m.budget += n
	}
	m.continueSweep(now, f)
	if f.source != 0 && m.spareBudget() >= m.cfg.MaxRows { // or one large partition would get one range per Tick
		m.ask(now, f)
	}
}

// spareBudget returns the rows of the budget that no open request will take.
func (m *FullSyncer) spareBudget() int {
	spare := m.budget
	for _, f := range m.syncs {
		if f.id != 0 {
			spare -= m.cfg.MaxRows
		}
	}
	return spare
}

func (m *FullSyncer) takeFlushes(rep *causal.Replica, msg *wire.Message) {
	for i := range msg.Entries {
		if e := &msg.Entries[i]; e.Dropped != nil && !rep.Clock.Contains(e.Dot) {
			m.store.Flush(msg.Partition, e.Dot, e.Dropped)
		}
	}
}

// takeRow merges a row of the source: it drops the local versions that the source knows to be dead, then applies
// Replica.Admit. An unreadable local row is replaced if the source's clock covers this replica's.
func (m *FullSyncer) takeRow(rep *causal.Replica, f *fullSync, s *sweep, r *wire.KeyRow) {
	p := f.partition
	// The sweep searches these keys, and strips each local row that it does not find among them.
	if invariant.Enabled {
		inOrder := len(s.keys) == 0 || s.keys[len(s.keys)-1].compare(nameOf(r.Slot, r.Key)) < 0
		invariant.Check(inOrder, "the rows of a range are sorted")
	}
	s.keys = append(s.keys, nameOf(r.Slot, r.Key))
	f.rows++
	f.bytes += int64(r.Row.Size() + len(r.Key))
	m.Stats.Rows++
	m.Stats.Bytes += uint64(r.Row.Size() + len(r.Key))
	a, dropped := causal.Admitted{}, 0
	row, err := m.cfg.HeavyFrom.Read(m.store.Look(r.In(p)))
	if err == nil {
		err = causal.Try(func() { a, dropped = s.merge(rep, row, r.Row) })
	}
	if err != nil {
		m.Stats.Unreadable++
		if !s.clock.Covers(&rep.Clock) {
			f.incomplete = f.incomplete || m.waitsForRow(p, err)
			return
		}
		var fresh []causal.Dot
		for _, v := range r.Row.Flat().Unpacked().Versions {
			if !rep.Clock.Contains(v.Dot) {
				fresh = append(fresh, v.Dot)
			}
		}
		m.store.Put(r.In(p), r.Row, fresh)
		return
	}
	m.Stats.Dropped += uint64(dropped)
	if a.TwoValues {
		m.Stats.TwoValues++
	}
	if len(a.Fresh) > 0 || !causal.Same(row, a.Row) {
		m.store.Put(r.In(p), a.Row, a.Fresh)
	}
}

// merge strips a local row and admits the source's. It also returns the number of versions that were stripped.
func (k *sourceState) merge(rep *causal.Replica, row, theirs causal.Row) (_ causal.Admitted, dropped int) {
	if p := rep.PreparedFor(row, theirs); p != nil {
		return p.Admitted(row), p.Stripped
	}
	theirs = theirs.Flat().Unpacked()
	left, dropped := k.strip(row, theirs)
	return rep.Admit(left, theirs), dropped
}

// waitsForRow reports whether an unreadable row, whose source is behind this replica, justifies another pass. The
// sources of a sole owner never catch up, so its corrupt row is left to the comparison that follows the full sync.
func (m *FullSyncer) waitsForRow(p ring.Partition, err error) bool {
	return !m.sole(p) || !errors.Is(err, causal.ErrUnreadable)
}

// continueSweep scans as many local rows as the budget allows, and ends the range when all have been scanned.
func (m *FullSyncer) continueSweep(now int64, f *fullSync) {
	s := f.sweep
	for left := 0; m.budget > 0 && m.budget != left; { // an unchanged budget means that the store is still preparing
		left = m.budget
		done, ok := m.sweepSome(f, s, min(m.budget, max(len(s.keys), m.cfg.MaxRows)+1)) // rarely far beyond the range
		if !ok {
			f.refused = append(f.refused, f.source)
			f.drop(now)
			return
		}
		if !done {
			continue
		}
		f.sweep = nil
		if s.last {
			m.finish(now, f, s.watermark, s.flushed)
		}
		return
	}
}

// sweepSome scans up to limit rows. It reports whether it reached the end of the range, and whether the scan succeeded.
func (m *FullSyncer) sweepSome(f *fullSync, s *sweep, limit int) (done, ok bool) {
	type changed struct {
		name rowName
		row  causal.Row
	}
	var list []changed
	passed := false
	last, err := m.store.Range(f.partition, !s.started, s.after, limit, m.cfg.MaxBytes,
		func(slot ring.Slot, key []byte, row causal.Row, err error) {
			name := nameOf(slot, key)
			m.budget--
			passed = passed || !s.last && name.compare(s.end) > 0
			if passed {
				return
			}
			s.started, s.after.Slot, s.after.Key = true, slot, slices.Clone(key)
			if _, found := slices.BinarySearchFunc(s.keys, name, rowName.compare); found {
				return
			}
			left, dropped := row, 0
			if err == nil {
				err = causal.Try(func() { left, dropped = s.strip(row, causal.Row{}) })
			}
			if err != nil {
				m.Stats.Unreadable++
				f.incomplete = f.incomplete ||
					!s.clock.Covers(&m.store.Replica(f.partition).Clock) && m.waitsForRow(f.partition, err)
				return // the Comparer repairs it
			}
			if dropped > 0 {
				m.Stats.Dropped += uint64(dropped)
				list = append(list, changed{name, causal.Keep(left)})
			}
		})
	// A hole has no row to sweep, and takeRow has dealt with the source's rows in it. The Comparer closes it.
	if err != nil && !errors.Is(err, causal.ErrHole) {
		m.Stats.Unreadable++
		return false, false
	}
	for _, c := range list {
		m.store.Put(wire.Ref{Partition: f.partition, Slot: c.name.at.Slot(), Key: []byte(c.name.key)}, c.row, nil)
	}
	return last || passed, true
}
