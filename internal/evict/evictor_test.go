package evict

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"shoal/internal/wire"
	"shoal/ring"
)

// fakeStore has the given number of keys of 100 bytes in each partition. Every sample is a new key.
type fakeStore struct {
	keys    []int64
	score   int64
	samples int
	hidden  bool // samples find nothing
}

func (s *fakeStore) Bytes(p ring.Partition) int64 { return 100 * s.keys[p] }
func (s *fakeStore) Mark(wire.Ref) ([]byte, bool) { return nil, true }

func (s *fakeStore) Holding(p ring.Partition) Holding {
	return Holding{Bytes: s.Bytes(p), Keys: s.keys[p]}
}

func (s *fakeStore) Sample(p ring.Partition, _ uint64, offer func(Candidate)) {
	s.samples++
	if !s.hidden {
		key := fmt.Append([]byte{byte(p)}, s.samples)
		offer(Candidate{Ref: wire.Ref{Partition: p, Key: key}, Score: s.score, Bytes: 100})
	}
}

func quotaOf(bytes int64, partitions ...ring.Partition) wire.Quota {
	return wire.Quota{Bytes: bytes, Window: 1, Partitions: partitions}
}

func TestExcessIsEvictedOnce(t *testing.T) {
	e := NewEvictor(&fakeStore{keys: []int64{100, 0, 100}}, 1)
	e.SetQuota(0, 1, quotaOf(9000, 0, 1))
	e.SetQuota(0, 2, quotaOf(9500, 0))
	d := e.Choose(0)
	elsewhere := func(op wire.Op) bool { return op.Key[0] != 0 }
	if len(d.Ops) != 10 || d.Bytes != 1000 || slices.ContainsFunc(d.Ops, elsewhere) {
		t.Fatalf("%d bytes in %v", d.Bytes, d.Ops)
	}
	e.Started(&d, 0)
	e.SetQuota(1, 3, quotaOf(9000, 0))
	if again := e.Choose(1); len(again.Ops) > 0 {
		t.Errorf("%d more victims while the first are in progress", len(again.Ops))
	}
	e.Finished(2, &d, make([]wire.Result, len(d.Ops))) // all keys had changed
	e.SetQuota(3, 1, quotaOf(9000, 0, 1))
	if again := e.Choose(3); len(again.Ops) != 10 {
		t.Errorf("%d victims for the next quota", len(again.Ops))
	}
	if again := e.Choose(3 + quotaLasts + 1); len(again.Ops) > 0 || e.Window() != 0 {
		t.Error("the quotas did not expire")
	}
}

func TestWorkOfATickIsBounded(t *testing.T) {
	for hidden, most := range map[bool]int{false: maxSamples + warmUp, true: maxFruitless * warmUp} {
		s := &fakeStore{keys: []int64{1e6}, hidden: hidden}
		e := NewEvictor(s, 1)
		e.SetQuota(0, 1, quotaOf(0, 0))
		e.Choose(0)
		if s.samples > most || s.samples < most-warmUp || e.Busy() == hidden {
			t.Errorf("%d samples, want about %d; busy: %v", s.samples, most, e.Busy())
		}
	}
}

func TestNoKeyBelowTheFloorIsEvicted(t *testing.T) {
	for floor, want := range map[int64]int{math.MinInt64: 10, 7: 10, 8: 0} {
		e := NewEvictor(&fakeStore{keys: []int64{100}, score: 7}, 1)
		q := quotaOf(9000, 0)
		q.Round, q.Floor = 1, floor
		e.SetQuota(0, 1, q)
		if d := e.Choose(0); len(d.Ops) != want {
			t.Errorf("floor %d: %d victims, want %d", floor, len(d.Ops), want)
		}
	}
}

func TestASurveyFollowsTheDeletionsOrATimeLimit(t *testing.T) {
	for _, finish := range []bool{true, false} {
		e := NewEvictor(&fakeStore{keys: []int64{640}, score: 7}, 1)
		q := quotaOf(60_000, 0)
		q.Round = 5
		e.SetQuota(0, 1, q)
		d := e.Choose(0)
		e.Started(&d, 0)
		if early := e.Answers(answerWithin - 1); len(early) > 0 {
			t.Fatalf("%v while deletions are in progress", early)
		}
		now := int64(answerWithin)
		if finish {
			now--
			e.Finished(now, &d, make([]wire.Result, len(d.Ops)))
		}
		a, want := e.Answers(now), []wire.Tier{{Score: 7, Bytes: 64_000}}
		if len(a) != 1 || a[0].To != 1 || a[0].Round != 5 || !slices.Equal(a[0].Tiers, want) {
			t.Errorf("got %+v", a)
		}
	}
}

// A restarted node has no frequencies, and a follower's have decayed. One read must not make such a key a victim.
func TestAfterATakeoverNoKeyIsLessFrequentThanTheVictims(t *testing.T) {
	const class = 1 << 24
	x := takeovers{scale: Scale{Mask: class - 1, Per256: 256}, of: map[ring.Partition]takeover{0: {at: 5000}}}
	x.noteFloor(250*class + 1000)
	for _, c := range []struct{ now, score, want int64 }{
		{5100, 254*class + 20, 250*class + 20},
		{5100, 255*class + 90_000, 250*class + 600},
		{5100, 240*class + 300, 240*class + 300},
		{5100, BestScore, BestScore},
		{6000, 255*class + 90_000, 255*class + 90_000},
	} {
		got := int64(0)
		x.correct(c.now, 0, func(k Candidate) { got = k.Score })(Candidate{Score: c.score})
		if got != c.want {
			t.Errorf("at %d, the score %x becomes %x, want %x", c.now, c.score, got, c.want)
		}
	}
}
