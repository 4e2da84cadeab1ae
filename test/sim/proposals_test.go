package sim

import (
	"fmt"
	"slices"
	"testing"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// watchRace is five nodes, of which A, B and C own a key that two clients have watched. The loser's coordinator has a
// clock that is ahead, so its value would be the newer one.
type watchRace struct {
	*history
	a, b, c, d, e int
	mark          []byte
}

func newWatchRace(t testing.TB, loser int) *watchRace {
	h := newHistory(t, func(c *Config) {
		c.members, c.strict, c.contexts, c.hintMax, c.hintLate = 5, false, false, 1<<20, 500
		c.noElection = loser > 0 // with it, A would leave its writes to B while the partition heals
	})
	r := &watchRace{history: h, a: h.owner(0), b: h.owner(1), c: h.owner(2)}
	others := slices.DeleteFunc([]int{0, 1, 2, 3, 4}, func(n int) bool { return n == r.a || n == r.b || n == r.c })
	r.d, r.e = others[0], others[1]
	h.nodes[h.owner(loser)].drift = 450
	h.nodes[h.owner(loser)].Coord.Drift(450)
	h.do(r.a, opSet)
	watch := h.newOp(types.Watch, h.keys[0])
	watch.any = true
	r.mark = slices.Clone(h.finish(r.a, watch).result.Value)
	return r
}

// exec is a transaction that sets or deletes the watched key.
func (r *watchRace) exec(code types.Code) *operation {
	op, g, key := r.newOp(0, r.keys[0]), types.Group{}, []byte(r.keys[0])
	g.Unless(key, r.mark)
	if code == opSet {
		g.Add(code, key, [][]byte{[]byte(op.value)})
	} else {
		g.Add(code, key, nil)
	}
	op.any, op.code, op.args = true, g.Code, g.Args
	return op
}

// propose starts a transaction, and returns when it has been evaluated. Its copies are still to be sent.
func (r *watchRace) propose(at int) *operation {
	op := r.exec(opSet)
	for r.start(at, op); len(op.facts) == 0 && !op.done; {
		r.advance(r.now + 1)
	}
	return op
}

// split partitions the network into {A, D} and {B, C, E}.
func (r *watchRace) split() {
	for _, x := range []int{r.a, r.d} {
		for _, y := range []int{r.b, r.c, r.e} {
			r.part(x, y, 1<<30)
		}
	}
}

// join heals one link, and waits until it is connected.
func (r *watchRace) join(x, y int) {
	l, _ := r.link(x, y)
	l.cut = [2]int64{}
	r.connect(r.nodes[x], r.nodes[y])
	for limit := r.now + 2000; r.nodes[x].session[y] == 0 || r.nodes[y].session[x] == 0; r.advance(r.now + 1) {
		if r.now > limit {
			r.t.Fatalf("nodes %d and %d do not connect", x, y)
		}
	}
}

// wins runs a transaction that must succeed, and returns the value that reads must show from then on.
func (r *watchRace) wins(at int, code types.Code) (value string) {
	op := r.finish(at, r.exec(code))
	if op.result.Form != types.Raw {
		r.t.Fatalf("op %d was not applied", op.id)
	}
	if code == opSet {
		return op.value
	}
	return ""
}

// heal joins the links between the owners in the given order, and then the others. B and C show the winner's value
// after each step, and in the end all nodes do.
func (r *watchRace) heal(want string, links ...[2]int) {
	show := func(nodes ...int) {
		r.advance(r.now + 1000)
		for _, n := range nodes {
			if got := string(r.do(n, opGet).result.Value); got != want {
				r.t.Fatalf("node %d shows %q, and the winner left %q", n, got, want)
			}
		}
	}
	for _, l := range append(links, [2]int{r.a, r.e}, [2]int{r.d, r.b}, [2]int{r.d, r.c}, [2]int{r.d, r.e}) {
		r.join(l[0], l[1])
		show(r.b, r.c)
	}
	show(r.a, r.d, r.e)
	if n := len(r.do(r.a, opVGet).siblings); n > 1 {
		r.t.Fatalf("%d siblings", n)
	}
}

// A is cut off while its proposal is in transit, and the other side commits a rival.
func TestAnIsolatedTransactionDoesNotHideTheWinner(t *testing.T) {
	for _, code := range []types.Code{opSet, opDel} {
		for first := range 2 {
			t.Run(fmt.Sprint(codeName(code), first), func(t *testing.T) { isolatedTransaction(t, code, first) })
		}
	}
}

// first chooses whether A meets B or C first.
func isolatedTransaction(t testing.TB, winner types.Code, first int) {
	r := newWatchRace(t, 0)
	r.lose = func(from, _ int, frame []byte) bool { return from == r.a && r.carries(frame, wire.MsgWriteAll) }
	loser := r.propose(r.a)
	r.split()
	r.lose = nil
	want := r.wins(r.b, winner)
	r.advance(r.now + 1100)
	if loser.status != wire.Uncertain {
		t.Fatalf("the isolated transaction ended with status %d", loser.status)
	}
	r.heal(want, [2]int{r.a, r.owner(1 + first)}, [2]int{r.a, r.owner(2 - first)})
}

// B's proposal is slow to reach C. Meanwhile the partition begins to heal, and A commits a rival with C's vote.
func TestARefusedTransactionDoesNotHideTheWinner(t *testing.T) {
	for _, code := range []types.Code{opSet, opDel} {
		t.Run(codeName(code), func(t *testing.T) { refusedTransaction(t, code) })
	}
}

func refusedTransaction(t testing.TB, winner types.Code) {
	r := newWatchRace(t, 1)
	r.split()
	r.advance(r.now + 1000)
	r.lose = func(from, to int, frame []byte) bool {
		if from == r.b && to == r.c && r.carries(frame, wire.MsgWriteAll) {
			r.slow(r.b, r.c, 400)
		}
		return false
	}
	loser := r.propose(r.b)
	r.lose = nil
	r.join(r.a, r.c)
	want := r.wins(r.a, winner)
	r.advance(r.now + 1000)
	r.heal(want, [2]int{r.a, r.b})
	if loser.status != wire.OK || loser.result.Form != types.Null {
		t.Fatalf("the refused transaction ended with status %d and form %d", loser.status, loser.result.Form)
	}
}

// C has accepted A's proposal when A is cut off, so the transaction takes effect although A has abandoned it. A's next
// write to the key must not claim to have seen it.
func TestAnAbandonedTransactionReachesItsCoordinatorByRepair(t *testing.T) { abandonedTransaction(t) }

func abandonedTransaction(t testing.TB) {
	r := newWatchRace(t, 0)
	r.lost(r.a, wire.MsgAck)
	abandoned := r.propose(r.a)
	r.advance(r.now + 5)
	r.split()
	r.lose = nil
	r.advance(r.now + 1100)
	r.do(r.a, opSet)
	r.join(r.a, r.b)
	r.join(r.a, r.c)
	r.advance(r.now + 1000)
	if n := len(r.do(r.a, opVGet).siblings); abandoned.status != wire.Uncertain || n != 2 {
		t.Fatalf("status %d, %d siblings", abandoned.status, n)
	}
}
