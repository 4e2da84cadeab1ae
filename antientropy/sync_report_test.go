package antientropy

import (
	"slices"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// newAgedOwners returns two owners that send reports, and whose clocks have that many ended actors.
func newAgedOwners(t *testing.T, actors int) *owners {
	x := newOwners(t, 2, 2, true, nil)
	for i, s := range x.stores {
		s.replica.ActorID += causal.Actor(1_000_000)
		for a := range actors {
			s.replica.Clock.Add(causal.Dot{Actor: causal.Actor(1 + a), Seq: 1})
		}
		x.syncers[i].TakesReports = func(ring.NodeID) bool { return true }
	}
	x.connect(0, 1)
	x.settle()
	return x
}

func (x *owners) nextReport() {
	x.now += 500
	x.settle()
}

func TestReportsLeaveOutEndedActors(t *testing.T) {
	x := newAgedOwners(t, 5000)
	x.nextReport()
	bytes := 0
	x.heard = func(msg *wire.Message) { bytes += len(msg.Blob) }
	const writes = 10
	for range writes {
		d := x.stores[1].write("k")
		x.stores[0].replica.Clock.Add(d)
		x.nextReport()
		if stable := x.stable(t, true); !stable.Covers(d) || len(stable) != 5001 {
			t.Fatalf("%d actors are stable, and the write: %v", len(stable), stable.Covers(d))
		}
	}
	if whole := len(x.stores[1].replica.Clock.Append(nil)); bytes > 2*writes*whole/16 {
		t.Errorf("the reports of %d writes took %d bytes, and the clock has %d", writes, bytes, whole)
	}
	if !x.syncers[0].peers.Durable(0, x.ids[1]).SharesPast(&x.stores[0].replica.Clock) {
		t.Error("the peer's clock has its own copy of the ended actors")
	}
}

// Garbage collection takes a peer's clock for everything that the peer had. Part of a clock must not pass for that.
func TestARecentReportNeedsTheClockThatItFollows(t *testing.T) {
	x := newAgedOwners(t, 100)
	x.nextReport()
	x.heard = func(msg *wire.Message) {
		if msg.Kind == wire.MsgDurables && !msg.Has(wire.FlagRecent) {
			msg.Blob = nil
		}
	}
	peer := x.stores[1]
	for a := range 100 {
		peer.Mark(wire.Ref{Key: []byte("k")}, []causal.Dot{{Actor: causal.Actor(1000 + a), Seq: 1}})
	}
	peer.write("k")
	x.nextReport() // it is lost
	d := peer.write("k")
	x.now += 500
	x.syncers[1].Tick(x.now)
	outs := x.syncers[1].Outs()
	i := slices.IndexFunc(outs, func(o Out) bool { return o.Msg.Kind == wire.MsgDurables })
	if i < 0 || !outs[i].Msg.Has(wire.FlagRecent) {
		t.Fatalf("no report of the recent actors: %v", outs)
	}
	x.syncers[0].Step(x.now, x.ids[1], []wire.Message{outs[i].Msg})
	if known := x.syncers[0].peers.Durable(0, x.ids[1]); known.Contains(d) {
		t.Fatalf("the peer's clock is known in part: %d of %d dots", known.Len(), peer.replica.Clock.Len())
	}
	x.nextReport()
	x.nextReport()
	if !x.stores[0].replica.Clock.Equal(&peer.replica.Clock) {
		t.Error("no sync has made up for the lost report")
	}
}

// A peer gains writes without sending them when it fetches them from another site.
func TestAReportOfAMissedWriteEndsTheBackoff(t *testing.T) {
	x := newAgedOwners(t, 0)
	x.nextReport()
	m := x.syncers[0]
	m.leaveStep(x.now) // as when another peer disconnects
	e := m.syncWith(0, x.ids[1])
	e.idle, e.due = maxIdleShift, x.now+m.cfg.Every<<maxIdleShift
	d := x.stores[1].write("k")
	for end := x.now + 2*m.cfg.Every; x.now < end; {
		x.nextReport()
	}
	if !x.has(0, "k", d) {
		t.Error("the write is still missing two intervals later")
	}
}

// Only a sync shows that a peer is in sync again. Until then, each conditional write begins with a read round.
func TestAPeerThatCannotVoteIsAskedAgainAlthoughItIsInStep(t *testing.T) {
	x := newOwners(t, 3, 2, true, nil)
	takesReports := func(ring.NodeID) bool { return true }
	for _, m := range x.syncers {
		m.TakesReports = takesReports
	}
	x.connect(0, 1)
	x.connect(0, 2)
	x.settle()

	m := x.syncers[0]
	m.Down(x.now, x.ids[1]) // it loses power, and then needs both other owners
	restarted := New(x.syncers[1].cfg, x.stores[1])
	restarted.TakesReports = takesReports
	restarted.Install(x.now, m.ring, func(ring.Partition) bool { return false })
	x.syncers[1] = restarted
	x.connect(0, 1)
	for range 4 {
		x.nextReport()
	}
	if !m.PeerCannotVote(0) {
		t.Fatal("a peer that is not in sync is expected to vote")
	}

	x.connect(1, 2)
	for end := x.now + 2*m.cfg.Every<<maxIdleShift; x.now < end; {
		x.nextReport()
	}
	if !restarted.InSync(0) {
		t.Fatal("the peer is not in sync")
	}
	if m.PeerCannotVote(0) {
		t.Error("the peer is in sync, but is not expected to vote")
	}
}
