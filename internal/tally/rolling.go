package tally

import (
	"encoding/binary"
	"slices"
)

// Rolling is the tally of a number that is stored in full beside it, such as a hash field. It serves only to find the
// additions that a concurrent copy of the number has, so it can forget old cells, which is called folding.
//
// An actor keeps adding to one cell, whoever wrote the copy that it continues. A cell's steps encode the HLC of its
// last addition rather than a count, so the actor's latest state wins even if it was built on an outdated copy.
//
// A cell is closed once openCells others have later additions, and folded foldAfter after that. Merging is exact if
// every addition reaches all writers within half of foldAfter: the first half tells the actor that its cell is closed,
// and the second brings its last addition to the writer that folds the cell. Otherwise a merge can miss additions to a
// folded cell, but it never counts one twice.
type Rolling struct {
	tally   Tally
	horizon uint64 // a cell that began at or before this HLC and is absent has been folded
}

const (
	openCells = 8
	foldAfter = 48 * 60 * 60 * 1000 << 16 // two days, as a difference of HLCs
	maxCells  = 128                       // beyond it, cells are folded whatever their age
)

// last returns the HLC of the last addition to a cell of a Rolling. For a cell whose steps are a count, as earlier
// releases write them, it is a lower bound.
func (x *cell) last() uint64 { return x.begun + x.steps - 1 }

// DecodeRolling is the inverse of Encode. No bytes are an empty tally.
func DecodeRolling(b []byte) (r Rolling) {
	rest, _ := r.tally.Join(b, 0)
	r.horizon, _ = binary.Uvarint(rest)
	return r
}

// Encode returns the encoding of a Tally, followed by the horizon if any cell was folded.
func (r *Rolling) Encode() []byte {
	if r.horizon == 0 {
		return r.tally.Encode()
	}
	return binary.AppendUvarint(r.tally.Encode(), r.horizon)
}

// Add records an addition by an actor, at an HLC above all that it has used.
func (r *Rolling) Add(by Amount, actor, hlc uint64) {
	if own := r.tally.newestOf(actor); own != nil && r.isOpen(own) {
		own.steps, own.sum = max(own.last()+1, hlc)-own.begun+1, own.sum.Plus(by)
		return
	}
	r.tally.cells = append(r.tally.cells, cell{life: actor, begun: hlc, steps: 1, sum: by})
}

func (r *Rolling) isOpen(x *cell) bool {
	later := 0
	for i := range r.tally.cells {
		if r.tally.cells[i].last() > x.last() {
			later++
		}
	}
	return later < openCells
}

// Overfull reports whether the tally has more cells than Fold would leave at any time.
func (r *Rolling) Overfull() bool { return len(r.tally.cells) > maxCells }

// Fold forgets the cells that are old enough at the HLC now.
func (r *Rolling) Fold(now uint64) {
	cells := r.tally.cells
	if len(cells) <= openCells {
		return
	}
	lasts := make([]uint64, len(cells))
	for i := range cells {
		lasts[i] = cells[i].last()
	}
	slices.Sort(lasts)
	idle, _ := slices.BinarySearch(lasts, now-min(now, foldAfter))
	keepFrom := lasts[max(0, idle-openCells, len(cells)-maxCells)]
	r.tally.cells = slices.DeleteFunc(cells, func(x cell) bool {
		if x.last() >= keepFrom {
			return false
		}
		r.horizon = max(r.horizon, x.begun)
		return true
	})
}

// Horizon returns the HLC at which the newest folded cell began, or 0 if none was folded.
func (r *Rolling) Horizon() uint64 { return r.horizon }

// Merge takes in the additions that only other has, and returns their sum. The horizon of other must not be later.
func (r *Rolling) Merge(other *Rolling) Amount {
	before := r.tally.Total()
	for _, x := range other.tally.cells {
		same := func(y cell) bool { return y.life == x.life && y.begun == x.begun }
		if x.begun > r.horizon || slices.ContainsFunc(r.tally.cells, same) {
			r.tally.take(x)
		}
	}
	return r.tally.Total().Minus(before)
}
