package coord

// opTable holds the waiting operations by ID and in order of arrival. IDs count up and index a ring buffer by their low
// bits; an ID whose slot is still occupied is skipped.
//
// Invariant: a table never uses an ID twice, so a late reply cannot count toward the quorum of another operation.
type opTable struct {
	slots          []*operation // the length is a power of two, and at most half are used
	oldest, newest *operation
	last           uint64 // the newest ID
	n              int
	free           []*operation // ended operations, cleared for reuse
	ids            []uint64     // scratch space for all
}

const minSlots = 64

// add gives an operation its ID.
func (t *opTable) add(p *operation) {
	if 2*t.n >= len(t.slots) {
		t.grow()
	}
	mask := uint64(len(t.slots) - 1)
	for t.last++; t.slots[t.last&mask] != nil; t.last++ {
	}
	p.id = t.last
	t.slots[p.id&mask] = p
	if p.older = t.newest; p.older != nil {
		p.older.newer = p
	} else {
		t.oldest = p
	}
	t.newest = p
	t.n++
}

// reserve returns an ID that no operation has or will get.
func (t *opTable) reserve() uint64 {
	t.last++
	return t.last
}

// renew gives an operation a new ID, so that replies to the old one are ignored.
func (t *opTable) renew(p *operation) {
	t.remove(p)
	p.newer = nil
	t.add(p)
}

// grow doubles the table. IDs that differ in their low bits still differ with one more bit.
func (t *opTable) grow() {
	t.slots = make([]*operation, max(minSlots, 2*len(t.slots)))
	for p := t.oldest; p != nil; p = p.newer {
		t.slots[p.id&uint64(len(t.slots)-1)] = p
	}
}

// find returns the operation with an ID, or nil if it has ended.
func (t *opTable) find(id uint64) *operation {
	if len(t.slots) == 0 {
		return nil
	}
	if p := t.slots[id&uint64(len(t.slots)-1)]; p != nil && p.id == id {
		return p
	}
	return nil
}

func (t *opTable) remove(p *operation) {
	t.slots[p.id&uint64(len(t.slots)-1)] = nil
	if p.older != nil {
		p.older.newer = p.newer
	} else {
		t.oldest = p.newer
	}
	if p.newer != nil {
		p.newer.older = p.older
	} else {
		t.newest = p.older
	}
	t.n--
}

// all iterates over the operations that are waiting now, oldest first. The loop may add and remove operations, but must
// not call all again.
func (t *opTable) all(yield func(*operation) bool) {
	t.ids = t.ids[:0]
	for p := t.oldest; p != nil; p = p.newer {
		t.ids = append(t.ids, p.id)
	}
	for _, id := range t.ids {
		if p := t.find(id); p != nil && !yield(p) {
			return
		}
	}
}
