package causal

import (
	"encoding/binary"
	"math"
	"slices"
	"strconv"

	"github.com/cespare/xxhash/v2"

	"shoal/internal/tally"
)

// HINCRBY and ZINCRBY add to the number in an element. During a network partition, each side writes a version with its
// own sum, and records what it has added since the last plain write, which both sides saw. When the versions merge, the
// increments of both sides count, and the next write replaces them with one version. If one side did not see a plain
// write or a removal, the increments have no common base, and only the newest version is shown.
//
// The record, called "added" in this package, is the dot of that plain write (zero if the element did not exist)
// followed by a tally.Rolling. That of a hash field may be wrapped in a TTL record: see field_record.go.
// If the plain write was never stored, the dot is that of the first stored increment: see Row.Renumber.

// Increment is what one command adds to an element.
type Increment struct {
	Key []byte
	By  tally.Amount
	// Folds allows forgetting old cells. It needs feature level 3, because earlier releases would count them again.
	Folds bool
}

// Count returns an element's "added" record after an increment, which is written as version v. last is the dot of the
// previous version, or zero if there was none, and had is that version's record, or nil if it was a plain write. A nil
// result means that the sum must be written as a plain value.
func Count(had []byte, last Dot, inc Increment, v Version) []byte {
	var t tally.Rolling
	if len(had) >= baseBytes {
		t, last = tally.DecodeRolling(had[baseBytes:]), baseOf(had)
	}
	t.Add(inc.By, cellOwner(v.Dot.Actor, inc.Key), v.HLC)
	if inc.Folds {
		t.Fold(v.HLC)
	} else if t.Overfull() {
		return nil
	}
	b := binary.BigEndian.AppendUint64(make([]byte, 0, 64), uint64(last.Actor))
	return append(binary.BigEndian.AppendUint64(b, last.Seq), t.Encode()...)
}

// cellOwner returns the ID under which an actor adds to the elements of a key. A concurrent RENAME can leave a record
// under two keys. If the actor continued its cell in both, a merge of the two would count only one continuation.
func cellOwner(a Actor, key []byte) uint64 { return uint64(a) ^ xxhash.Sum64(key) }

const baseBytes = 16

func baseOf(added []byte) Dot {
	if len(added) < baseBytes {
		return Dot{} // never written
	}
	return Dot{Actor(binary.BigEndian.Uint64(added)), binary.BigEndian.Uint64(added[8:])}
}

// withBase returns an incremented version with another base.
func (x element) withBase(base Dot) element {
	x.added = slices.Clone(x.added)
	sum := x.sum()
	binary.BigEndian.PutUint64(sum, uint64(base.Actor))
	binary.BigEndian.PutUint64(sum[8:], base.Seq)
	return x
}

// together returns the newest version x with the increments of the others that have the same base. The sum starts from
// the version that has folded most, because only its value accounts for those cells, and on a tie from the newest. The
// result may lack x's TTL record.
func together(k Kind, x element, others []element) element {
	own := x.sum()
	if len(own) < baseBytes || len(others) == 0 {
		return x
	}
	start, sum := &x, tally.DecodeRolling(own[baseBytes:])
	rest := make([]tally.Rolling, 0, len(others))
	for i := range others {
		o, theirs := &others[i], others[i].sum()
		if len(theirs) < baseBytes || baseOf(theirs) != baseOf(own) {
			continue
		}
		t := tally.DecodeRolling(theirs[baseBytes:])
		if t.Horizon() > sum.Horizon() || t.Horizon() == sum.Horizon() && o.newer(start) {
			start, sum, t = o, t, sum
		}
		rest = append(rest, t)
	}
	var gain tally.Amount
	for i := range rest {
		gain = gain.Plus(sum.Merge(&rest[i]))
	}
	x.value = plus(k, start.value, gain)
	x.added = append(own[:baseBytes:baseBytes], sum.Encode()...)
	return x
}

// plus adds to the value of an element.
func plus(k Kind, value []byte, by tally.Amount) []byte {
	if by.IsZero() {
		return value
	}
	if k == KindSortedSet {
		if len(value) != scoreBytes {
			return value
		}
		more, _ := strconv.ParseFloat(string(by.Append(nil)), 64) // by is always a valid number
		sum := math.Float64frombits(binary.BigEndian.Uint64(value)) + more
		return binary.BigEndian.AppendUint64(nil, math.Float64bits(sum))
	}
	have, ok := tally.OfText(value)
	if !ok {
		return value
	}
	return have.Plus(by).Append(nil)
}
