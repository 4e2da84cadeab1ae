package sim

import "shoal/internal/causal"

// event is something that happens at a time. Its kind determines which fields are used.
type event struct {
	at      int64 // virtual ms
	kind    eventKind
	node    int
	bootID  int // boot number of the node it is meant for; 0: any
	peer    int
	session int
	frame   []byte
	actor   causal.Actor // of a frame: the incarnation that sent it
	sent    int64        // of a frame: when
	doubled bool         // a second delivery of the same frame
}

type eventKind uint8

const (
	evTimer   eventKind = iota // the node's regular tick
	evWork                     // the node ends the tick that inputs opened
	evFrame                    // a frame arrives
	evUp                       // the node learns that a connection is up
	evDown                     // the node learns that a connection is gone
	evConnect                  // two nodes may connect
	evSync                     // fsync
	evBoot
	evClient // a client goes on
	evFault  // the adversary acts
	evJoin   // a node without a map asks a member
	evVanish
	evTrim    // a log is trimmed
	evBackup  // a disk is copied
	evJudge   // a node compares its clock with the others'
	evClock   // a clock is set right
	evFull    // a disk fills up
	evRoom    // it has room again
	evChange  // an operator changes the ring
	evOut     // a node learns that it was removed
	evAmbush  // an acceptor stops and the proposer is cut off
	evRelease // postponed copies have waited long enough
	evCall    // an input only: a client calls into its node
	evPrefer  // an operator changes the preferred node
	evSite    // an operator changes the sites
	evRenew   // an owner takes a new actor ID
)

// asksNode reports whether the node itself handles the event, which it cannot while it is paused.
func (k eventKind) asksNode() bool {
	switch k {
	case evTimer, evWork, evFrame, evUp, evDown, evConnect, evSync, evJoin, evJudge, evRelease:
		return true
	}
	return false
}

// heap is a binary heap by (at, order): events of the same ms happen in the order in which they were planned.
type heap struct {
	list  []planned
	order uint64
	free  []*event
}

// planned is an event with its sort key, so that sorting does not touch the events.
type planned struct {
	at    int64
	order uint64
	*event
}

func (h *heap) push(e event) {
	var x *event
	if n := len(h.free); n > 0 {
		x, h.free = h.free[n-1], h.free[:n-1]
	} else {
		x = new(event)
	}
	*x = e
	h.order++
	p := planned{e.at, h.order, x}
	h.list = append(h.list, p)
	i := len(h.list) - 1
	for i > 0 {
		up := (i - 1) / 2
		if !p.before(&h.list[up]) {
			break
		}
		h.list[i] = h.list[up]
		i = up
	}
	h.list[i] = p
}

// pop removes the next event, which is valid until it is passed to done.
func (h *heap) pop() *event {
	out := h.list[0].event
	last := len(h.list) - 1
	p := h.list[last]
	h.list[last] = planned{}
	h.list = h.list[:last]
	if last == 0 {
		return out
	}
	i := 0
	for {
		least := 2*i + 1
		if least >= last {
			break
		}
		if r := least + 1; r < last && h.list[r].before(&h.list[least]) {
			least = r
		}
		if !h.list[least].before(&p) {
			break
		}
		h.list[i] = h.list[least]
		i = least
	}
	h.list[i] = p
	return out
}

func (h *heap) done(e *event) {
	*e = event{}
	h.free = append(h.free, e)
}

func (p *planned) before(o *planned) bool { return p.at < o.at || p.at == o.at && p.order < o.order }
