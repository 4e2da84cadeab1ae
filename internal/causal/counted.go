package causal

import (
	"encoding/binary"
	"math"
	"strconv"

	"shoal/internal/tally"
)

// HINCRBY and ZINCRBY add to a number in an element. On two sides of a cut each writes a version with its own sum, and
// with what it has added since the last plain write, which both had seen: so when the versions meet, what both sides
// have added counts. The next write replaces them by one. A plain write, or a removal, that one side had not seen is no
// base for its additions: then the newest version is shown alone.
//
// What was added is the dot of that plain write, zero where there was no element, and a tally.

// lives in one tally: beyond them a sum becomes a plain value.
const countedMost = 16

// Count is what was added to an element after one more addition, which is version v. last is the dot of the version
// before, zero where there was none, and had what was added to its value, nil where that was written. nil: the sum is
// to be written as a plain value.
func Count(had []byte, last Dot, by tally.Amount, v Version) []byte {
	var t tally.Tally
	if len(had) >= baseBytes {
		t.Join(had[baseBytes:], uint64(last.Actor))
		last = baseOf(had)
	}
	t.Add(by, uint64(v.Dot.Actor), v.HLC)
	if t.Len() > countedMost {
		return nil
	}
	b := binary.BigEndian.AppendUint64(make([]byte, 0, 64), uint64(last.Actor))
	return append(binary.BigEndian.AppendUint64(b, last.Seq), t.Encode()...)
}

const baseBytes = 16

func baseOf(added []byte) Dot {
	if len(added) < baseBytes {
		return Dot{} // nobody writes this
	}
	return Dot{Actor(binary.BigEndian.Uint64(added)), binary.BigEndian.Uint64(added[8:])}
}

// Together is what several live versions of one element show, what was added to that, and the dot for Count.
func Together(versions []Version) (value, added []byte, last Dot) {
	list := make([]element, len(versions))
	newest := 0
	for i := range versions {
		if _, list[i] = versions[i].element(); list[i].newer(&list[newest]) {
			newest = i
		}
	}
	list[0], list[newest] = list[newest], list[0]
	x := together(versions[0].Kind, list[0], list[1:])
	return x.value, x.added, x.dot
}

// together is the newest version with what others have added besides. No life's version then shows that its part of the
// tally is all that it has added, so that each begins another.
func together(k Kind, x element, others []element) element {
	if len(x.added) < baseBytes || len(others) == 0 {
		return x
	}
	var t tally.Tally
	t.Join(x.added[baseBytes:], 0)
	own := t.Total()
	for i := range others {
		if o := &others[i]; len(o.added) >= baseBytes && baseOf(o.added) == baseOf(x.added) {
			t.Join(o.added[baseBytes:], 0)
		}
	}
	x.value, x.dot = plus(k, x.value, t.Total().Minus(own)), Dot{}
	x.added = append(append([]byte{}, x.added[:baseBytes]...), t.Encode()...)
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
		more, _ := strconv.ParseFloat(string(by.Append(nil)), 64) // it is a number
		sum := math.Float64frombits(binary.BigEndian.Uint64(value)) + more
		return binary.BigEndian.AppendUint64(nil, math.Float64bits(sum))
	}
	have, ok := tally.OfText(value)
	if !ok {
		return value
	}
	return have.Plus(by).Append(nil)
}
