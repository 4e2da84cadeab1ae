package resp

import (
	"fmt"
	"slices"
	"sync/atomic"

	"shoal/ring"
)

// departure redirects cluster clients away from a node that is leaving. Some of them refresh their slot map only after
// MOVED, and would otherwise keep calling the node. Other clients cannot follow MOVED, so they are served to the end.
// See docs/internals/membership.md.
type departure struct {
	seen     *ring.Map
	led      []bool                 // by partition: this node has been its preferred coordinator
	leaving  atomic.Pointer[[]bool] // led when the node began to leave; nil if it is not leaving
	draining atomic.Bool
}

// routing is the evidence, since the node began to leave, that a client routes commands by slot.
type routing struct {
	affinity int  // commands on keys in led, minus those on other keys
	moved    bool // after one MOVED all commands get it, so that none overtakes a redirected one
}

// minAffinity is unlikely to be reached by a client that sends all keys to one of several nodes.
const minAffinity = 4

// Follow passes on the ring map as the node's site sees it, and whether the node has handed off all its data. Calls
// must not overlap.
func (s *Server) Follow(m *ring.Map, draining bool) {
	d := &s.departure
	if d.draining.Load() != draining {
		d.draining.Store(draining)
	}
	if m == d.seen {
		return
	}
	before := d.seen
	d.seen = m
	if d.led == nil {
		d.led = make([]bool, m.Q)
	}
	self, _ := m.Member(s.opts.Backend.Self())
	begins := self.State == ring.Leaving && d.leaving.Load() == nil
	// A single node leads everything and a preferred one all that it owns, which is no evidence.
	if begins && !before.Prefers(self.ID) || m.Next == nil && len(m.OwnersOf(0)) > 1 && !m.Prefers(self.ID) {
		for p := range d.led {
			d.led[p] = d.led[p] || m.Position(ring.Partition(p), self.ID) == 0
		}
	}
	if begins {
		d.leaving.Store(new(slices.Clone(d.led)))
	} else if self.State != ring.Leaving {
		d.leaving.Store(nil)
	}
}

// redirect returns the MOVED error for a command on a leaving node, or "" if the node serves it.
func (s *Server) redirect(c *Conn, led []bool, cmd *Command, args [][]byte) string {
	keys := cmd.keysOf(args)
	if len(keys) == 0 || c.db.Load() != 0 {
		return ""
	}
	slot, r := ring.SlotOf(keys[0]), &c.routing
	if led[int(slot)*len(led)/ring.Slots] {
		r.affinity++
	} else {
		r.affinity--
	}
	if !r.moved && (r.affinity < minAffinity || !s.departure.draining.Load()) {
		return ""
	}
	t := s.topology(c.tls)
	i := slices.IndexFunc(t.ranges, func(x slotRange) bool { return x.first <= slot && slot <= x.last })
	if i < 0 || t.ranges[i].owners[0] == t.self {
		return ""
	}
	to, _ := t.ring.Member(t.ranges[i].owners[0])
	host, _ := hostPort(to.Client)
	r.moved = true
	return fmt.Sprintf("MOVED %d %s:%d", slot, host, t.port(to))
}
