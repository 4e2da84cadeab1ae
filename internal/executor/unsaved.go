package executor

import "sort"

// writeHistory counts the writes that the store has taken, and remembers how many there were at earlier times. A
// backup reports only when it has ended at which time it began.
type writeHistory struct {
	total int64
	marks []writeMark // oldest first
	saved writeMark   // for the last time that since was asked about, which thin must not move
}

type writeMark struct{ at, total int64 } // at is in unix ms

const (
	// markSpread is how many times older a mark is, at least, than the gap that thin leaves before it is long.
	markSpread = 8
	// maxMarks is more than twice what thin leaves of a history of any length.
	maxMarks = 2048
)

// unmarked reports whether there have been writes since the last mark.
func (h *writeHistory) unmarked() bool {
	return h.total > 0 && (len(h.marks) == 0 || h.marks[len(h.marks)-1].total < h.total)
}

// mark records that all writes so far have happened by now.
func (h *writeHistory) mark(now int64) {
	if n := len(h.marks); n > 0 && h.marks[n-1].at >= now { // also if the clock was set back
		h.marks[n-1].total = h.total
		return
	}
	if len(h.marks) == maxMarks {
		h.thin(now)
	}
	h.marks = append(h.marks, writeMark{now, h.total})
}

// thin drops marks, so that the gaps between the others grow with their age.
func (h *writeHistory) thin(now int64) {
	kept, last := h.marks[:1], len(h.marks)-1
	for i := 1; i < last; i++ {
		if next := h.marks[i+1].at; next-kept[len(kept)-1].at > (now-next)/markSpread {
			kept = append(kept, h.marks[i])
		}
	}
	h.marks = append(kept, h.marks[last])
}

// since returns the number of writes from a time on. It may include some from shortly before.
func (h *writeHistory) since(at int64) int64 {
	if at != h.saved.at {
		h.saved = writeMark{at: at}
		if i := sort.Search(len(h.marks), func(i int) bool { return h.marks[i].at >= at }); i > 0 {
			h.saved.total = h.marks[i-1].total
		}
	}
	return h.total - h.saved.total
}
