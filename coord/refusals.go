package coord

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// refusals are the transactions that this node refused or put off and may still lack, by partition and by the life
// that coordinated them. Of more than MaxOwners lives the earliest is forgotten.
type refusals map[ring.Partition][]refusal

// refusal spans the refused transactions of one life: a dot of the first, and the Seq of one of the last.
type refusal struct {
	first causal.Dot
	last  uint64
}

// note remembers an item that is a transaction, by one of its dots.
func (r refusals) note(p ring.Partition, it *wire.Item) {
	if it.Kind != wire.ItemWriteAll || len(it.Rows) < 2 {
		return
	}
	d := newestOf(it.ActorID, it.Rows[0].Row)
	if d.Seq == 0 {
		return
	}
	list := r[p]
	for i := range list {
		if x := &list[i]; x.first.Actor == d.Actor {
			x.first.Seq, x.last = min(x.first.Seq, d.Seq), max(x.last, d.Seq)
			return
		}
	}
	r[p] = append(list[max(0, len(list)+1-MaxOwners):], refusal{d, d.Seq})
}

// precede reports whether a row of an item may follow one of them. It forgets those that the replica has got since,
// and all where that is nil.
func (r refusals) precede(rep *causal.Replica, p ring.Partition, it *wire.Item) bool {
	list := slices.DeleteFunc(r[p], func(x refusal) bool {
		return rep == nil || rep.Clock.Base(x.first.Actor) >= x.last ||
			x.first.Seq == x.last && rep.Clock.Contains(x.first)
	})
	if len(list) == 0 {
		delete(r, p)
		return false
	}
	r[p] = list
	return slices.ContainsFunc(list, func(x refusal) bool {
		follows := func(in wire.KeyRow) bool { return in.Row.Vector.Covers(x.first) }
		return it.Row.Vector.Covers(x.first) || slices.ContainsFunc(it.Rows, follows)
	})
}
