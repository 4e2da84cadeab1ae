package executor

import (
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

// A sync brings only the dot of a value that has expired meanwhile.
func TestAMissedWriteInvalidatesItsKeyEvenWithoutARow(t *testing.T) {
	x := newIdleExecutor(t)
	x.locked(func() {
		if err := x.store.Create(0); err != nil {
			t.Fatal(err)
		}
		x.store.changes.tracked = func() bool { return true }
		x.store.Mark(wire.Ref{Key: []byte("k")}, []causal.Dot{{Actor: 7, Seq: 1}})
		if list := x.store.changes.list; len(list) != 1 || string(list[0].Key) != "k" {
			t.Errorf("the changes are %v", list)
		}
	})
}
