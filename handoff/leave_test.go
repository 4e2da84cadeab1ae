package handoff

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"shoal/antientropy"
	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

const soleOwner = 1

// former is a retired replica whose sole owner has all its data.
type former struct {
	*logStore
	leaver  *Leaver
	peers   *antientropy.PeerClocks
	ring    *ring.Map
	boots   causal.Actor // of the owner
	dropped bool
}

func (s *former) Drop(...ring.Partition) (bool, error) {
	s.dropped = true
	return true, nil
}

func (s *former) Walk(ring.Partition, bool) antientropy.Walk {
	return &walk{s.logStore, slices.Sorted(maps.Keys(s.rows))}
}

type walk struct {
	of   *logStore
	keys []string
}

func (w *walk) Next(limit int, fn func(ring.Slot, []byte, causal.Row, error)) (done bool) {
	for ; limit > 0 && len(w.keys) > 0; limit, w.keys = limit-1, w.keys[1:] {
		fn(0, []byte(w.keys[0]), w.of.rows[w.keys[0]], nil)
	}
	return len(w.keys) == 0
}

func newFormer(t *testing.T, rows int) *former {
	const owner, self = soleOwner, 2
	r, err := ring.NewMap(ring.ClusterID{1}, [32]byte{}, 1, 1, member(owner)).Staged(member(self))
	if err != nil {
		t.Fatal(err)
	}
	s := &former{logStore: newLogStore(10), ring: r}
	for i := range rows {
		s.write(fmt.Sprint("k", i))
	}
	syncer := antientropy.New(antientropy.Config{Self: self}, s)
	syncer.Install(1, r, func(ring.Partition) bool { return true })
	s.peers = syncer.PeerClocks()
	s.ownerHas(&s.replica.Clock)
	s.leaver = NewLeaver(LeaveConfig{Self: self, Every: 100, TickRows: 2}, s, s.peers,
		func(ring.Partition, ring.NodeID) bool { return true })
	s.leaver.Install(1, r)
	return s
}

// ownerHas has the owner report a durable clock under a new actor ID, so that it may also be a smaller one.
func (s *former) ownerHas(c *causal.Clock) {
	s.boots++
	s.peers.Heard(0, soleOwner, 100+s.boots, c, false)
}

func TestAScanEndsWhenTheOwnersHaveEveryDot(t *testing.T) {
	for _, rolledBack := range []bool{false, true} {
		s := newFormer(t, 1000)
		older := s.replica.Clock.Clone()
		s.write("last")
		for now := int64(1); now < 200; now++ { // too few ticks for the scan
			s.leaver.Tick(now)
			switch {
			case now == 10:
				s.ownerHas(&s.replica.Clock)
			case now == 20 && rolledBack:
				s.ownerHas(&older)
			}
		}
		if s.dropped == rolledBack {
			t.Errorf("owner rolled back: %v, replica deleted: %v", rolledBack, s.dropped)
		}
	}
}

func TestUnrelatedMapsDoNotDelayDeletingARetiredReplica(t *testing.T) {
	s := newFormer(t, 10)
	s.replica.Clock.Add(s.replica.Next()) // a superseded write that the owner never saw, so the scan is needed
	for now := int64(1); now < 20 && !s.dropped; now++ {
		s.leaver.Install(now, s.ring)
		s.leaver.Tick(now)
	}
	if !s.dropped {
		t.Error("the walk starts over with each map")
	}
}

func TestACopyThatComesAfterTheWalkIsNotDeleted(t *testing.T) {
	s := newFormer(t, 1)
	for now := int64(1); now < 500; now++ {
		s.leaver.Tick(now)
		if now == 50 {
			s.write("late")
		}
	}
	if s.dropped || len(s.leaver.Outs()) == 0 {
		t.Errorf("deleted: %v, with %d offers", s.dropped, len(s.leaver.Outs()))
	}
}

func TestAHeavyCollectionIsOfferedOnlyIfTheOwnerKeepsLackingIt(t *testing.T) {
	const grace = 100
	s := newFormer(t, 0)
	s.leaver.cfg.Grace, s.leaver.cfg.HeavyFrom = grace, 1
	field := causal.Version{
		Dot: s.replica.Next(), Kind: causal.KindHash, Payload: causal.ElementPayload([]byte("f"), []byte("1")),
	}
	s.Put(wire.Ref{Key: []byte("k")}, causal.Row{}.Add(field).ToLarge(1), []causal.Dot{field.Dot})
	now := int64(1)
	for ; len(s.leaver.Outs()) == 0 && now < 2*heavyGraces*grace; now++ {
		s.leaver.Tick(now)
	}
	if s.dropped || now < heavyGraces*grace || len(s.leaver.Outs()) == 0 {
		t.Errorf("after %d ms: deleted: %v, with %d offers", now, s.dropped, len(s.leaver.Outs()))
	}
}
