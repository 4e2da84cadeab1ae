package member

import (
	"shoal/internal/causal"
	"shoal/ring"
)

// ClockConfig says how a member's clock is judged.
type ClockConfig struct {
	// Dictated leaves the verdict to the driver, which calls SetOff and SetUnsure. A simulator can thus let a member
	// go on for longer with a wrong clock than its own judgement would.
	Dictated bool
	Changed  func(off bool, far, live int) // the member's own verdict has changed: so many live members are far
}

// Clock is how far the members' clocks are from this node's. Causality never uses wall time, but expiry and the order
// in which siblings are shown do: a node whose clock is more than the bound from more than half of the live members,
// itself counted among them, is passed over as coordinator.
type Clock struct {
	m      *Member
	drift  int64 // ms by which this machine's clock is ahead of the node's time, which never jumps
	told   int64 // drift when the last jump was counted
	jumps  uint16
	peers  map[ring.NodeID]lead
	off    bool  // this node's clock is the one that is off
	judged int64 // unix ms
}

// lead is by how many ms a live peer's clock is ahead of the node's time: the fastest frame's of the last seconds, so
// that a network or a node that stood still for a moment does not look like a wrong clock.
type lead struct {
	last, now int64 // of the last window and of this one
	since     int64 // this one's start
	jumps     uint16
}

const (
	judgeEvery = 1000 // ms
	jumpMs     = 100  // a clock that is set by less is slewed, as NTP does
	leadWindow = 5000 // ms
)

// drifted takes in the drift and reports whether the clock has jumped.
func (c *Clock) drifted(drift int64) bool {
	c.drift = drift
	if !beyond(drift-c.told, jumpMs) {
		return false
	}
	c.told = drift
	c.jumps++
	return true
}

// hlc is what frames' headers say of this node's clock: the low bits count its jumps.
func (c *Clock) hlc(now int64) uint64 { return uint64(now+c.drift)<<16 | uint64(c.jumps) }

// heard takes in what a frame's header says and reports whether it changes the judgement of the peer's clock.
func (c *Clock) heard(now int64, peer ring.NodeID, hlc uint64) bool {
	sample, jumps := int64(hlc>>16)-now, uint16(hlc)
	x, known := c.peers[peer]
	was := known && c.far(peer)
	switch {
	case !known || x.jumps != jumps:
		x = lead{sample, sample, now, jumps}
	case now-x.since > leadWindow:
		x.last, x.now, x.since = x.now, sample, now
	default:
		x.now = max(x.now, sample)
	}
	c.peers[peer] = x
	return !known || was != c.far(peer)
}

// Lead is by how many ms a peer's clock is ahead of this machine's; 0 when it was not heard of.
func (c *Clock) Lead(peer ring.NodeID) int64 {
	if x, ok := c.peers[peer]; ok {
		return max(x.last, x.now) - c.drift
	}
	return 0
}

func (c *Clock) far(peer ring.NodeID) bool { return beyond(c.Lead(peer), causal.SkewBound) }

func beyond(ms, bound int64) bool { return ms > bound || ms < -bound }

// Drift says by how many ms the machine's wall clock, which expiry goes by, is ahead of the time that steps are told.
// A jump is judged at once, so that nothing is evaluated by a clock that is known to be wrong.
func (c *Clock) Drift(now, ms int64) {
	jumped := c.drifted(ms)
	c.m.Coord.Drift(ms)
	for _, part := range c.m.parts {
		if x, ok := part.(interface{ Drift(ms int64) }); ok {
			x.Drift(ms)
		}
	}
	if jumped {
		c.judge(now)
	}
}

// Ahead is what Drift was told last.
func (c *Clock) Ahead() int64 { return c.drift }

// Off reports whether the member is passed over for its clock.
func (c *Clock) Off() bool { return c.off }

// judge compares the member's clock with its peers': once a second, and when a clock has jumped, a peer is gone or
// the members have changed.
func (c *Clock) judge(now int64) {
	c.judged = now
	if c.m.cfg.Clock.Dictated {
		return
	}
	far, live, r := 0, 1+len(c.peers), c.m.Map()
	for peer := range c.peers { // order-free: a count
		if c.far(peer) {
			far++
		}
	}
	off := far*2 > live
	// What was reaped does not come back: for that most members must be there to agree. A member that is alone, or has
	// just started, may coordinate by its clock, but not reap by it.
	c.SetUnsure(off || r == nil || (live-far)*2 <= len(r.Members))
	if off != c.off {
		c.SetOff(now, off)
		c.m.cfg.Clock.Changed(off, far, live)
	}
}

// SetOff says whether the clock is off: see ClockConfig.Dictated.
func (c *Clock) SetOff(now int64, off bool) {
	c.off = off
	c.m.Coord.View.PassOver(c.m.cfg.Self, off)
	c.m.stepAside(now, off)
}

// SetUnsure says whether the clock is, or may be, so far off that it must not decide what has expired.
func (c *Clock) SetUnsure(unsure bool) {
	c.m.Collector.ClockOff(unsure)
	c.m.Comparer.ClockOff(unsure)
}
