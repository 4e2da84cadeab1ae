package evict

import (
	"testing"

	"shoal/internal/wire"
	"shoal/ring"
)

const limit = 1_920_000

func TestStates(t *testing.T) {
	var b Budget
	check := func(now, data, keys int64, want State) {
		t.Helper()
		b.Observe(now, data)
		if b.Due(now) {
			b.Divide(now, []ring.NodeID{1}, []Replica{{0, 1, Holding{Bytes: data, Keys: keys}}})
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
