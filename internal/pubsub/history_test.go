package pubsub

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"shoal/internal/wire"
	"shoal/ring"
)

var seeds = flag.Int("seeds", 100, "number of random histories per test")

// end is one end of a connection. The two ends learn independently that it has begun, and that it has broken.
type end struct {
	open  bool
	inbox []wire.Message
}

// pair is the connection between two nodes.
type pair struct {
	nodes  [2]int
	boots  [2]uint64
	ends   [2]end
	broken bool // what is in flight may still arrive, but nothing else
}

// history runs nodes that all subscribe to one channel and publish numbered messages on it, while connections fail.
type history struct {
	t     *testing.T
	seed  uint64
	rng   *rand.Rand
	nodes []*Relay
	pairs []*pair

	published []int        // by node, across its boots
	last      map[path]int // the number of the last message received
	lossless  bool         // no message may be missed
	confirmed []uint64     // by node, the last token that Confirmed returned
}

// path leads from a boot of a node to a node. Publishers are clients, whose connections end with the boot.
type path struct {
	from process
	to   int
}

func newHistory(t *testing.T, seed uint64, n int) *history {
	h := &history{
		t: t, seed: seed, rng: rand.New(rand.NewPCG(seed, 2)),
		nodes: make([]*Relay, n), published: make([]int, n), confirmed: make([]uint64, n), last: map[path]int{},
	}
	for i := range n {
		h.boot(i, 1)
		for j := range i {
			h.pairs = append(h.pairs, &pair{nodes: [2]int{i, j}, broken: true})
		}
	}
	return h
}

func (h *history) boot(i int, boot uint64) {
	h.nodes[i] = NewRelay(ring.NodeID(i+1), boot)
	h.nodes[i].Listen(Channel, "news", 1)
}

func (h *history) restart(i int) {
	for _, p := range h.pairs {
		if side := slices.Index(p.nodes[:], i); side >= 0 {
			p.broken, p.ends[side] = true, end{}
		}
	}
	h.boot(i, h.nodes[i].self.boot+1)
}

// connect replaces a broken connection, once both ends have closed it.
func (h *history) connect(p *pair) {
	if p.broken && !p.ends[0].open && !p.ends[1].open {
		*p = pair{nodes: p.nodes, boots: [2]uint64{h.nodes[p.nodes[0]].self.boot, h.nodes[p.nodes[1]].self.boot}}
	}
}

// notice lets one end learn the state of its connection.
func (h *history) notice(p *pair, side int) {
	e, r, other := &p.ends[side], h.nodes[p.nodes[side]], ring.NodeID(p.nodes[1-side]+1)
	switch {
	case p.broken && e.open:
		*e = end{}
		r.Down(0, other)
	case !p.broken && !e.open:
		e.open = true
		r.Connected(other, p.boots[1-side])
	}
}

func (h *history) endTick(i int) {
	r := h.nodes[i]
	for _, o := range r.Outs() {
		for _, p := range h.pairs {
			if side := slices.Index(p.nodes[:], i); side >= 0 && p.nodes[1-side] == int(o.To)-1 && !p.broken {
				p.ends[1-side].inbox = append(p.ends[1-side].inbox, o.Msg)
			}
		}
	}
	for _, token := range r.Confirmed() {
		h.confirmed[i] = token
	}
	r.Reset()
}

// deliver passes up to n wire messages to one end, and checks the pub/sub messages that result.
func (h *history) deliver(p *pair, side, n int) (delivered int) {
	e, to := &p.ends[side], p.nodes[side]
	if !e.open {
		return 0
	}
	n = min(n, len(e.inbox))
	h.nodes[to].Step(0, ring.NodeID(p.nodes[1-side]+1), e.inbox[:n])
	e.inbox = e.inbox[n:]
	for _, m := range h.nodes[to].Arrived() {
		from, number := process{ring.NodeID(m.Body[0]), uint64(m.Body[1])}, int(m.Body[2])<<8|int(m.Body[3])
		if last := h.last[path{from, to}]; number <= last || h.lossless && number != last+1 {
			h.t.Fatalf("seed %d: node %d received message %d of %v after %d", h.seed, to, number, from, last)
		}
		h.last[path{from, to}] = number
	}
	return n
}

func (h *history) publish(i int) (receivers int) {
	h.published[i]++
	body := []byte{byte(i + 1), byte(h.nodes[i].self.boot), byte(h.published[i] >> 8), byte(h.published[i])}
	if h.rng.IntN(200) == 0 {
		body = append(body, make([]byte, maxChunkBytes)...)
	}
	return h.nodes[i].Publish(Message{Channel: []byte("news"), Body: body})
}

