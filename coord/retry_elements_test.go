package coord

import (
	"encoding/binary"
	"fmt"
	"math"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
)

// missedByA creates a collection of the given size, in which B and C have a value of the element f that A has missed.
func missedByA(t *testing.T, add string, elements int, v causal.Version) *cluster {
	x := newCluster(t)
	for _, s := range x.stores {
		s.largeFrom = 24
	}
	for i := range elements {
		x.do(a, op(add, fmt.Sprint(i), fmt.Sprint(i)))
	}
	for _, link := range [][2]int{{b, c}, {c, b}} {
		x.machines[link[0]].Step(x.now, x.ids[link[1]], []wire.Message{
			{Kind: wire.MsgWrite, Key: []byte("k"), ActorID: newActor(c), Row: causal.Row{}.Add(v)},
		})
	}
	return x
}

// atOnce runs an operation on A without a quorum read, as under a lease, ahead of any message in transit.
func (x *cluster) atOnce(o wire.Op) {
	m := x.machines[a]
	m.cfg.R = 1
	m.Exec(x.now, 1001, []wire.Op{o})
	m.cfg.R = 2
	x.settle()
	x.ends(1001, wire.OK)
}

// An HSET of two fields is retried because of one. Meanwhile another client has incremented or deleted the other.
func TestASecondAttemptUndoesNothing(t *testing.T) {
	for name, write := range map[string]wire.Op{
		"f first": op("hset", "f", "three", "n", "10"), "f last": op("hset", "n", "10", "f", "three"),
		"a chain": chain("hset f one", "hset n 10", "hset f three"),
	} {
		for want, between := range map[string]wire.Op{"11": op("hincrby", "n", "1"), "": op("hdel", "n")} {
			for _, elements := range []int{0, 100} {
				for _, entry := range []int{a, b} {
					t.Run(fmt.Sprint(name, ", n=", want, ", of ", elements, ", at ", entry), func(t *testing.T) {
						x := missedByA(t, "hset", elements, field(c, "two"))
						x.machines[entry].Exec(x.now, 1000, []wire.Op{write})
						if entry != a {
							x.hand(entry, a)
						}
						x.atOnce(between)
						x.ends(1000, wire.OK)
						f, n := x.do(a, op("hget", "f")), x.do(a, op("hget", "n"))
						if string(f.Value) != "three" || string(n.Value) != want {
							t.Errorf("f is %q and n is %q", f.Value, n.Value)
						}
					})
				}
			}
		}
	}
}

// Run again, a ZADD would find its own members and say that it has added none.
func TestASecondAttemptKeepsTheFirstReply(t *testing.T) {
	for _, elements := range []int{0, 100} {
		for _, clock := range []uint64{1, 1 << 62} {
			x := missedByA(t, "zadd", elements, causal.Version{
				Dot: causal.Dot{Actor: newActor(c), Seq: 1}, Kind: causal.KindSortedSet, HLC: clock,
				Payload: causal.ElementPayload([]byte("f"), binary.BigEndian.AppendUint64(nil, math.Float64bits(-9))),
			})
			r, one := x.do(a, chain("zadd 1 new", "zadd -5 f")), types.Reply{Form: types.Int, Int: 1}
			if string(r.Value) != string(one.Append(one.Append(nil))) {
				t.Errorf("%d members, clock %d: %+v", elements, clock, r)
			}
			if x.do(b, op("zcount", "-5", "-5")).Int != 1 || x.stores[b].rows["k"].Find(field(c, "").Dot) != nil {
				t.Errorf("%d members, clock %d: the older score stands", elements, clock)
			}
		}
	}
}

// A write that replaces its key by a whole collection cannot be repeated in part.
func TestACollectionThatWasEditedIsNotWrittenAgain(t *testing.T) {
	for _, then := range []struct {
		op     wire.Op
		fields int64
		status wire.Status
	}{{op("hlen"), 2, wire.OK}, {op("hdel", "n"), 1, wire.Uncertain}, {op("hset", "g", "1"), 3, wire.Uncertain}} {
		x := missedByA(t, "hset", 0, field(c, "two"))
		x.machines[b].Exec(x.now, 1000, []wire.Op{chain("set v", "del", "hset n 10 f three")})
		x.hand(b, a)
		x.atOnce(then.op)
		x.ends(1000, then.status)
		if n := x.do(a, op("hlen")).Int; n != then.fields {
			t.Errorf("%d fields instead of %d", n, then.fields)
		}
	}
}

// INCR leaves the version of a SET in place, and EXPIRE those of a collection.
func TestAWriteThatALaterOneDependsOnIsNotRetried(t *testing.T) {
	old := causal.Version{
		Dot: causal.Dot{Actor: newActor(c), Seq: 1}, Kind: causal.KindString, HLC: 1, Payload: []byte("5"),
	}
	for _, h := range []struct {
		write, between wire.Op
		read, want     string
	}{
		{plainSet("10"), op("incr"), "get", "11"},
		{chain("set v", "del", "hset f 1"), op("expire", "100"), "ttl", "100"},
	} {
		for _, entry := range []int{a, b} {
			x := missedByA(t, "", 0, old)
			x.machines[entry].Exec(x.now, 1000, []wire.Op{h.write})
			if entry != a {
				x.hand(entry, a)
			}
			x.atOnce(h.between)
			if got := replies(x.do(a, chain(h.read))); got != h.want {
				t.Errorf("at %d: %s answers %s, want %s", entry, h.read, got, h.want)
			}
		}
	}
}
