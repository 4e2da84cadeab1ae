package coord

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// refusals are the transactions that this node has refused or buffered and may still lack, by partition and by the
// actor that coordinated them. Beyond MaxOwners actors, the oldest entry is dropped.
type refusals map[ring.Partition][]refusal

// refusal spans one actor's refused transactions: a dot of the first, and the Seq of a dot of the last.
type refusal struct {
	first causal.Dot
	last  uint64
}

// note records a message by one of its dots, if it is a transaction.
func (r refusals) note(p ring.Partition, it *wire.Message) {
	if it.Kind != wire.MsgWriteAll || len(it.Rows) < 2 {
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

// precede reports whether a row in a message may follow a refused transaction. It forgets those that the replica has
// received since, or all of them if rep is nil.
func (r refusals) precede(rep *causal.Replica, p ring.Partition, it *wire.Message) bool {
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
