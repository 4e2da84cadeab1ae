package tally

import (
	"encoding/binary"
	"slices"

	"shoal/internal/binread"
)

// Tally is what has been added to a key: a cell for each life that has, and how much of that a write or a DEL has done
// away with. Every version of a key that has been counted on carries one, with all that its writer had seen, so that
// any version may be replaced as a whole; of several versions the tallies join. It does not matter in which order, nor
// how often one comes.
type Tally struct {
	cells []cell
	Until uint64 // of a count: the hlc of the write that said when the key ends, 0: none has. The newest has the say
}

// cell is what one life has added since it began the cell. Nobody else adds to it.
type cell struct {
	life  uint64
	begun uint64 // hlc of the first addition: with life it names the cell
	steps uint64 // additions
	sum   Amount
	past  uint64 // steps, when it was written over or deleted; 0: never
	gone  Amount // sum, then

	known uint64 // steps, by the life's own versions: not encoded
}

// counts is what the cell adds to the value.
func (x *cell) counts() Amount {
	if x.steps <= x.past {
		return Amount{}
	}
	return x.sum.Minus(x.gone)
}

// Join takes in a tally's encoding, in a version that was written by a life, and returns what is behind it. Of a
// malformed encoding, it takes only the complete cells.
func (t *Tally) Join(b []byte, by uint64) (rest []byte, ok bool) {
	r := binread.New(b)
	t.Until = r.Uvarint()
	for n := r.Uvarint(); n > 0; n-- {
		x := readCell(r)
		if r.Failed() {
			break
		}
		if x.life == by {
			x.known = x.steps
		}
		t.take(x)
	}
	return r.Rest(), !r.Failed()
}

func (t *Tally) take(x cell) {
	switch {
	case x.life == foldedLife:
		t.takeFolded(x)
		return
	case x.life < t.horizon():
		return
	}
	for i := range t.cells {
		if have := &t.cells[i]; have.life == x.life && have.begun == x.begun {
			if x.steps > have.steps {
				have.steps, have.sum = x.steps, x.sum
			}
			if x.past > have.past {
				have.past, have.gone = x.past, x.gone
			}
			have.known = max(have.known, x.known)
			return
		}
	}
	t.cells = append(t.cells, x)
}

// End does away with all that was added.
func (t *Tally) End() {
	for i := range t.cells {
		if x := &t.cells[i]; x.steps > x.past {
			x.past, x.gone = x.steps, x.sum
		}
	}
}

// Add adds for a life, at an hlc that it has not used. The newest cell of the life goes on if a version of its own
// shows that it is complete: what others tell of it may be old. Else a cell begins.
func (t *Tally) Add(by Amount, life uint64, hlc uint64) {
	if own := t.newestOf(life); own != nil && own.known == own.steps {
		own.steps, own.sum = own.steps+1, own.sum.Plus(by)
		return
	}
	t.cells = append(t.cells, cell{life: life, begun: hlc, steps: 1, sum: by})
}

// newestOf returns the cell that an actor began last, or nil if it has none.
func (t *Tally) newestOf(actor uint64) (own *cell) {
	for i := range t.cells {
		if x := &t.cells[i]; x.life == actor && (own == nil || x.begun > own.begun) {
			own = x
		}
	}
	return own
}

func (t *Tally) Total() (sum Amount) {
	for i := range t.cells {
		sum = sum.Plus(t.cells[i].counts())
	}
	return sum
}

// The encoding: until, number of cells, and of each the life, begun, steps, sum, past and, if that is not 0, gone.

func (t *Tally) Encode() []byte { return t.Append(make([]byte, 0, t.UsualSize())) }

// UsualSize returns a size that the encoding exceeds only for fractions and very large numbers.
func (t *Tally) UsualSize() int { return 16 + 28*len(t.cells) }

// Append appends the encoding.
func (t *Tally) Append(b []byte) []byte {
	b = binary.AppendUvarint(binary.AppendUvarint(b, t.Until), uint64(len(t.cells)))
	for i := range t.cells {
		x := &t.cells[i]
		b = binary.BigEndian.AppendUint64(b, x.life)
		b = binary.AppendUvarint(binary.AppendUvarint(b, x.begun), x.steps)
		b = binary.AppendUvarint(x.sum.encode(b), x.past)
		if x.past != 0 {
			b = x.gone.encode(b)
		}
	}
	return b
}

func readCell(r *binread.Reader) (x cell) {
	x.life, x.begun, x.steps = r.Uint64(), r.Uvarint(), r.Uvarint()
	x.sum = readAmount(r)
	if x.past = r.Uvarint(); x.past != 0 {
		x.gone = readAmount(r)
	}
	return x
}

// Reset makes an empty tally.
func (t *Tally) Reset() { t.cells, t.Until = t.cells[:0], 0 }

// Begun returns the timestamp of the oldest addition in an encoded tally, and the bytes after the tally.
func Begun(b []byte) (hlc uint64, rest []byte) {
	r := binread.New(b)
	r.Uvarint()
	for n := r.Uvarint(); n > 0; n-- {
		x := readCell(r)
		if r.Failed() {
			break
		}
		if hlc == 0 || x.begun < hlc {
			hlc = x.begun
		}
	}
	return hlc, r.Rest()
}

// Cancelled reports whether End has cancelled any addition.
func (t *Tally) Cancelled() bool {
	return slices.ContainsFunc(t.cells, func(x cell) bool { return x.past != 0 })
}

// AllCancelled reports whether End has cancelled every addition.
func (t *Tally) AllCancelled() bool {
	return !slices.ContainsFunc(t.cells, func(x cell) bool { return x.steps > x.past })
}
