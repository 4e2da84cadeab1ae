package plan

import (
	"fmt"
	"testing"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

func TestATransactionWaitsOnlyWhileItHoldsNoLaterPart(t *testing.T) {
	var all wire.LockSet
	for i := range 3 {
		all = append(all, wire.Lock{Slot: ring.SpanAt(i, 4).First()})
	}
	locks := NewLocks(all, types.Local, 1, 4)
	steps := []struct {
		ops     string
		granted []int64
	}{
		{"[try 0 try 1 try 2]", []int64{1, 0, 1}},
		{"[release 2 await 1]", []int64{0, 1}},
		{"[await 2]", []int64{1}},
		{"[]", nil},
	}
	describe := func(ops []wire.Op) string {
		var words []any
		for i := range ops {
			verb := "try"
			if ops[i].Code == wire.OpUnlock {
				verb = "release"
			} else if wire.PartOfLocks(&ops[i]).Waits {
				verb = "await"
			}
			words = append(words, verb, ring.SpanIndex(ops[i].Slot, 4))
		}
		return fmt.Sprint(words)
	}
	for _, step := range steps {
		if got := describe(locks.Next()); got != step.ops {
			t.Fatalf("got %s, want %s", got, step.ops)
		}
		var results []wire.Result
		for _, token := range step.granted {
			results = append(results, wire.Result{Int: token})
		}
		locks.Took(results)
	}
	if got := describe(locks.Release()); got != "[release 0 release 1 release 2]" {
		t.Error(got)
	}
}
