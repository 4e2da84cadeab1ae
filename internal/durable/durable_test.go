package durable

import (
	"fmt"
	"slices"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// fakeNode is a member with a replica of the only partition, or with hints for it.
type fakeNode struct {
	part    *Part
	replica *causal.Replica // nil: it is not an owner
	durable causal.Clock
	hints   int
	down    bool
	stalled bool // its fsync does not finish
	syncing bool // an fsync has begun
	fetches int
}

func (n *fakeNode) Replica(ring.Partition) *causal.Replica { return n.replica }
func (n *fakeNode) Durable(ring.Partition) *causal.Clock   { return &n.durable }
func (n *fakeNode) HintCount(ring.Partition) int           { return n.hints }

// world is four nodes with N=3 and W=2.
type world struct {
	t      *testing.T
	now    int64
	nodes  []*fakeNode // by ID, from 1
	owners []*fakeNode
	other  *fakeNode
}

func newWorld(t *testing.T) *world {
	w := &world{t: t, now: 1000}
	var members []ring.Member
	for id := ring.NodeID(1); id <= 4; id++ {
		name := fmt.Sprint("n", int(id))
		members = append(members, ring.Member{ID: id, Name: name, Client: name + ":1", Peer: name + ":2", Weight: 1})
	}
	m := ring.NewMap(ring.ClusterID{1}, [32]byte{}, 3, 1, members...)
	for _, x := range members {
		n := &fakeNode{}
		n.part = New(Config{
			Self: x.ID, Store: n, Ring: func() *ring.Map { return m }, W: func() int { return 2 },
			Supports: func(peer ring.NodeID) bool { return !w.nodes[peer-1].down },
			InSync:   func(ring.Partition) bool { return true },
			CatchUp:  func(int64, ring.Partition, ring.NodeID) { n.fetches++ },
		})
		w.nodes = append(w.nodes, n)
		if m.Position(0, x.ID) >= 0 {
			n.replica, w.owners = &causal.Replica{}, append(w.owners, n)
		} else {
			w.other = n
		}
	}
	return w
}

var theWrite = causal.Dot{Actor: 7, Seq: 1}

func (w *world) store(nodes ...*fakeNode) {
	for _, n := range nodes {
		n.replica.Clock.Add(theWrite)
	}
}

// wait begins a wait on a node, and returns where its progress is kept.
func (w *world) wait(at *fakeNode) *Progress {
	got := new(Progress)
	at.part.Waits.Add(w.now, Writes{Partitions: []ring.Partition{0}, Since: w.now, W: 2}, func(p Progress) { *got = p })
	return got
}

// run lets time pass. An fsync takes a millisecond, and messages take none.
func (w *world) run(ms int) {
	for range ms {
		w.now++
		for i, n := range w.nodes {
			if n.down {
				continue
			}
			if n.syncing && !n.stalled {
				n.syncing = false
				if n.replica != nil {
					n.durable = n.replica.Clock.Clone()
				}
				n.part.Responder.Finish(w.now)
			}
			n.part.Tick(w.now)
			n.syncing = n.part.Responder.Begin() || n.syncing
			outs := slices.Clone(n.part.Outs())
			n.part.Reset()
			for _, o := range outs {
				w.nodes[o.To-1].part.Step(w.now, ring.NodeID(i+1), []wire.Message{o.Msg})
			}
		}
	}
}

func (w *world) want(got *Progress, want Progress) {
	w.t.Helper()
	w.run(100)
	if *got != want {
		w.t.Fatalf("got %+v, want %+v", *got, want)
	}
}

func TestAnOwnerCountsOnlyWhenItHasFsyncedTheWrite(t *testing.T) {
	w := newWorld(t)
	self, slow, quick := w.owners[0], w.owners[1], w.owners[2]
	w.store(slow, quick)
	slow.stalled = true
	got := w.wait(self)
	w.want(got, Progress{Replicas: 1})
	if self.fetches == 0 || quick.fetches != 0 {
		t.Errorf("the owner that lacks the write synced %d times, and one that has it %d", self.fetches, quick.fetches)
	}
	w.store(self)
	w.want(got, Progress{Local: true, Replicas: 1})
	slow.stalled = false
	w.want(got, Progress{Local: true, Replicas: 2, Complete: true})
}

func TestOneOwnerIsTheLocalCopyOfANonOwner(t *testing.T) {
	w := newWorld(t)
	w.store(w.owners...)
	w.owners[0].down = true
	w.want(w.wait(w.other), Progress{Local: true, Replicas: 1})
}

// The write is on an owner that is down and in a hint, so the other owners agree with each other and lack it.
func TestAHintMayBeTheOnlyReachableCopy(t *testing.T) {
	w := newWorld(t)
	self, slow, absent := w.owners[0], w.owners[1], w.owners[2]
	w.store(absent)
	absent.down, w.other.hints = true, 1
	got := w.wait(self)
	w.want(got, Progress{})

	// The owners' reports from before the delivery of the hint must not become the target.
	self.stalled, slow.stalled = true, true
	w.run(2 * pollEvery)
	w.store(self, slow)
	w.other.hints = 0
	w.want(got, Progress{})
	self.stalled, slow.stalled = false, false
	w.want(got, Progress{Local: true, Replicas: 1})
}

func TestAWaitIgnoresReportsFromBeforeItsWrites(t *testing.T) {
	w := newWorld(t)
	w.want(w.wait(w.owners[0]), Progress{Local: true, Replicas: 2, Complete: true})
	w.store(w.owners...)
	for _, n := range w.owners {
		n.stalled = true
	}
	w.want(w.wait(w.owners[0]), Progress{})
}
