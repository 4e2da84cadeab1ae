package antientropy

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
)

// restoration is the part of Comparer.repair whose cost depends on the size of the rows. It uses nothing but its own
// fields, so a job can compute it.
type restoration struct {
	rep        *causal.Replica
	key        []byte
	row, in    causal.Row // the local one, and the other owner's
	unreadable bool       // the local row is corrupt
	theirs     *causal.Clock
	at         int64
	watermark  causal.Vector
	expired    int64 // versions that had expired by then may have been garbage-collected
	clockOff   bool
	retired    bool // the local replica is retired

	causal.Restored
	fresh   causal.Clock // Restored.Fresh, if a job has computed it
	differs bool         // the fingerprints differ
	counts  bool         // and that calls for another comparison
	waits   bool         // nothing may be restored now
}

// restoration prepares the merge of a fetched row into the local one, which Look returned along with err.
func (m *Comparer) restoration(
	now int64, rep *causal.Replica, r *wire.KeyRow, row causal.Row, err error, theirs *causal.Clock,
) *restoration {
	x := m.active
	return &restoration{
		rep: rep, key: r.Key, row: row, in: r.Row, unreadable: err != nil, theirs: theirs, at: x.at,
		watermark: x.watermark, expired: types.ExpiryTime(m.ring.Imports(), r.Key, now+m.drift-skewMargin),
		clockOff: m.clockOff, retired: x.of != nil && x.of.retired,
	}
}

func (r *restoration) compute() {
	row, in := r.row.Flat().Unpacked(), r.in.Flat().Unpacked()
	r.differs = Fingerprint(r.rep, r.key, row, r.at, r.watermark) != Fingerprint(r.rep, r.key, in, r.at, r.watermark)
	r.counts = r.differs && (!r.retired || lacks(in, row)) // otherwise it was merely written after the replica retired
	// The local row may be outdated. If it is not, the other replica merges it, and this one takes the result later.
	if row.AltersUnseen(in) {
		r.waits = true
		return
	}
	// The row's vector deletes omitted versions on every replica, so only a node with a correct clock may omit expired
	// ones. With a skewed clock, a corrupt row is replaced in full, and a row that may have been garbage-collected
	// waits.
	if !r.clockOff {
		in = unexpired(r.rep, row, in, r.expired)
	} else if !r.unreadable && len(unexpired(r.rep, row, in, never).Versions) < len(in.Versions) {
		r.waits = true
		return
	}
	r.Restored = r.rep.Restore(row, in, r.theirs)
}

// holds reports whether what a job has computed still applies. The caller must also check that the key is settled,
// which shows that the replica has processed no write to it that the other owner lacked.
func (r *restoration) holds(rep *causal.Replica, row causal.Row, err error, clockOff bool) bool {
	return rep.ActorID == r.rep.ActorID && causal.Same(row, r.row) && r.unreadable == (err != nil) &&
		rep.Flushed.Equal(&r.rep.Flushed) && clockOff == r.clockOff && !rep.Clock.Meets(&r.fresh)
}

// lacks reports whether an owner's row may have lost a version that a retired replica's row has: one that is neither
// present nor superseded.
func lacks(owner, retired causal.Row) bool {
	owner, retired = owner.Flat().Unpacked(), retired.Flat()
	return slices.ContainsFunc(retired.Versions, func(v causal.Version) bool {
		return owner.Find(v.Dot) == nil && (len(owner.Versions) == 0 || !owner.Vector.Covers(v.Dot))
	})
}

// unexpired returns the other owner's row without the versions that are missing here and had expired by then. Those
// were garbage-collected, or could have been.
func unexpired(rep *causal.Replica, row, in causal.Row, then int64) causal.Row {
	gone := func(v *causal.Version) bool {
		return v.Kind != causal.KindTombstone && !in.Live(v, then) && rep.Clock.Contains(v.Dot) &&
			row.Find(v.Dot) == nil
	}
	var kept []causal.Version
	for i := range in.Versions {
		if !gone(&in.Versions[i]) {
			kept = append(kept, in.Versions[i])
		}
	}
	if len(kept) == len(in.Versions) {
		return in
	}
	return causal.Row{Versions: kept, Vector: in.Vector}
}
