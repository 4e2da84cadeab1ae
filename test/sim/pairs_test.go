package sim

import (
	"slices"
	"testing"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// Whatever a power cut leaves of two keys that were written together, it is both or neither.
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

// A transaction stands on its coordinator alone, since its copies were lost, and one of its keys is read there, or
// written to. Whoever is told of that key gets the other one, too: then the coordinator dies, and the others have both.
func TestOneKeyBringsTheOther(t *testing.T) {
	t.Run("read", func(t *testing.T) { oneKeyBringsTheOther(t, opGet) })
	t.Run("written", func(t *testing.T) { oneKeyBringsTheOther(t, opAppend) })
}

func oneKeyBringsTheOther(t testing.TB, code types.Code) {
	h := newHistory(t, func(c *Config) { c.keys, c.clients, c.pairs, c.appends = 2, 1, true, true })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	written := h.standsAlone(a)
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

// both is an operation on both keys.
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

// standsAlone writes both keys, and only the coordinator has that.
func (h *history) standsAlone(at int) *operation {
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

// An owner that waits for the other key hears answers to what it had asked before: a question that is put again is
// answered again. They bring nothing, however many they are.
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
	written := h.standsAlone(a)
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

// An owner is told of a write while the one before it is still on its way, and lacks that. It waits for the pull that
// is to bring it, which is slower yet: but what it lacks comes by itself, and then the reader is answered.
func TestWhatComesByItselfEndsTheWait(t *testing.T) { comesByItself(t) }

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
