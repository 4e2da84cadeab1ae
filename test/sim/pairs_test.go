package sim

import (
	"slices"
	"testing"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// A power failure keeps both or neither of two keys that were written together.
func TestAPowerCutTearsNoPair(t *testing.T) { tornPair(t) }

func tornPair(t testing.TB) {
	h := newHistory(t, func(c *Config) { c.keys, c.clients, c.pairs = 2, 1, true })
	var g types.Group
	op := h.newOp(0, pairA)
	for _, key := range []string{pairA, pairB} {
		g.Add(opSet, []byte(key), [][]byte{[]byte(op.value)})
	}
	op.any, op.code, op.args = true, g.Code, g.Args
	h.finish(h.owner(0), op)
	found := 0
	for _, n := range h.nodes {
		for keep := range n.disk.tail[len(n.disk.tail)-1].tick + 2 {
			left := n.disk.afterLoss(keep)[h.partition(pairA)]
			a, b := valuesOf(left, pairA), valuesOf(left, pairB)
			found += len(a)
			if !slices.Equal(a, b) {
				t.Fatalf("half of a write is left on node %d: %q and %q", n.index, a, b)
			}
		}
	}
	if found == 0 {
		t.Fatal("nobody has anything")
	}
}

// Only its coordinator has a transaction, because the copies were lost. One of its keys is then read or written there.
// An owner that receives that key gets the other too, so that the owners have both after the coordinator dies.
func TestOneKeyBringsTheOther(t *testing.T) {
	t.Run("read", func(t *testing.T) { oneKeyBringsTheOther(t, opGet) })
	t.Run("written", func(t *testing.T) { oneKeyBringsTheOther(t, opAppend) })
}

func oneKeyBringsTheOther(t testing.TB, code types.Code) {
	h := newHistory(t, func(c *Config) { c.keys, c.clients, c.pairs, c.appends = 2, 1, true, true })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	written := h.writeUnreplicated(a)
	one := h.newOp(code, pairA)
	if one.any = code == opAppend; one.any {
		one.args = [][]byte{nil}
	}
	h.finish(a, one)
	h.crash(a, false)
	h.advance(h.now + 1000)
	for _, n := range []int{b, c} {
		got := h.finish(n, h.both(opGet))
		one, rest, _ := types.DecodeReply(got.result.Value)
		if other, _, _ := types.DecodeReply(rest); string(one.Value) != written.value ||
			string(other.Value) != written.value {
			t.Fatalf("%q and %q are read where %q was written", one.Value, other.Value, written.value)
		}
	}
}

// both returns an operation on both keys.
func (h *history) both(code types.Code) *operation {
	op, g := h.newOp(0, pairA), types.Group{}
	for _, key := range []string{pairA, pairB} {
		if code == opSet {
			g.Add(code, []byte(key), [][]byte{[]byte(op.value)})
		} else {
			g.Add(code, []byte(key), nil)
		}
	}
	op.any, op.code, op.args = true, g.Code, g.Args
	return op
}

// writeUnreplicated writes both keys, so that only the coordinator has the write.
func (h *history) writeUnreplicated(at int) *operation {
	op := h.both(opSet)
	h.losing(func(_, _ int, k wire.Kind) bool { return k == wire.MsgWriteAll }, func() {
		h.start(at, op)
		h.advance(h.now + 1100)
	})
	if !op.done || op.status != wire.Uncertain {
		h.t.Fatalf("status %d", op.status)
	}
	return op
}

// An owner that waits for the other key receives answers to earlier sync requests, because a repeated request is
// answered again. However many there are, they must not end the wait.
func TestALateAnswerDoesNotBringTheOther(t *testing.T) { lateAnswers(t) }

func lateAnswers(t testing.TB) {
	h := newHistory(t, func(c *Config) { c.keys, c.clients, c.pairs = 2, 1, true })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	var late []byte
	h.lose = func(from, to int, frame []byte) bool {
		if from == a && to == b && h.carries(frame, wire.MsgSynced) {
			late = frame
		}
		return false
	}
	h.pullAll()
	written := h.writeUnreplicated(a)
	h.lose = nil
	h.lost(b, wire.MsgSynced)
	h.lost(c, wire.MsgSynced) // which is asked next
	read := h.newOp(opGet, pairA)
	h.start(a, read)
	for i := range int64(3) {
		h.push(event{at: h.now + 50 + i, kind: evFrame, node: b, peer: a, session: h.nodes[b].session[a], frame: late})
	}
	h.advance(h.now + 100)
	h.holds() // no node has one of them
	if read.done {
		t.Fatal("answered with what nobody else has")
	}
	h.lose = nil
	h.advance(h.now + 900)
	h.holds()
	if string(read.result.Value) != written.value {
		t.Fatalf("%q is read where %q was written", read.result.Value, written.value)
	}
}

// An owner receives a write whose predecessor is still in flight. It waits for a sync, which is even slower. When the
// predecessor arrives by itself, the reader gets its answer.
func TestAPredecessorThatArrivesEndsTheWait(t *testing.T) { comesByItself(t) }

func comesByItself(t testing.TB) {
	h := newHistory(t, nil)
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.lost(c, wire.MsgSynced)
	h.slow(a, c, 500)
	h.do(a, opSet)
	written := h.do(a, opSet)
	h.part(a, b, 3000)
	if read := h.do(b, opGet); string(read.result.Value) != written.value {
		t.Fatalf("%q is read where %q was written", read.result.Value, written.value)
	}
}
