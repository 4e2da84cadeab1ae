package node

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"shoal/causal"
	"shoal/handoff"
	"shoal/ring"
)

// What a change of the ring would move, and how far one is, no member knows alone: the one that an operator asks asks
// the others.

// holdings is what a member says of its replicas.
type holdings struct {
	Keys    []int64 // by partition, live ones; -1: it has none of its own to count
	Bytes   int64   // of data, for all keys that it holds
	Held    int64   // that many
	Taken   int64   // keys that it has of replicas which it still fills, to come or to replace lost ones
	Filling int     // such replicas
	Lacking int     // replicas with a place that are not whole
	Epoch   uint64  // of its ring map; 0 from a version that does not say it
	Rate    int64   // keys a second that it is filled with
	Waits   []handoff.Wait
}

// survey is what all members say. Who cannot be reached is left out.
type survey struct {
	ring *ring.Map
	of   map[ring.NodeID]*holdings
	keys []int64 // by partition
	size float64 // bytes of a key with its value, on average
}

// holdings looks at this node's replicas.
func (n *Node) holdings() *holdings {
	rates, _ := n.rates.perSecond(n.sampleRates())
	n.mu.Lock()
	defer n.mu.Unlock()
	m := n.mu.ring
	if m == nil {
		return &holdings{}
	}
	h := &holdings{
		Bytes: n.store.Data(), Held: n.ownKeys(), Keys: make([]int64, m.Q), Rate: int64(rates.filled),
		Waits: n.mu.Mover.Waits(n.mu.Refiller),
	}
	now := n.wall()
	for p := range h.Keys {
		h.Keys[p] = -1
		if r := n.store.Replica(ring.Partition(p)); r != nil && !r.Partial() && !r.Filling &&
			r.Guest != causal.GuestReady {
			h.Keys[p] = n.store.Count(ring.Partition(p), now)
		}
	}
	whole, all := n.mu.Puller.WholeCount()
	h.Lacking, h.Epoch = all-whole, m.Epoch
	h.Filling = n.mu.Refiller.Progress().Filling
	n.mu.Refiller.Taken(func(_ ring.Partition, rows int64) { h.Taken += rows })
	return h
}

// survey asks all members that seem alive.
func (o *operator) survey(m *ring.Map) *survey {
	s := &survey{ring: m, of: map[ring.NodeID]*holdings{o.n.id.Node: o.n.holdings()}, keys: make([]int64, m.Q)}
	var addrs []string
	for _, x := range m.Members {
		if x.ID != o.n.id.Node && (backend{o.n}).Live(x.ID) {
			addrs = append(addrs, x.Peer)
		}
	}
	ctx, cancel := context.WithTimeout(o.n.ctx, o.n.opts.Timeout)
	defer cancel()
	for _, a := range o.n.asker.askAll(ctx, o.n.asker.allAddresses(ctx, addrs), question{Holdings: true}) {
		if a.err == nil && a.Holdings != nil && m.Knows(a.Node) {
			s.of[a.Node] = a.Holdings
		}
	}
	held, bytes := int64(0), int64(0)
	for _, h := range s.of {
		held, bytes = held+h.Held, bytes+h.Bytes
		for p, keys := range h.Keys {
			if p < len(s.keys) {
				s.keys[p] = max(s.keys[p], keys)
			}
		}
	}
	s.size = float64(bytes) / float64(max(1, held))
	return s
}

// progress is how far the moves are, and what is left to do after them.
type progress struct {
	partitions int   // that are to get other owners
	keys       int64 // to be copied yet
	rate       int64 // ... a second, at the moment
	fills      int   // replicas that lost their data, or are behind
	former     int   // copies that nobody needs any more
	leaving    int   // members that are to go
	silent     int   // members that do not answer: nobody knows what they lack
	behind     int   // members that catch up, after a boot or a new map
}

func (s *survey) progress() progress {
	x := progress{partitions: s.ring.Moving()}
	for _, m := range s.ring.Members {
		if m.State != ring.Staying {
			x.leaving++
		}
		h := s.of[m.ID]
		if h == nil {
			if m.State != ring.Lost {
				x.silent++
			}
			continue
		}
		if h.Lacking > 0 || h.Epoch != 0 && h.Epoch != s.ring.Epoch {
			x.behind++
		}
		x.rate += h.Rate
		guests := 0
		for _, w := range h.Waits {
			switch w.Why {
			case handoff.Offered:
				x.former++
			case handoff.Queued, handoff.Filled, handoff.Sourceless:
				guests++
				x.keys += s.keys[w.Partition]
			}
		}
		x.keys -= h.Taken
		x.fills += max(0, h.Filling-guests)
	}
	x.keys = max(0, x.keys)
	return x
}

// done reports whether nothing is left to do. Who restarts one node after the other goes on by it.
func (x progress) done() bool { return x.partitions+x.fills+x.former+x.leaving+x.silent+x.behind == 0 }

// secondsLeft is about how long the copying will take on, -1 when that cannot be said.
func (x progress) secondsLeft() int64 {
	switch {
	case x.keys == 0:
		return 0
	case x.rate == 0:
		return -1
	}
	return (x.keys + x.rate - 1) / x.rate
}

// reasons says in words what partitions wait for, the most that wait first.
func (s *survey) reasons(n *Node) string {
	type reason struct {
		who, whom ring.NodeID
		why       handoff.Why
	}
	count := map[reason]int{}
	for id, h := range s.of {
		for _, w := range h.Waits {
			count[reason{id, w.For, w.Why}]++
		}
	}
	var lines []string
	for r, partitions := range count {
		whom := n.directory.nameOf(r.whom)
		if r.whom != 0 && s.of[r.whom] == nil {
			whom += ", which cannot be reached"
		}
		lines = append(lines, fmt.Sprintf("%s: %d partitions %s",
			n.directory.nameOf(r.who), partitions, because(r.why, r.whom != 0, whom)))
	}
	for _, x := range s.ring.Members {
		if take := s.coming(x.ID); take > 0 && s.of[x.ID] == nil {
			lines = append(lines, fmt.Sprintf("%s does not answer, and is to take %d partitions", x.Name, take))
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n") + "\n"
}

// coming is how many partitions a member is to take.
func (s *survey) coming(id ring.NodeID) (n int) {
	for p := range s.ring.Q {
		if s.ring.Coming(ring.Partition(p), id) {
			n++
		}
	}
	return n
}

// because is a reason in words.
func because(why handoff.Why, somebody bool, whom string) string {
	switch why {
	case handoff.Queued:
		return "wait for their turn to be copied"
	case handoff.Sourceless:
		return "have no owner that can be reached, such as " + whom
	case handoff.Filled:
		return "are copied from " + whom
	case handoff.Lagging, handoff.Handover:
		if somebody {
			return "wait for the last writes from " + whom
		}
	case handoff.Offered:
		if somebody {
			return "are kept until this is compared with " + whom
		}
		return "are about to be deleted here"
	case handoff.Crowded:
		return "wait for another place of theirs to change hands"
	}
	return "are about to be taken over"
}
