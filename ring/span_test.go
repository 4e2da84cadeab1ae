package ring

import "testing"

// A slot, its partition and a finer span all agree on the executor.
func TestSpansNest(t *testing.T) {
	const q = 64
	m := NewMap(ClusterID{1}, [32]byte{2}, 1, q, Member{ID: 1, Name: "a", Client: "a:1", Peer: "a:2", Weight: 1})
	for count := 1; count <= MaxSpans; count *= 2 {
		for slot := range Slot(Slots) {
			span, p := SpanAt(SpanIndex(slot, count), count), m.PartitionOfSlot(slot)
			first, end := span.Partitions(q)
			if !span.HasSlot(slot) || !span.Has(p, q) || p < first || p >= end {
				t.Fatalf("%v lacks slot %d or its partition %d", span, slot, p)
			}
			if finest := SpanAt(SpanIndex(slot, MaxSpans), MaxSpans); !span.HasSlot(finest.First()) {
				t.Fatalf("%v is not within %v", finest, span)
			}
		}
	}
}

func TestAMapWithinASpanAssignsOnlyItsPartitions(t *testing.T) {
	m := NewMap(ClusterID{1}, [32]byte{2}, 1, 8, Member{ID: 1, Name: "a", Client: "a:1", Peer: "a:2", Weight: 1})
	within := m.Within(SpanAt(1, 4))
	for p := range Partition(8) {
		if want := p == 2 || p == 3; within.Assigned(p, 1) != want || !m.Assigned(p, 1) {
			t.Errorf("partition %d should be assigned: %v", p, want)
		}
	}
}
