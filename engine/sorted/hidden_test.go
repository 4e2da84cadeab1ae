package sorted

import (
	"sync/atomic"
	"testing"
)

// Recovery hides each partition once for every flush in the log.
func TestHidingAHiddenPartitionCopiesNothing(t *testing.T) {
	h := Hidden{ingests: new(atomic.Int64)}
	h.Set(1, true)
	h.Set(2, true)
	if n := testing.AllocsPerRun(10, func() { h.Set(1, true) }); n != 0 {
		t.Errorf("it allocates %v times", n)
	}
	h.Set(2, false)
	if !h.Has(1) || h.Has(2) {
		t.Errorf("hidden: partition 1 %v, partition 2 %v", h.Has(1), h.Has(2))
	}
}
