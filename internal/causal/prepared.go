package causal

import "slices"

// Prepared is the result of Replica.Admit for a heavy collection, computed in advance from a Snapshot while the replica
// goes on. While it is listed in Replica.Prepared and still holds, Admit returns it in constant time. Otherwise Admit
// computes the result as usual, so a Prepared never changes an outcome.
type Prepared struct {
	In       Row // the incoming row in the large form; only this very row matches
	Stripped int // local versions that the strip function of Prepare removed

	actor   Actor
	local   Row // that the result is for
	out     Admitted
	fresh   Clock // out.Fresh
	flushed Clock
	hasVoid bool
	stale   bool // the result lacks a local write
}

// Snapshot returns a copy of the replica that shares no memory with it.
func (r *Replica) Snapshot() *Replica {
	return &Replica{
		ActorID: r.ActorID, Clock: r.Clock.Clone(), Flushed: r.Flushed.Clone(), Watermark: slices.Clone(r.Watermark),
	}
}

// Prepare merges the incoming row in, which is large, into the local row. flat is in.Flat(). If strip is not nil, it
// first removes versions from the flat local row. r must be a Snapshot.
func (r *Replica) Prepare(local, in, flat Row, strip func(local, in Row) Row) *Prepared {
	p := &Prepared{In: in, actor: r.ActorID, local: local, flushed: r.Flushed}
	own := local.Flat().Unpacked()
	_, p.hasVoid = r.newestVoid(own, flat)
	if strip != nil {
		all := len(own.Versions)
		own = strip(own, flat)
		p.Stripped = all - len(own.Versions)
	}
	p.out = r.Admit(own, flat)
	p.fresh = ClockOf(p.out.Fresh)
	switch merged := &p.out.Row; {
	case Same(local, *merged):
		*merged = local
	case len(merged.Versions) == len(flat.Versions) && &merged.Versions[0] == &flat.Versions[0] &&
		slices.Equal(merged.Vector, flat.Vector):
		*merged = in
	case !(*merged).NeedsBurial():
		*merged = merged.ToLarge(1)
	}
	return p
}

// Follow accounts for writes to the local row since the result was computed. deltas are those writes in order, and
// local is the row after them. The merged row has seen whatever they follow, so they apply to it as well. The
// exception is a patch whose base the merge has removed, after which the result no longer holds.
func (p *Prepared) Follow(deltas []Row, local Row) {
	if len(deltas) == 0 || p.stale {
		return
	}
	for _, delta := range deltas {
		next, ok := Replay(p.out.Row, delta)
		switch {
		case !ok:
			p.stale = true
			return
		case next.NeedsBurial():
		case p.out.Row.NeedsBurial():
			next = next.Flat()
			next.since = p.out.Row.since
		default:
			next = next.Settled()
		}
		p.out.Row = next
	}
	p.local, p.out.Uncovered = local, true
}

// Holds reports whether the result is still what Admit would compute for the local row. The late-message rule and
// flushes could decide otherwise if the replica has processed or flushed some of the incoming dots since.
func (p *Prepared) Holds(r *Replica, local Row) bool {
	return !p.stale && r.ActorID == p.actor && Same(p.local, local) && r.Flushed.Equal(&p.flushed) &&
		!r.Clock.Meets(&p.fresh)
}

// Admitted returns the result. It must hold for the local row.
func (p *Prepared) Admitted(local Row) Admitted {
	a := p.out
	if a.Changed = !Same(local, a.Row); !a.Changed {
		a.Row = local
	}
	return a
}

// PreparedFor returns the prepared merge of in into the local row, or nil if there is none that holds.
func (r *Replica) PreparedFor(local, in Row) *Prepared {
	if p := r.preparedWith(in); p != nil && p.Holds(r, local) {
		return p
	}
	return nil
}

func (r *Replica) preparedWith(in Row) *Prepared {
	for _, p := range r.Prepared {
		if p.In.Elements == in.Elements {
			return p
		}
	}
	return nil
}
