package plan

import (
	"bytes"
	"slices"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// ReturnsValue reports whether the result of an operation can be as large as its key's value.
func ReturnsValue(op *wire.Op) bool {
	if cmd := op.Code.Command(); cmd != nil {
		return cmd.Flags&types.LargeReply != 0
	}
	return !op.Code.Write() // a group, such as MGET
}

// MustRunAlone reports whether an operation cannot be combined with others.
func MustRunAlone(op *wire.Op) bool { return op.Code.Command().Flags&types.Dots != 0 }

// SameRead reports whether one result answers both operations, which are on one key.
func SameRead(a, b *wire.Op) bool {
	return a.Code == b.Code && !a.Code.Write() && a.Code.Command().Flags&types.Random == 0 &&
		slices.EqualFunc(a.Args, b.Args, bytes.Equal)
}

// Merger combines the operations of a pipeline that use the same key into one types.Chain, which needs only one quorum
// round. A read that repeats the previous operation on its key is not executed: the commands of a pipeline are
// concurrent, so both reads may take effect at the same moment.
//
// The scripts of one slot are combined into one types.Group in the same way.
//
// Indexes count from the first operation of the batch. A Merger reuses its memory after Reset.
type Merger struct {
	followers []follower // in ascending order of at
	ops       []wire.Op  // the merged operations
	res       []wire.Result
	chains    []chain
	byFirst   map[int32]int // index into chains, by the first operation on the key
}

// follower is an operation on a key that an earlier operation uses.
type follower struct {
	at, first int32
	as        int32 // the operation whose result it shares, or -1
}

type chain struct {
	types.Group
	result wire.Result // holds the replies that are not distributed yet
}

// add appends an operation: a script to the group, and a command on one key to the chain that it embeds.
func (c *chain) add(op *wire.Op) {
	if op.Code.Spans() {
		c.Group.Add(op.Code, op.Key, op.Args)
	} else {
		c.Chain.Add(op.Code, op.Args)
	}
}

// Chain declares that operation at uses the key, or for scripts the slot, that operation first was the first to use.
func (m *Merger) Chain(at, first int) { m.Share(at, first, -1) }

// Share is like Chain, but operation at gets the result of operation as and is not executed.
func (m *Merger) Share(at, first, as int) {
	m.followers = append(m.followers, follower{int32(at), int32(first), int32(as)})
}

// Empty reports whether there is nothing to merge.
func (m *Merger) Empty() bool { return len(m.followers) == 0 }

// Rounds returns the round of each operation, or nil if all can be sent at once.
func (m *Merger) Rounds(ops []wire.Op) []Round {
	first := make([]int, len(ops))
	for i := range first {
		first[i] = i
	}
	for _, f := range m.followers {
		first[f.at] = int(f.first)
	}
	rounds := Rounds(len(ops), func(i int) (*wire.Op, int) { return &ops[i], first[i] })
	for _, f := range m.followers {
		if rounds != nil && f.as >= 0 {
			rounds[f.at] = rounds[f.as]
		}
	}
	return rounds
}

// Part returns the indexes of the operations of one round. It tells part, which must be empty, how to merge them.
func (m *Merger) Part(rounds []Round, round Round, part *Merger) (indexes []int) {
	inPart := make([]int, len(rounds))      // the index in the part, by operation
	firstInPart := make([]int, len(rounds)) // that index plus one, by the first operation on the key
	followers := m.followers
	for i := range rounds {
		f := follower{first: int32(i), as: -1}
		if len(followers) > 0 && followers[0].at == int32(i) {
			f, followers = followers[0], followers[1:]
		}
		if rounds[i] != round {
			continue
		}
		at := len(indexes)
		indexes, inPart[i] = append(indexes, i), at
		switch first := firstInPart[f.first] - 1; {
		case first < 0:
			firstInPart[f.first] = at + 1
		case f.as >= 0:
			part.Share(at, first, inPart[f.as])
		default:
			part.Chain(at, first)
		}
	}
	return indexes
}

// Merge returns the operations to execute, which use distinct keys, and the space for their results.
func (m *Merger) Merge(ops []wire.Op) ([]wire.Op, []wire.Result) {
	followers := m.followers
	if m.byFirst == nil {
		m.byFirst = map[int32]int{}
	}
	for _, f := range followers {
		if f.as >= 0 {
			continue
		}
		n, ok := m.byFirst[f.first]
		if !ok {
			n = len(m.chains)
			m.byFirst[f.first] = n
			m.chains = slices.Grow(m.chains, 1)[:n+1]
			m.chains[n].add(&ops[f.first])
		}
		m.chains[n].add(&ops[f.at])
	}
	for i := range ops {
		if len(followers) > 0 && followers[0].at == int32(i) {
			followers = followers[1:]
			continue
		}
		op := ops[i]
		if n, ok := m.byFirst[int32(i)]; ok {
			b := &m.chains[n]
			op.Code, op.Args, op.ReadOne = b.Code, b.Args, op.ReadOne && !b.Code.Write()
		}
		m.ops = append(m.ops, op)
	}
	m.res = slices.Grow(m.res, len(m.ops))[:len(m.ops)]
	return m.ops, m.res
}

// Split gives each of the original operations its result, after the merged ones were executed.
func (m *Merger) Split(res []wire.Result) {
	executed, followers := m.res, m.followers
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
		if n, ok := m.byFirst[first]; ok {
			if int(first) == i {
				m.chains[n].result = res[i]
			}
			res[i] = m.chains[n].result.CutReply()
		}
	}
}

// SharedReads counts the reads that were not executed, by whether they found their key. res is what Split filled.
func (m *Merger) SharedReads(res []wire.Result) (hits, misses int64) {
	for _, f := range m.followers {
		switch {
		case f.as < 0:
		case res[f.at].Form == types.Null:
			misses++
		default:
			hits++
		}
	}
	return hits, misses
}

// Reset prepares the Merger for the next batch.
func (m *Merger) Reset() {
	clear(m.ops)
	clear(m.res)
	clear(m.byFirst)
	for i := range m.chains {
		m.chains[i].Reset()
		m.chains[i].result = wire.Result{}
	}
	m.followers, m.ops, m.res, m.chains = m.followers[:0], m.ops[:0], m.res[:0], m.chains[:0]
}