// progress performs one random step that is not a fault.
func (h *history) progress() {
	i, p, side := h.rng.IntN(len(h.nodes)), h.pairs[h.rng.IntN(len(h.pairs))], h.rng.IntN(2)
	switch x := h.rng.IntN(20); {
	case x < 2:
		if n := h.publish(i); h.lossless && n != len(h.nodes)-1 {
			h.t.Fatalf("seed %d: node %d counts %d receivers", h.seed, i, n)
		}
	case x < 4:
		h.notice(p, side)
	case x < 10:
		h.endTick(i)
	default:
		h.deliver(p, side, 1+h.rng.IntN(5))
	}
}

// settle runs until nothing is in flight.
func (h *history) settle() {
	for busy := true; busy; {
		busy = false
		for _, p := range h.pairs {
			h.notice(p, 0)
			h.notice(p, 1)
		}
		for i := range h.nodes {
			h.endTick(i)
		}
		for _, p := range h.pairs {
			busy = h.deliver(p, 0, 1<<30)+h.deliver(p, 1, 1<<30) > 0 || busy
		}
	}
}

func (h *history) heal() {
	h.settle()
	for _, p := range h.pairs {
		h.connect(p)
	}
	h.settle()
}

// routes reports whether two nodes are connected, or both connected to a third.
func (h *history) routes(i, j int) bool {
	linked := func(a, b int) bool {
		return slices.ContainsFunc(h.pairs, func(p *pair) bool {
			return !p.broken && p.nodes == [2]int{max(a, b), min(a, b)}
		})
	}
	for k := range h.nodes {
		if linked(i, j) || linked(i, k) && linked(k, j) {
			return i != j
		}
	}
	return false
}

// checkSettled verifies that subscriptions and messages now reach exactly the nodes to which there is a route.
func (h *history) checkSettled() {
	h.settle()
	for i, r := range h.nodes {
		name := fmt.Sprint("own", i, "-", h.published[i])
		r.Listen(Pattern, name, 1)
		token := h.confirmed[i] + 1
		alone, receivers := r.Confirm(token, 1), h.publish(i)
		h.settle()
		if !alone && h.confirmed[i] != token {
			h.t.Fatalf("seed %d: the subscription of node %d is not confirmed", h.seed, i)
		}
		for j, other := range h.nodes {
			got := h.last[path{r.self.process, j}] == h.published[i]
			knows := other.Listeners(Pattern, []byte(name)) == 1
			if want := h.routes(i, j); j != i && (got != want || knows != want) {
				h.t.Fatalf("seed %d: from node %d to %d: route %v, message %v, subscription %v",
					h.seed, i, j, want, got, knows)
			}
			if got {
				receivers--
			}
		}
		if receivers != 0 {
			h.t.Fatalf("seed %d: the receiver count of node %d is off by %d", h.seed, i, receivers)
		}
	}
}

// One link breaks and heals at any moment. With four nodes, so does a link to the node that forwards. Every message
// arrives exactly once and in order, and the receiver count never changes.
func TestABrokenLinkLosesNothing(t *testing.T) {
	for seed := range uint64(*seeds) {
		h := newHistory(t, seed, 3+int(seed%2))
		h.heal()
		h.lossless = true
		unreliable := h.pairs[:len(h.nodes)-2] // 1-0, and with four nodes 2-0
		for range 2000 {
			switch p := unreliable[h.rng.IntN(len(unreliable))]; h.rng.IntN(100) {
			case 0:
				p.broken = true
			case 1, 2:
				h.connect(p)
			default:
				h.progress()
			}
		}
		h.checkSettled()
	}
}

// Any links break and any nodes restart. No message arrives twice or out of order, and no pair of nodes stays stuck.
func TestFaultsNeverRepeatOrReorderMessages(t *testing.T) {
	for seed := range uint64(*seeds) {
		h := newHistory(t, seed, 3+int(seed%3))
		for range 4 {
			for range 600 {
				switch p, x := h.pairs[h.rng.IntN(len(h.pairs))], h.rng.IntN(300); {
				case x == 0:
					h.restart(h.rng.IntN(len(h.nodes)))
				case x < 4:
					p.broken = true
				case x < 30:
					h.connect(p)
				default:
					h.progress()
				}
			}
			h.checkSettled()
		}
	}
}
