package evict

import (
	"fmt"
	"slices"
	"testing"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// batchOf returns n operations that weigh 100 if they may add data.
func batchOf(command string, n int) []wire.Op {
	return slices.Repeat([]wire.Op{{Code: types.Named(command), Key: make([]byte, 100-rowOverhead)}}, n)
}

func TestGateSplitsALargeBatch(t *testing.T) {
	var g Gate
	g.SetWindow(250)
	if _, ok := g.Enter(0, 1, batchOf("set", 5)); ok {
		t.Fatal("a batch larger than the window passed")
	}
	if _, ok := g.Enter(0, 2, batchOf("set", 1)); ok {
		t.Fatal("a later batch overtook")
	}
	var got []string
	for g.Waiting() {
		weight := int64(0)
		for p, ok := g.Next(0); ok; p, ok = g.Next(0) {
			got, weight = append(got, fmt.Sprint(p.Token, p.First, len(p.Ops))), weight+p.Weight
		}
		g.Finish(weight)
		got = append(got, "|")
	}
	if want := []string{"1 0 3", "|", "1 3 2", "2 0 1", "|"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestGateRunsThePiecesOfAnOrderedBatchOneAfterAnother(t *testing.T) {
	g := Gate{Ordered: ring.OneDatabase(0)}
	g.SetWindow(250)
	g.Enter(0, 1, batchOf("set", 5))
	first, _ := g.Next(0)
	g.SetWindow(1000)
	for _, now := range []int64{0, maxHold} {
		if _, ok := g.Next(now); ok {
			t.Errorf("at %d, the second piece passed before the first had ended", now)
		}
	}
	g.Finish(first.Weight)
	if p, ok := g.Next(maxHold); !ok || p.First != 3 || len(p.Ops) != 2 {
		t.Errorf("the second piece is %+v", p)
	}
}

func TestClosedGateHoldsOnlyGrowingWritesAndNotForever(t *testing.T) {
	var g Gate
	g.SetWindow(250)
	g.Close(0, func([]byte) bool { return true })
	for command, want := range map[string]bool{"get": true, "del": true, "hdel": true, "set": false, "hset": false} {
		if _, ok := g.Enter(0, 1, batchOf(command, 5)); ok != want {
			t.Errorf("%s passed: %v", command, ok)
		}
	}
	if _, ok := g.Next(maxHold - 1); ok {
		t.Error("a write passed the closed gate")
	}
	for range 2 {
		if p, _ := g.Next(maxHold); len(p.Ops) != 5 {
			t.Errorf("%d overdue operations passed", len(p.Ops))
		}
	}
}

func TestAnOverfullOwnerHoldsBackOnlyWritesToItsKeys(t *testing.T) {
	var g Gate
	g.SetWindow(250)
	held := []wire.Op{{Code: types.Named("set"), Key: []byte("held")}}
	weight, _ := g.Enter(0, 1, batchOf("set", 2))
	g.Enter(0, 2, held)
	g.Enter(0, 3, batchOf("set", 1))
	g.Close(0, func(key []byte) bool { return string(key) == "held" })
	g.Finish(weight)
	if p, ok := g.Next(0); !ok || p.Token != 3 {
		t.Fatalf("got %+v, want the batch behind the blocked one", p)
	}
	if _, ok := g.Enter(1, 4, batchOf("set", 1)); !ok {
		t.Error("a new write to another key waits")
	}
	g.Finish(200)
	g.Enter(maxHold-1, 5, batchOf("set", 3))
	if p, _ := g.Next(maxHold - 1); p.Token != 5 {
		t.Fatalf("got %+v, want the last batch", p)
	}
	if p, _ := g.Next(maxHold); p.Token != 2 {
		t.Errorf("got %+v, want the overdue batch although others pass", p)
	}
}

func TestWritesPassWhenTheirOwnerHasCaughtUp(t *testing.T) {
	var g Gate
	g.Close(0, func([]byte) bool { return true })
	g.Enter(0, 1, batchOf("set", 1))
	g.Close(1, nil)
	if _, ok := g.Next(1); !ok {
		t.Error("the write still waits")
	}
}
