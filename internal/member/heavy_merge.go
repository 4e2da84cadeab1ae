package member

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

const (
	maxSnapshots = 3   // of a row whose prepared merge does not hold; after that it is merged in the tick
	maxCatchUps  = 8   // further runs that apply concurrent writes to the merged row
	maxInTick    = 512 // concurrent writes that are applied to it in the tick
)

// arrival is the job that prepares the merges of one message.
type arrival struct {
	store     Store
	watch     *watchedRows
	from      ring.NodeID
	partition ring.Partition
	strip     func(local, in causal.Row) causal.Row
	prewrite  func(wire.Ref, causal.Row) // may be nil
	deliver   func(now int64)
	merges    []*merge

	snapshot            *causal.Replica // nil: the next begin takes one
	snapshots, catchUps int
}

// merge is the merge of one heavy row.
type merge struct {
	ref      wire.Ref
	in, flat causal.Row
	prepared *causal.Prepared // nil until a run has computed it

	// These fields are the input of a run.
	local  causal.Row // after deltas
	deltas [][]byte

	written [][]byte // the deltas stored since, encoded
	digest  uint64   // of the row after them
	lost    bool     // written is incomplete, or the local row is unreadable
}

// maxWritten bounds the deltas that a merge records during one run.
const maxWritten = 1 << 20

// begin notes the local rows, and from then on the writes to them.
func (a *arrival) begin() {
	rep := a.store.Replica(a.partition)
	if rep == nil {
		a.merges = nil
		return
	}
	if a.snapshot == nil {
		a.snapshot, *a.watch = rep.Snapshot(), watchedRows{a.from, a.merges}
		a.snapshots++
		for _, m := range a.merges {
			m.prepared, m.written, m.lost = nil, nil, false
		}
	}
	for _, m := range a.merges {
		m.take(a.store)
	}
}

// take makes the writes so far the input of the next run.
func (m *merge) take(store Store) {
	row, err := store.Look(m.ref)
	var local causal.Row
	if err == nil {
		err = causal.Try(func() { local = causal.Keep(row) })
	}
	m.lost = m.lost || err != nil || m.prepared != nil && row.Digest() != m.digest // garbage collection is no write
	m.local, m.digest, m.deltas, m.written = local, row.Digest(), m.written, nil
}

func (a *arrival) run() {
	for _, m := range a.merges {
		if m.prepared != nil {
			m.follow()
			continue
		}
		if m.flat.Empty() {
			m.flat = m.in.Flat()
		}
		m.prepared = a.snapshot.Prepare(m.local, m.in, m.flat, a.strip)
		if merged := m.prepared.Admitted(m.local); merged.Changed && a.prewrite != nil {
			a.prewrite(m.ref, merged.Row)
		}
	}
}

func (m *merge) follow() {
	deltas := make([]causal.Row, len(m.deltas))
	for i, b := range m.deltas {
		deltas[i], _ = causal.DecodeRow(b) // cannot fail: noteWrite encoded it
	}
	m.prepared.Follow(deltas, m.local)
}

// watchedRows are the merges of the running job, which must learn of all writes to their rows.
type watchedRows struct {
	from   ring.NodeID
	merges []*merge
}

// noteWrite records a row that is about to be stored.
func (w *watchedRows) noteWrite(store Store, ref wire.Ref, row causal.Row) {
	for _, m := range w.merges {
		if m.lost || ref.Partition != m.ref.Partition || string(ref.Key) != string(m.ref.Key) {
			continue
		}
		old, err := store.Look(ref)
		var delta causal.Row
		ok := false
		if err == nil {
			err = causal.Try(func() { delta, ok = row.DeltaTo(old) })
		}
		if m.lost = err != nil || !ok || old.Digest() != m.digest || len(m.written) == maxWritten; !m.lost {
			m.written, m.digest = append(m.written, delta.Append(nil)), row.Digest()
		}
	}
}

// done delivers the message, unless another run is worthwhile.
func (a *arrival) done(now int64, err error) (again bool) {
	if err != nil { // the state machines find the local row unreadable
		a.merges = nil
	}
	backlog := func(m *merge) bool { return !m.lost && len(m.written) > maxInTick }
	if a.catchUps < maxCatchUps && slices.ContainsFunc(a.merges, backlog) {
		a.catchUps++
		return true
	}
	rep := a.store.Replica(a.partition)
	var prepared []*causal.Prepared
	for _, m := range a.merges {
		m.take(a.store)
		if m.lost || rep == nil {
			continue
		}
		if causal.Try(m.follow) == nil && m.prepared.Holds(rep, m.local) {
			prepared = append(prepared, m.prepared)
		}
	}
	*a.watch = watchedRows{}
	if len(prepared) < len(a.merges) && a.snapshots < maxSnapshots {
		a.snapshot = nil
		return true
	}
	if rep != nil {
		rep.Prepared = prepared
		defer func() { rep.Prepared = nil }()
	}
	a.deliver(now)
	return false
}
