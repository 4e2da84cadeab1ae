package member

import (
	"shoal/internal/causal"
	"shoal/ring"
)

// ClockConfig configures the detection of clock skew.
type ClockConfig struct {
	// Manual leaves the decision to the driver, which calls Member.SetClockSkewed and Member.SetClockUnsure. A
	// simulator uses it to run a member with a wrong clock for longer than the member itself would.
	Manual bool
	// Changed is called when Clock.Skewed changes, with how many of the live members exceed the skew bound.
	Changed func(skewed bool, disagreeing, live int)
}

// Clock tracks the skew between this node's clock and its peers'. Causality never uses wall time, but expiry and the
// order of siblings do. A node is skipped as coordinator while its clock differs by more than causal.SkewBound from
// more than half of the live members, counting itself.
type Clock struct {
	drift    int64 // ms by which the wall clock is ahead of the node's monotonic time
	lastJump int64 // drift when the last jump was counted
	jumps    uint16
	peers    map[ring.NodeID]offset
	skewed   bool  // this node's clock is the skewed one
	agreed   bool  // most members have agreed with this clock since it last jumped
	checked  int64 // when the skew was last checked, Unix ms
}

// offset is how many milliseconds a live peer's clock is ahead of the node's time. It uses the fastest frame of the
// last few seconds, so that a brief network delay or pause does not look like skew.
type offset struct {
	last, now int64 // the maximum in the previous window and in this one
	since     int64 // start of this window
	jumps     uint16
}

const (
	checkEvery = 1000 // ms
	jumpMs     = 100  // smaller changes count as slewing, as NTP does it
	leadWindow = 5000 // ms
)

// setDrift records the drift and reports whether the clock has jumped.
func (c *Clock) setDrift(drift int64) bool {
	c.drift = drift
	if !beyond(drift-c.lastJump, jumpMs) {
		return false
	}
	c.lastJump, c.agreed = drift, false
	c.jumps++
	return true
}

// hlc returns the clock value for frame headers. The low 16 bits count the clock's jumps.
func (c *Clock) hlc(now int64) uint64 { return uint64(now+c.drift)<<16 | uint64(c.jumps) }

// observe records the clock in a frame's header, and reports whether the peer is new or crossed the skew bound.
func (c *Clock) observe(now int64, peer ring.NodeID, hlc uint64) bool {
	sample, jumps := int64(hlc>>16)-now, uint16(hlc)
	x, known := c.peers[peer]
	was := known && c.exceedsBound(peer)
	switch {
	case !known || x.jumps != jumps:
		x = offset{sample, sample, now, jumps}
	case now-x.since > leadWindow:
		x.last, x.now, x.since = x.now, sample, now
	default:
		x.now = max(x.now, sample)
	}
	c.peers[peer] = x
	return !known || was != c.exceedsBound(peer)
}

// Offset returns how many milliseconds a peer's clock is ahead of the local wall clock, or 0 if unknown.
func (c *Clock) Offset(peer ring.NodeID) int64 {
	if x, ok := c.peers[peer]; ok {
		return max(x.last, x.now) - c.drift
	}
	return 0
}

func (c *Clock) exceedsBound(peer ring.NodeID) bool { return beyond(c.Offset(peer), causal.SkewBound) }

func beyond(ms, bound int64) bool { return ms > bound || ms < -bound }

// Ahead returns the last value passed to Member.Drift.
func (c *Clock) Ahead() int64 { return c.drift }

// Skewed reports whether the member is skipped as coordinator because of clock skew.
func (c *Clock) Skewed() bool { return c.skewed }

// forget drops the samples of a peer that disconnected.
func (c *Clock) forget(peer ring.NodeID) { delete(c.peers, peer) }

// verdict is the result of comparing this node's clock with its peers'.
type verdict struct {
	disagreeing, live int  // live members whose clocks exceed the skew bound, and all live members
	skewed            bool // this node's clock is the wrong one
	unsure            bool // the clock must not decide which keys are garbage-collected
}

// compare judges this node's clock. r is the ring map, or nil before there is one.
func (c *Clock) compare(r *ring.Map, self ring.NodeID) verdict {
	v := verdict{live: 1 + len(c.peers)}
	for peer := range c.peers { // order-free: a count
		if c.exceedsBound(peer) {
			v.disagreeing++
		}
	}
	v.skewed = v.disagreeing*2 > v.live
	// Garbage collection cannot be undone, so it needs a majority of all members to agree on the time. That agreement
	// outlasts a network partition while this clock does not jump, and another shows that it keeps its rate. A member
	// that is isolated or has just started may coordinate with its clock, but not collect expired keys.
	agreeing := v.live - v.disagreeing
	c.agreed = !v.skewed && r != nil &&
		(c.agreed || agreeing*2 > len(r.Members) || v.disagreeing == 0 && c.hasSite(r, self))
	v.unsure = !c.agreed || agreeing == 1 && len(r.Members) > 1
	return v
}

// hasSite reports whether this node hears a majority of its site, and at least one other member of it. That suffices if
// no clock disagrees, because a site may be cut off for days.
func (c *Clock) hasSite(r *ring.Map, self ring.NodeID) bool {
	if !r.HasSites() {
		return false
	}
	members, live := r.MembersOf(r.SiteOf(self)), 1
	for _, x := range members {
		if _, heard := c.peers[x.ID]; heard {
			live++
		}
	}
	return live > 1 && 2*live > len(members)
}

// Drift sets how many milliseconds the wall clock, which decides expiry, is ahead of the monotonic time in now. A jump
// is checked at once, so that no command runs with a clock that is known to be wrong.
func (m *Member) Drift(now, ms int64) {
	jumped := m.Clock.setDrift(ms)
	m.Coord.Drift(ms)
	for _, part := range m.parts {
		if x, ok := part.(interface{ Drift(ms int64) }); ok {
			x.Drift(ms)
		}
	}
	if jumped {
		m.checkClock(now)
	}
}

// checkClock applies the Clock's verdict to the state machines. It runs once a second, and when a clock jumps, a peer
// disconnects or the membership changes.
func (m *Member) checkClock(now int64) {
	m.Clock.checked = now
	if m.cfg.Clock.Manual {
		return
	}
	v := m.Clock.compare(m.maps.ring, m.cfg.Self)
	m.SetClockUnsure(v.unsure)
	if v.skewed != m.Clock.skewed {
		m.SetClockSkewed(now, v.skewed)
		m.cfg.Clock.Changed(v.skewed, v.disagreeing, v.live)
	}
}

// SetClockSkewed sets whether the clock is skewed. See ClockConfig.Manual.
func (m *Member) SetClockSkewed(now int64, skewed bool) {
	m.Clock.skewed = skewed
	m.Coord.View.SetSkewed(m.cfg.Self, skewed)
	m.announceState(now, skewed)
}

// SetClockUnsure sets whether the clock may be too skewed to decide expiry.
func (m *Member) SetClockUnsure(unsure bool) {
	m.Collector.ClockOff(unsure)
	m.Comparer.ClockOff(unsure)
}
