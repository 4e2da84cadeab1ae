package antientropy

import (
	"strconv"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// createSet writes a set of one member with a deadline to an absent key, and returns the dot of its TTL version.
func (s *memory) createSet(now, deadline int64) causal.Dot {
	member := causal.Version{
		Dot: s.replica.Next(), Kind: causal.KindSet, HLC: uint64(now) << 16, Expiry: deadline,
		Payload: causal.ElementPayload(strconv.AppendInt(nil, now, 10), nil),
	}
	ttl := causal.Version{Dot: s.replica.Next(), HLC: member.HLC + 1}
	ttl.AsTTL(deadline, causal.ReachOpen)
	s.Put(wire.Ref{Key: []byte("set")}, causal.Row{}.Add(member).Add(ttl), []causal.Dot{member.Dot, ttl.Dot})
	return ttl.Dot
}

// deadSetWorld returns a world whose owners both hold a set that expires in a second. The first coordinates it.
func deadSetWorld(t *testing.T, level ring.Level) (x *gcWorld, ttl causal.Dot) {
	x = newGCWorld(t, 100)
	for _, c := range x.collectors {
		c.Install(x.now, c.ring.AtLevel(level))
	}
	x.collectors[0].Leads = func(ring.Partition) bool { return true }
	ttl = x.stores[0].createSet(x.now, x.now+1000)
	return x, ttl
}

// awaitRequest runs the world until an owner asks for a write, and returns that write and how many ms have passed.
func (x *gcWorld) awaitRequest(t *testing.T, owner int) (op wire.Op, after int64) {
	for start := x.now; x.now < start+20_000; x.pass(1) {
		x.sync()
		if ops := x.collectors[owner].Reclaims(); len(ops) > 0 {
			return ops[0], x.now - start
		}
	}
	t.Fatalf("owner %d asks for no write", owner)
	return op, 0
}

func TestADeadCollectionIsReplacedBeforeItIsCollected(t *testing.T) {
	x, ttl := deadSetWorld(t, ring.Level4)
	op, after := x.awaitRequest(t, 0)
	if op.Code != types.EndCollection || string(op.Args[0]) != string(causal.Vector{ttl}.Append(nil)) || after < 2000 {
		t.Fatalf("after %d ms, the coordinator asks for %+v", after, op)
	}
	if ops := x.collectors[1].Reclaims(); len(ops) > 0 {
		t.Errorf("the other owner asks for %+v at once", ops)
	}
	x.awaitRequest(t, 0)
	x.awaitRequest(t, 1)
	if a, b := len(x.stores[0].rows), len(x.stores[1].rows); a != 1 || b != 1 {
		t.Fatalf("before the write, the owners have %d and %d rows", a, b)
	}
	dot := x.stores[0].replica.Next()
	x.stores[0].Put(wire.Ref{Key: op.Key}, causal.End(causal.Vector{ttl}, dot), []causal.Dot{dot})
	for range 3 {
		x.sync()
		x.pass(25)
	}
	if a, b := len(x.stores[0].rows), len(x.stores[1].rows); a+b != 0 {
		t.Errorf("after the write, the owners have %d and %d rows", a, b)
	}
}

func TestBelowLevel4ADeadCollectionIsCollectedWithoutAWrite(t *testing.T) {
	x, _ := deadSetWorld(t, ring.Level3)
	for range 4 {
		x.sync()
		x.pass(25)
	}
	if ops, rows := x.collectors[0].Reclaims(), len(x.stores[0].rows); len(ops)+rows != 0 {
		t.Errorf("the coordinator asks for %+v, and has %d rows", ops, rows)
	}
}
