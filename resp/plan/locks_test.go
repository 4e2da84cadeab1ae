package plan

import (
	"fmt"
	"testing"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// The results of a part.
var (
	granted = wire.Result{Form: types.Int, Int: 1}
	refused = wire.Result{Form: types.Int}
	yield   = wire.Result{Form: types.Null}
	freed   = wire.Result{Form: types.OK}
)

// lockStep is a batch of operations, and their results.
type lockStep struct {
	ops     string
	results []wire.Result
}

func TestATransactionWaitsOnlyWhileItHoldsNoLaterPart(t *testing.T) {
	takeThreeParts(t,
		lockStep{"[try 0 try 1 try 2]", []wire.Result{granted, refused, granted}},
		lockStep{"[release 2 await 1]", []wire.Result{freed, granted}},
		lockStep{"[await 2]", []wire.Result{granted}},
		lockStep{"[try 0 try 1]", []wire.Result{granted, granted}})
}

func TestATransactionTakesAgainAPartThatItLostWhileItWaited(t *testing.T) {
	takeThreeParts(t,
		lockStep{"[try 0 try 1 try 2]", []wire.Result{granted, granted, refused}},
		lockStep{"[await 2]", []wire.Result{granted}},
		lockStep{"[try 0 try 1]", []wire.Result{refused, granted}},
		lockStep{"[release 1 release 2 await 0]", []wire.Result{freed, freed, granted}},
		lockStep{"[try 1 try 2]", []wire.Result{granted, granted}})
}

func TestATransactionThatYieldsWaitsWithoutAnyPart(t *testing.T) {
	takeThreeParts(t,
		lockStep{"[try 0 try 1 try 2]", []wire.Result{granted, granted, refused}},
		lockStep{"[await 2]", []wire.Result{yield}},
		lockStep{"[release 0 release 1 await 0]", []wire.Result{freed, freed, granted}},
		lockStep{"[try 1 try 2]", []wire.Result{granted, granted}})
}

func takeThreeParts(t *testing.T, steps ...lockStep) {
	t.Helper()
	var all wire.LockSet
	for i := range 3 {
		all = append(all, wire.Lock{Slot: ring.SpanAt(i, 4).First()})
	}
	locks := NewLocks(all, types.Local, 1, 4)
	for _, step := range append(steps, lockStep{ops: "[]"}) {
		if got := describeLocks(locks.Next()); got != step.ops {
			t.Fatalf("got %s, want %s", got, step.ops)
		}
		locks.Took(step.results)
	}
	if got := describeLocks(locks.Release()); got != "[release 0 release 1 release 2]" {
		t.Error(got)
	}
}

func describeLocks(ops []wire.Op) string {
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
