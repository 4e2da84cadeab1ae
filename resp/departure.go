package resp

import (
	"fmt"
	"slices"
	"sync/atomic"

	"shoal/ring"
)

// departure sends cluster clients away from a node that is about to leave. Some of them ask for the slots again only
// when they are answered MOVED, and would call the node for ever. Plain clients cannot follow a MOVED, so they are
// served to the end. See docs/internals/membership.md.
type departure struct {
	seen     *ring.Map
	led      []bool                 // by partition: clients have been sent here for it
	leaving  atomic.Pointer[[]bool] // led as it was when the node was told to leave; nil: it stays
	draining atomic.Bool
}

// routing is what a connection has shown of its client since the node was told to leave.
type routing struct {
	aimed int  // commands on keys that the node led, less those on other keys
	moved bool // once sent away always: a later command must not overtake one that is sent again elsewhere
}

// leastAimed is hardly reached by a client that asks one of several nodes for all keys.
const leastAimed = 4

// Follow tells the server the node's ring map, and whether the node has handed over everything. Calls must not overlap.
func (s *Server) Follow(m *ring.Map, draining bool) {
	d := &s.departure
	if d.draining.Load() != draining {
		d.draining.Store(draining)
	}
	if m == d.seen {
		return
	}
	if d.seen = m; d.led == nil {
		d.led = make([]bool, m.Q)
	}
	self, _ := m.Member(s.opts.Backend.Self())
	begins := self.State == ring.Leaving && d.leaving.Load() == nil
	if begins || m.Next == nil && len(m.OwnersOf(0)) > 1 { // what a founder led alone says nothing of its clients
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

// redirect is the MOVED that a command gets at a node which leaves, "" when it is served.
func (s *Server) redirect(c *Conn, led []bool, cmd *Command, args [][]byte) string {
	keys := cmd.keysOf(args)
	if len(keys) == 0 || c.db.Load() != 0 {
		return ""
	}
	slot, r := ring.SlotOf(keys[0]), &c.routing
	if led[int(slot)*len(led)/ring.Slots] {
		r.aimed++
	} else {
		r.aimed--
	}
	if !r.moved && (r.aimed < leastAimed || !s.departure.draining.Load()) {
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
