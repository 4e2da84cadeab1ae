package node

import (
	"context"
	"fmt"
	"slices"

	"shoal/handoff"
	"shoal/internal/causal"
	"shoal/internal/stats"
	"shoal/resp"
	"shoal/ring"
)

// What a change of the ring would move, and how far one is, no member knows alone: the one that an operator asks asks
// the others.

// holdings is what a member reports about its replicas and itself.
type holdings struct {
	Keys    []int64        `json:"Keys"`    // live keys by partition; -1: it has no complete replica to count
	Bytes   int64          `json:"Bytes"`   // of data, for all keys that it holds
	Held    int64          `json:"Held"`    // the number of those keys
	Taken   int64          `json:"Taken"`   // keys received so far by replicas that are in a full sync
	Syncing int            `json:"Filling"` // the number of those replicas
	Lacking int            `json:"Lacking"` // replicas of partitions that it owns which are not in sync
	Epoch   uint64         `json:"Epoch"`   // of its ring map; 0 from a version that does not send it
	Rate    int64          `json:"Rate"`    // keys per second that full syncs bring
	Waits   []handoff.Wait `json:"Waits"`

	// Versions before 0.3.0 do not send these.
	Version   string                 `json:"Version,omitempty"`
	DiskBytes *int64                 `json:"DiskBytes,omitempty"`
	Settings  stats.SharedSettings   `json:"Settings,omitempty"`
	Ignored   []stats.IgnoredSetting `json:"Ignored"`
	Lost      []ring.Partition       `json:"Lost,omitempty"` // every copy of these was lost in the last 24 hours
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
	rates, _ := n.rates.PerSecond(n.sampleRates())
	syncing := n.NotReady() != ""
	settings, ignored := n.config.peers.own(), n.config.ignoredSettings()
	n.mu.Lock()
	defer n.mu.Unlock()
	m := n.mu.ring
	if m == nil {
		return &holdings{}
	}
	disk := n.store.Stats().DiskBytes
	h := &holdings{
		Version: resp.ShoalVersion, DiskBytes: &disk, Settings: settings, Ignored: ignored,
		Bytes: n.store.Data(), Held: n.ownKeys(), Keys: make([]int64, m.Q), Rate: int64(rates.Synced),
		Waits: n.mu.Mover.Waits(n.mu.FullSyncer),
	}
	now := n.wall()
	for p := range h.Keys {
		h.Keys[p] = -1
		if r := n.store.Replica(ring.Partition(p)); r != nil && !r.Partial() && !r.Syncing &&
			r.Learner != causal.LearnerReady {
			h.Keys[p] = n.store.Count(ring.Partition(p), now)
		}
	}
	whole, all := n.mu.Syncer.InSyncCount()
	h.Lacking, h.Epoch, h.Lost = all-whole, m.Epoch, n.mu.losses.recent(now)
	if syncing && n.mu.displaced == "" { // "settled" must not be said before every node is ready
		h.Lacking = max(h.Lacking, 1)
	}
	h.Syncing = n.mu.FullSyncer.Progress().Syncing
	n.mu.FullSyncer.Taken(func(_ ring.Partition, rows int64) { h.Taken += rows })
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
	lost       int   // partitions of which every copy was lost lately; nothing is left to do for them
}

func (s *survey) progress() progress {
	x := progress{partitions: s.ring.Moving(), lost: len(s.lost())}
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
		x.fills += max(0, h.Syncing-guests)
	}
	x.keys = max(0, x.keys)
	return x
}

// lost lists the partitions of which some member has found that every copy was lost.
func (s *survey) lost() []ring.Partition {
	all := []ring.Partition{}
	for _, h := range s.of {
		all = append(all, h.Lost...)
	}
	slices.Sort(all)
	return slices.Compact(all)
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
func (s *survey) reasons() []string {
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
		whom := s.nameOf(r.whom)
		if r.whom != 0 && s.of[r.whom] == nil {
			whom += ", which cannot be reached"
		}
		lines = append(lines, fmt.Sprintf("%s: %d partitions %s",
			s.nameOf(r.who), partitions, because(r.why, r.whom != 0, whom)))
	}
	for _, x := range s.ring.Members {
		if take := s.coming(x.ID); take > 0 && s.of[x.ID] == nil {
			lines = append(lines,
				fmt.Sprintf("%s does not answer, and %d partitions are moving to it", x.Name, take))
		}
	}
	slices.Sort(lines)
	return lines
}

// nameOf is a member's name, or its ID if the ring map does not list it.
func (s *survey) nameOf(id ring.NodeID) string {
	if x, ok := s.ring.Member(id); ok {
		return x.Name
	}
	return id.Hex()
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
		return "have no reachable owner to copy from, such as " + whom
	case handoff.Filled:
		return "are being copied from " + whom
	case handoff.Lagging, handoff.Handover:
		if somebody {
			return "wait for the last writes from " + whom
		}
	case handoff.Offered:
		if somebody {
			return "are kept until they have been compared with " + whom
		}
		return "are about to be deleted here"
	case handoff.Crowded:
		return "wait until another of their replicas has moved"
	}
	return "are about to be taken over"
}
