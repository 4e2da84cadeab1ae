package coord

import "math"

// opTable holds the waiting operations by ID, and in a list. IDs count up and index a ring buffer by their low bits; an
// ID whose slot is still occupied is skipped. Some operations are held as briefs, and every method that returns
// operations expands those first.
//
// Invariant: a table never uses an ID twice, so a late reply cannot count toward the quorum of another operation.
type opTable struct {
	slots          []opSlot     // the length is a power of two, and at most half are used
	oldest, newest *operation   // in order of arrival or expansion; see first
	last           uint64       // the newest ID
	n              int          // operations and briefs
	free           []*operation // ended operations, cleared for reuse
	ids            []uint64     // scratch space for all

	expand     func(*brief) *operation
	briefs     int
	briefsDue  int64 // no brief is due earlier
	freeBriefs []*brief
}

// opSlot is an operation or a brief. It is free if its id is 0.
type opSlot struct {
	id    uint64
	p     *operation
	brief *brief
	due   int64 // when the brief has a hedge or its deadline
}

const minSlots = 64

// add gives an operation its ID.
func (t *opTable) add(p *operation) { t.link(t.occupy(), p) }

// occupy returns the slot of a new ID.
func (t *opTable) occupy() *opSlot {
	if 2*t.n >= len(t.slots) {
		t.grow()
	}
	for t.last++; t.slot(t.last).id != 0; t.last++ {
	}
	s := t.slot(t.last)
	s.id = t.last
	t.n++
	return s
}

func (t *opTable) slot(id uint64) *opSlot { return &t.slots[id&uint64(len(t.slots)-1)] }

func (t *opTable) link(s *opSlot, p *operation) {
	p.id, s.p = s.id, p
	if p.older = t.newest; p.older != nil {
		p.older.newer = p
	} else {
		t.oldest = p
	}
	t.newest = p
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
	old := t.slots
	t.slots = make([]opSlot, max(minSlots, 2*len(old)))
	for _, s := range old {
		if s.id != 0 {
			*t.slot(s.id) = s
		}
	}
}

// find returns the operation with an ID, or nil if it has ended.
func (t *opTable) find(id uint64) *operation {
	if len(t.slots) == 0 || t.slot(id).id != id {
		return nil
	}
	s := t.slot(id)
	if s.brief != nil {
		t.expandSlot(s)
	}
	return s.p
}

func (t *opTable) remove(p *operation) {
	*t.slot(p.id) = opSlot{}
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

// first returns the head of the list of all operations.
func (t *opTable) first() *operation {
	t.expandDue(math.MaxInt64)
	return t.oldest
}

// all iterates over the operations that are waiting now. The loop may add and remove operations, but must not call all
// or expanded again.
//
// An operation whose proposal holds up others comes after them. The end of its vote continues them, and may give them
// new IDs, so they would otherwise miss the event that the loop delivers.
func (t *opTable) all(yield func(*operation) bool) {
	var holding []uint64
	t.ids = t.ids[:0]
	for p := t.first(); p != nil; p = p.newer {
		if vote := p.attempt.proposal; vote != nil && len(vote.waiting) > 0 {
			holding = append(holding, p.id)
		} else {
			t.ids = append(t.ids, p.id)
		}
	}
	t.ids = append(t.ids, holding...)
	t.visit(yield)
}

// expanded is all without the briefs, in the order of the list.
func (t *opTable) expanded(yield func(*operation) bool) {
	t.ids = t.ids[:0]
	for p := t.oldest; p != nil; p = p.newer {
		t.ids = append(t.ids, p.id)
	}
	t.visit(yield)
}

// visit yields the operations in ids that have not ended.
func (t *opTable) visit(yield func(*operation) bool) {
	for _, id := range t.ids {
		if p := t.find(id); p != nil && !yield(p) {
			return
		}
	}
}

// addBrief returns an empty brief, which is expanded when it is due, and its ID.
func (t *opTable) addBrief(due int64) (*brief, uint64) {
	s := t.occupy()
	if n := len(t.freeBriefs); n > 0 {
		s.brief, t.freeBriefs = t.freeBriefs[n-1], t.freeBriefs[:n-1]
	} else {
		s.brief = new(brief)
	}
	s.due, t.briefsDue = due, min(t.briefsDue, due)
	t.briefs++
	return s.brief, s.id
}

// findBrief returns the operation with an ID if it is still a brief, and otherwise nil.
func (t *opTable) findBrief(id uint64) *brief {
	if t.briefs == 0 || t.slot(id).id != id {
		return nil
	}
	return t.slot(id).brief
}

// removeBrief ends the brief with an ID.
func (t *opTable) removeBrief(id uint64) {
	s := t.slot(id)
	t.dropBrief(s)
	*s = opSlot{}
	t.n--
}

func (t *opTable) expandSlot(s *opSlot) {
	t.link(s, t.expand(s.brief))
	t.dropBrief(s)
}

func (t *opTable) dropBrief(s *opSlot) {
	*s.brief = brief{}
	if len(t.freeBriefs) < maxFree {
		t.freeBriefs = append(t.freeBriefs, s.brief)
	}
	s.brief = nil
	t.briefs--
}

// expandDue expands the briefs that are due at now.
func (t *opTable) expandDue(now int64) {
	if t.briefs == 0 || now < t.briefsDue {
		return
	}
	t.briefsDue = math.MaxInt64
	for i := range uint64(len(t.slots)) {
		switch s := t.slot(t.last + 1 + i); { // the oldest first
		case s.brief == nil:
		case now >= s.due:
			t.expandSlot(s)
		default:
			t.briefsDue = min(t.briefsDue, s.due)
		}
	}
}
