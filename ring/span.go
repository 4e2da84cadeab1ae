package ring

// MaxSpans is the most executors that a node can have. Each database other than 0 then has its own.
const MaxSpans = Databases

// Span is one of Count equal, contiguous ranges of slots: the part of the ring that one of a node's executors serves.
// Count is a power of two and at most Q, so a partition lies in one span, and of two spans that overlap, one contains
// the other. The zero Span is the whole ring.
type Span struct{ Index, Count uint8 }

// ValidSpanCount reports whether the ring can be divided into a number of spans.
func ValidSpanCount(n int) bool { return n >= 1 && n <= MaxSpans && n&(n-1) == 0 }

// SpanAt returns one of count spans.
func SpanAt(index, count int) Span {
	if count <= 1 {
		return Span{}
	}
	return Span{uint8(index), uint8(count)}
}

// SpanIndex returns which of count spans has a slot.
func SpanIndex(slot Slot, count int) int { return int(slot) * count / Slots }

// Of returns the number of spans of this size.
func (s Span) Of() int { return max(1, int(s.Count)) }

// IsFirst reports whether the span begins at slot 0. Its executor also does what concerns no slot.
func (s Span) IsFirst() bool { return s.Index == 0 }

// First returns the span's first slot.
func (s Span) First() Slot { return Slot(int(s.Index) * Slots / s.Of()) }

// HasSlot reports whether a slot is in the span.
func (s Span) HasSlot(slot Slot) bool { return SpanIndex(slot, s.Of()) == int(s.Index) }

// Has reports whether one of q partitions is in the span.
func (s Span) Has(p Partition, q int) bool { return int(p)*s.Of()/q == int(s.Index) }

// HasDatabase reports whether the span has a database's home partition, and so its Raft group.
func (s Span) HasDatabase(db int) bool { return db*s.Of()/Databases == int(s.Index) }

// Partitions returns the span's part of q partitions, from first up to but not including end.
func (s Span) Partitions(q int) (first, end Partition) {
	return Partition(int(s.Index) * q / s.Of()), Partition((int(s.Index) + 1) * q / s.Of())
}

// Parts returns the spans into which a division of the ring by count cuts s, or nil if it does not cut it.
func (s Span) Parts(count int) (parts []Span) {
	each := count / s.Of()
	for i := 0; each > 1 && i < each; i++ {
		parts = append(parts, SpanAt(int(s.Index)*each+i, count))
	}
	return parts
}

// Within returns the map as the executor of a span sees it: nobody has a role in the partitions of other spans. The
// result is no ring map: it must not be stored, sent or succeeded.
func (m *Map) Within(s Span) *Map {
	if s == (Span{}) {
		return m
	}
	view := *m
	view.span = s
	return &view
}

// Span returns the span that Within was given.
func (m *Map) Span() Span { return m.span }

// hides reports whether a partition is outside the span of a view.
func (m *Map) hides(p Partition) bool { return m.span.Count != 0 && !m.span.Has(p, m.Q) }
