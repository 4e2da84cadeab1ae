package evict

import (
	"fmt"
	"slices"
	"testing"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

const limit = 1_920_000

// divide returns the bytes of the quotas of three nodes that hold the given amounts.
func divide(held ...int64) (quotas []int64) {
	var b Budget
	var replicas []Replica
	data := int64(0)
	for i, n := range held {
		replicas, data = append(replicas, Replica{ring.Partition(i), ring.NodeID(i + 1), Holding{n, 1}}), data+n
	}
	b.Configure(0, limit, true, data)
	for _, q := range b.Divide(0, []ring.NodeID{1, 2, 3}, replicas) {
		quotas = append(quotas, q.Bytes)
	}
	return quotas
}

func TestLimitIsDivided(t *testing.T) {
	for _, c := range []struct{ held, want []int64 }{
		{[]int64{limit / 2, 0, 0}, []int64{limit, limit / 2, limit / 2}},
		{[]int64{limit, 0, 0}, []int64{limit + 10_000, 10_000, 10_000}},
		{[]int64{limit, limit / 2, limit / 2}, []int64{limit / 2, limit / 4, limit / 4}},
	} {
		if got := divide(c.held...); !slices.Equal(got, c.want) {
			t.Errorf("holding %v: got %v, want %v", c.held, got, c.want)
		}
	}
}

func TestMemoryMovesToTheCoordinatorThatWrites(t *testing.T) {
	held := []int64{0, limit / 2, limit / 2}
	for range 2000 {
		q := divide(held...)
		held = []int64{q[0], min(held[1], q[1]), min(held[2], q[2])}
		if sum := held[0] + held[1] + held[2]; sum > limit+limit/headroomPart {
			t.Fatalf("%v exceeds the headroom", held)
		}
	}
	if held[0] < limit*95/100 {
		t.Errorf("the shares are %v", held)
	}
}

func TestStates(t *testing.T) {
	var b Budget
	check := func(now, data, keys int64, want State) {
		t.Helper()
		if b.Observe(now, data) {
			b.Divide(now, []ring.NodeID{1}, []Replica{{0, 1, Holding{data, keys}}})
		}
		if got := b.State(now); got != want {
			t.Errorf("%d bytes at %d: got %+v, want %+v", data, now, got, want)
		}
	}
	b.Configure(0, limit, true, 0)
	check(0, limit, 0, State{})
	check(1, limit+1, 1, State{Evicts: true})
	check(2, 2*limit, 1, State{Evicts: true, Overfull: true})
	check(2+stuckAfter, 2*limit, 1, State{Evicts: true, Short: true})
	check(6000, 2*limit-1, 1, State{Evicts: true, Overfull: true})
	check(6100, 2*limit-1, 0, State{Short: true})

	b.Configure(7000, limit, true, 4*limit) // a lowered limit: writes get half of what is freed
	check(7000, 3*limit, 1, State{Evicts: true})
	check(7001, 3*limit+limit/2, 1, State{Evicts: true})
	check(7002, 3*limit+limit/2+1, 1, State{Evicts: true, Overfull: true})

	b.Configure(8000, limit, false, 0)
	check(8000, limit+1, 1, State{Short: true})
}

func TestPoolKeepsTheBest(t *testing.T) {
	var p pool
	key := make([]byte, 1)
	for i := range 200 {
		key[0] = byte(i * 37 % 100)
		p.offer(Candidate{Ref: wire.Ref{Key: key}, Score: int64(key[0])})
	}
	for want := 99; want > 99-poolSize; want-- {
		if c, ok := p.take(); !ok || int(c.Key[0]) != want {
			t.Fatalf("got %+v, want key %d", c, want)
		}
	}
	if _, ok := p.take(); ok {
		t.Error("the pool has too many candidates")
	}
}

// fakeStore has the given number of keys of 100 bytes in each partition. Every sample is a new key.
type fakeStore struct {
	keys    []int64
	samples int
	hidden  bool // samples find nothing
}

func (s *fakeStore) Bytes(p ring.Partition) int64     { return 100 * s.keys[p] }
func (s *fakeStore) Holding(p ring.Partition) Holding { return Holding{s.Bytes(p), s.keys[p]} }
func (s *fakeStore) Mark(wire.Ref) ([]byte, bool)     { return nil, true }
func (s *fakeStore) Sample(p ring.Partition, _ uint64, offer func(Candidate)) {
	s.samples++
	if !s.hidden {
		offer(Candidate{Ref: wire.Ref{Partition: p, Key: fmt.Append([]byte{byte(p)}, s.samples)}, Bytes: 100})
	}
}

func quotaOf(bytes int64, partitions ...ring.Partition) wire.Quota {
	return wire.Quota{Bytes: bytes, Window: 1, Partitions: partitions}
}

func TestExcessIsEvictedOnce(t *testing.T) {
	e := NewEvictor(&fakeStore{keys: []int64{100, 0, 100}}, 1)
	e.SetQuota(0, 1, quotaOf(9000, 0, 1))
	e.SetQuota(0, 2, quotaOf(9500, 0))
	ops, bytes := e.Choose(0)
	if len(ops) != 10 || bytes != 1000 || slices.ContainsFunc(ops, func(op wire.Op) bool { return op.Key[0] != 0 }) {
		t.Fatalf("%d bytes in %v", bytes, ops)
	}
	e.Started(len(ops), bytes)
	if again, _ := e.Choose(1); len(again) > 0 {
		t.Errorf("%d more victims while the first are in progress", len(again))
	}
	e.Finished(2, make([]wire.Result, len(ops)), bytes) // none succeeded
	if again, _ := e.Choose(3); len(again) > 0 || !e.Behind() {
		t.Errorf("%d victims during the pause", len(again))
	}
	if again, _ := e.Choose(2 + pause); len(again) != 10 {
		t.Errorf("%d victims after the pause", len(again))
	}
	if again, _ := e.Choose(quotaLasts + 1); len(again) > 0 || e.Window() != 0 {
		t.Error("the quotas did not expire")
	}
}

func TestWorkOfATickIsBounded(t *testing.T) {
	for hidden, want := range map[bool]int{false: maxSamples, true: maxFruitless} {
		s := &fakeStore{keys: []int64{1e6}, hidden: hidden}
		e := NewEvictor(s, 1)
		e.SetQuota(0, 1, quotaOf(0, 0))
		e.Choose(0)
		if s.samples != want || !e.Behind() {
			t.Errorf("%d samples, want %d", s.samples, want)
		}
	}
}

// batchOf returns n operations that weigh 100 if they may add data.
func batchOf(command string, n int) []wire.Op {
	return slices.Repeat([]wire.Op{{Code: types.Named(command), Key: make([]byte, 100-rowOverhead)}}, n)
}

func TestGateSplitsALargeBatch(t *testing.T) {
	var g Gate
	g.Set(250, false)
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
	g.Set(250, false)
	g.Enter(0, 1, batchOf("set", 5))
	first, _ := g.Next(0)
	g.Set(1000, false)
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
	g.Set(250, true)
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
