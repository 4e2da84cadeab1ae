package strong

import (
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"
)

func TestDeferredAppendsLeaveInOrder(t *testing.T) {
	for name, x := range map[string]struct {
		then func(l pacedLinks)
		sent []uint64
	}{
		"not by themselves":     {func(pacedLinks) {}, nil},
		"as one, with the tick": {func(l pacedLinks) { l.tick() }, []uint64{6}},
		"when they are needed":  {func(l pacedLinks) { l.deferNone() }, []uint64{6}},
		"before a large append": {func(l pacedLinks) { l.append(2, 7, DefaultLimits.Chunk) }, []uint64{6, 7}},
		"before a repeated one": {func(l pacedLinks) { l.append(2, 5, 1) }, []uint64{6, 5}},
		"not on a new connection": {func(l pacedLinks) {
			l.down(2)
			l.heard(2, 2)
			l.tick()
		}, nil},
		"when they are many": {func(l pacedLinks) {
			for index := uint64(7); index <= 5+maxJoined; index++ {
				l.append(2, index, 1)
			}
		}, []uint64{4 + maxJoined, 5 + maxJoined}},
	} {
		t.Run(name, func(t *testing.T) {
			l := newPacedLinks(t)
			l.lane(2).deferred = true
			l.append(2, 5, 1)
			l.append(2, 6, 1)
			x.then(l)
			l.wantSent(2, x.sent...)
		})
	}
}

func TestABatchTakesTheNewestCommitIndex(t *testing.T) {
	l := newPacedLinks(t)
	l.lane(2).deferred = true
	l.append(2, 5, 1)
	batch := l.lane(2).batch
	l.postpone(&pb.Message{Type: pb.MsgApp.Enum(), To: new(uint64(2)), Index: new(uint64(5)), Commit: new(uint64(5))})
	l.tick()
	l.wantSent(2, 5)
	if batch.GetCommit() != 5 {
		t.Errorf("the commit index is %d", batch.GetCommit())
	}
}

func TestDeferredEntriesAreExcusedUntilTheyAreAnswered(t *testing.T) {
	l := newPacedLinks(t)
	l.lane(2).deferred = true
	want := func(entries uint64) {
		t.Helper()
		if got := l.heldBack(2); got != entries {
			t.Errorf("%d entries are excused, want %d", got, entries)
		}
	}
	l.append(2, 5, 1)
	l.append(2, 6, 1)
	want(2)
	l.tick()
	l.append(2, 7, 1)
	want(3)
	l.timeAnswer(&pb.Message{Type: pb.MsgAppResp.Enum(), From: new(uint64(2)), Index: new(uint64(6))})
	want(1)
}

func TestAStopwatchTimesTheOldestUnansweredMessage(t *testing.T) {
	var s stopwatch
	s.sent(100, 1)
	s.sent(101, 2)
	s.answered(102, 1)
	const usual = pace(2000)
	if s.smoothed != int64(usual) || s.overdueAt(usual) != 101+4+overdueMargin {
		t.Fatalf("after the first answer: %+v", s)
	}
	if !s.keeps(s.overdueAt(usual)-1, usual) || s.keeps(s.overdueAt(usual), usual) {
		t.Error("the second message is overdue at another time")
	}
	s.answered(121, 2)
	if s.running() || s.keeps(121, usual) {
		t.Errorf("after an answer that took ten times as long: %+v", s)
	}
}
