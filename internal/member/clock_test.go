package member

import (
	"testing"

	"shoal/internal/wire"
	"shoal/ring"
)

func TestAPeersClockIsJudgedByItsFastestFrames(t *testing.T) {
	s := &newFixture(t).Clock
	s.setDrift(40)
	now := int64(1_000_000)
	say := func(ahead, late int64, jumps uint64) bool {
		return s.observe(now, peer, uint64(now+ahead-late)<<16|jumps)
	}
	expect := func(ms int64) {
		t.Helper()
		if got := s.Offset(peer); got != ms-s.drift {
			t.Fatalf("%d ms ahead, want %d", got, ms-s.drift)
		}
	}
	if !say(100, 3, 0) {
		t.Fatal("the first frame of a peer changes the judgement")
	}
	expect(97)
	if say(100, 20_000, 0) {
		t.Fatal("a late frame looks like a wrong clock")
	}
	expect(97)
	if !say(-9000, 3, 1) { // it says that it has jumped
		t.Fatal("a jump of the peer's clock went unnoticed")
	}
	expect(-9003)
	for range 20 { // a clock that runs slower is found out without a jump
		now += 1000
		say(-9500, 3, 1)
	}
	expect(-9503)
	if s.setDrift(90) || s.jumps != 0 || !s.setDrift(-9500) || s.jumps != 1 {
		t.Fatal("jumps of the own clock")
	}
	if s.exceedsBound(peer) { // now both are
		t.Fatal("the own clock's jump does not count at once")
	}
	if uint16(s.hlc(now)) != 1 || int64(s.hlc(now)>>16) != now-9500 {
		t.Fatalf("%x", s.hlc(now))
	}
}

func TestAMemberStopsCoordinatingWhenMostClocksDiffer(t *testing.T) {
	b := newFixture(t).withThreeMembers(t)
	expect := func(off bool, when string) {
		t.Helper()
		if got := b.Header(b.now).State&wire.StateNoCoordinate != 0; got != off {
			t.Fatalf("%s: passed over: %v", when, got)
		}
	}
	for _, id := range []ring.NodeID{peer, other} {
		expect(false, "without a majority against it")
		b.Up(b.now, id, 5, ring.LatestLevel)
		b.OnHeader(b.now, id, wire.Header{HLC: uint64(b.now+2000) << 16}, true)
	}
	expect(true, "two against one")
	b.Drift(b.now, 1900)
	expect(false, "set right")
	b.Drift(b.now, 0)
	expect(true, "set back")
	b.Down(b.now, other)
	expect(false, "one against one")
}

// The agreement of most members on the time outlasts a network partition, but neither a jump nor isolation.
func TestHalfOfTheMembersMayTrustTheirClocks(t *testing.T) {
	c, r := &newFixture(t).Clock, &ring.Map{Members: make([]ring.Member, 4)}
	const now = 1_000_000
	expect := func(unsure bool, when string) {
		t.Helper()
		if got := c.compare(r, 0).unsure; got != unsure {
			t.Fatalf("%s: unsure: %v", when, got)
		}
	}
	c.observe(now, peer, now<<16)
	expect(true, "started in a network partition")
	c.observe(now, other, now<<16)
	expect(false, "with a majority")
	c.forget(other)
	expect(false, "with half")
	c.forget(peer)
	expect(true, "isolated")
	c.observe(now, peer, now<<16)
	expect(false, "with half again")
	c.setDrift(60_000)
	c.observe(now, peer, (now+60_000)<<16|1)
	expect(true, "after both have jumped")
}
