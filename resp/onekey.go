package resp

import (
	"bytes"
	"slices"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// Several operations of a batch may be on one key. They are executed as one, in their order (see types.Chain), so that
// a pipeline on one key takes one quorum and not one after the other. A read that repeats the one before it on its key
// is not executed at all: all of a pipeline is under way together, so its reads may be taken to happen at one time.

// follower says that an operation is on the key of an earlier one, the first on that key. Operations count from the
// batch's first, and at grows from one follower to the next.
type follower struct {
	at, first int32
	as        int32 // it repeats this operation, and has its result; -1: it does not
}

// follow takes ops[i] into the running batch, where the key is s, if it can be executed as one with those before it.
func (v *Batch) follow(i int, s *keySlot) bool {
	last, op := &v.ops[s.last], &v.ops[i]
	f := follower{at: int32(i - v.done), first: s.idx - int32(v.done), as: -1}
	switch {
	case i-v.done >= batchOps:
		return false
	case sameRead(last, op):
		f.as = s.last - int32(v.done)
	case alone(last) || alone(op) || !v.fits(i):
		return false
	default:
		s.last = int32(i)
	}
	v.followers = append(v.followers, f)
	return true
}

// sameRead reports whether one result answers both operations, which are on one key.
func sameRead(a, b *wire.Op) bool {
	return a.Code == b.Code && !a.Code.Write() && a.Code.Command().Flags&types.Chance == 0 &&
		slices.EqualFunc(a.Args, b.Args, bytes.Equal)
}

// alone reports whether an operation cannot be part of a chain.
func alone(op *wire.Op) bool { return op.Code.Command().Flags&types.Dots != 0 }

// grouping is what a batch with followers is executed by. Its memory is used again.
type grouping struct {
	ops     []wire.Op // those that are executed
	res     []wire.Result
	chains  []chainOf
	byFirst map[int32]int // the chain of a key, by its first operation
}

type chainOf struct {
	types.Chain
	result wire.Result // with the replies that are not given out yet
}

// execGrouped runs the running batch when some of its operations are followers.
func (v *Batch) execGrouped(ops []wire.Op, res []wire.Result) {
	g := &v.grouping
	g.gather(ops, v.followers)
	g.res = slices.Grow(g.res, len(g.ops))[:len(g.ops)]
	v.conn.exec(g.ops, g.res)
	v.learn(g.res)
	g.spread(res, v.followers)
	v.countShared(res)
	v.followers = v.followers[:0]
	clear(g.ops)
	clear(g.res)
	clear(g.byFirst)
	for i := range g.chains {
		g.chains[i].Reset()
		g.chains[i].result = wire.Result{}
	}
	g.ops, g.res, g.chains = g.ops[:0], g.res[:0], g.chains[:0]
}

// countShared counts the reads that were not executed.
func (v *Batch) countShared(res []wire.Result) {
	hits, misses := int64(0), int64(0)
	for _, f := range v.followers {
		switch {
		case f.as < 0:
		case res[f.at].Form == types.Null:
			misses++
		default:
			hits++
		}
	}
	if hits+misses > 0 {
		v.conn.srv.stats.SharedHits.Add(hits)
		v.conn.srv.stats.SharedMisses.Add(misses)
	}
}

// gather makes the operations that are executed.
func (g *grouping) gather(ops []wire.Op, followers []follower) {
	if g.byFirst == nil {
		g.byFirst = map[int32]int{}
	}
	for _, f := range followers {
		if f.as >= 0 {
			continue
		}
		n, ok := g.byFirst[f.first]
		if !ok {
			n = len(g.chains)
			g.byFirst[f.first] = n
			g.chains = slices.Grow(g.chains, 1)[:n+1]
			g.chains[n].Add(ops[f.first].Code, ops[f.first].Args)
		}
		g.chains[n].Add(ops[f.at].Code, ops[f.at].Args)
	}
	for i := range ops {
		if len(followers) > 0 && followers[0].at == int32(i) {
			followers = followers[1:]
			continue
		}
		op := ops[i]
		if n, ok := g.byFirst[int32(i)]; ok {
			b := &g.chains[n]
			op.Code, op.Args, op.ReadOne = b.Code, b.Args, op.ReadOne && !b.Code.Write()
		}
		g.ops = append(g.ops, op)
	}
}

// spread gives every operation its result.
func (g *grouping) spread(res []wire.Result, followers []follower) {
	executed := g.res
	for i := range res {
		first := int32(i)
		if len(followers) > 0 && followers[0].at == first {
			f := followers[0]
			followers = followers[1:]
			if f.as >= 0 {
				res[i] = res[f.as]
				continue
			}
			first = f.first
		} else {
			res[i], executed = executed[0], executed[1:]
		}
		if n, ok := g.byFirst[first]; ok {
			if int(first) == i {
				g.chains[n].result = res[i]
			}
			res[i] = g.chains[n].result.CutReply()
		}
	}
}
