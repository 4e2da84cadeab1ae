package sim

import (
	"testing"

	"shoal/internal/wire"
	"shoal/ring"
)

// numberRace has every node draw numbers from one counter, while something happens to the cluster.
type numberRace struct {
	*history
	draws []*operation
}

func newNumberRace(t testing.TB, members int, election bool) *numberRace {
	r := &numberRace{history: newHistory(t, func(c *Config) {
		c.members, c.contexts, c.strict, c.noElection = members, false, false, !election
		c.latency, c.hintMax, c.hintLate, c.every = 3, 1<<20, 500, 500
	})}
	r.advance(r.now + 600)
	return r
}

// drawFor keeps drawing numbers at every node that takes clients.
func (r *numberRace) drawFor(ms int64) {
	for until := r.now + ms; r.now < until; r.advance(r.now + 15) {
		for i, n := range r.nodes {
			if n.up && !n.Coord.Election.Resigned() {
				r.draws = append(r.draws, r.newCommand("incr", r.keys[0]))
				r.start(i, r.draws[len(r.draws)-1])
			}
		}
	}
}

// outcome waits for all replies, and counts the numbers that were drawn again and the draws that failed.
func (r *numberRace) outcome() (twice, failed int) {
	r.advance(r.now + 2000)
	r.holds()
	seen := map[int64]bool{}
	for _, op := range r.draws {
		switch {
		case !op.done || op.status != wire.OK:
			failed++
		case seen[op.result.Int]:
			twice++
		default:
			seen[op.result.Int] = true
		}
	}
	return twice, failed
}

// Each event repeats numbers without the election. With it, no number is repeated and no draw fails.
func TestOneCoordinatorThroughout(t *testing.T) {
	for _, c := range []struct {
		name    string
		members int
		event   func(r *numberRace)
	}{
		{"the first two owners are cut from each other", 3, func(r *numberRace) {
			r.part(r.owner(0), r.owner(1), 300)
			r.drawFor(500)
		}},
		{"the first owner stops", 3, func(r *numberRace) {
			a := r.nodes[r.owner(0)]
			r.drawFor(40)
			r.slow(a.index, r.owner(2), 150) // the third owner still sends its writes to the first
			a.later(a.Resign)
			r.drawFor(300)
			if !a.Coord.Election.HandedOver() {
				r.t.Fatal("the first owner has not handed over")
			}
		}},
		{"the preference moves across a link that is cut", 3, func(r *numberRace) {
			a, b, c := r.owner(0), r.owner(1), r.owner(2)
			r.commands(b, "PREFER", func(m *ring.Map) (*ring.Map, error) { return m.WithPreferred(r.nodes[c].id) })
			r.advance(r.now + 200)
			r.part(a, c, 2000)
			r.drawFor(100)
			r.slow(b, c, 150) // the owner in between runs for a moment, which the coordinator does not hear
			r.commands(b, "PREFER", func(m *ring.Map) (*ring.Map, error) { return m.WithPreferred(r.nodes[a].id) })
			r.drawFor(500)
		}},
		{"the first owner returns and meets one owner at a time", 3, func(r *numberRace) {
			r.returnFirstOwner(r.owner(1))
		}},
		{"the first owner returns and meets the other nodes before the owners", 5, func(r *numberRace) {
			r.returnFirstOwner(r.owner(2), r.owner(1))
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newNumberRace(t, c.members, false)
			c.event(r)
			if twice, _ := r.outcome(); twice == 0 {
				t.Error("the history repeats no number without the election")
			}
			r = newNumberRace(t, c.members, true)
			c.event(r)
			if twice, failed := r.outcome(); twice+failed > 0 {
				t.Errorf("of %d draws, %d repeated a number and %d failed", len(r.draws), twice, failed)
			}
		})
	}
}

// returnFirstOwner restarts the first owner, which connects to the late nodes only after a while, in order.
func (r *numberRace) returnFirstOwner(late ...int) {
	a := r.owner(0)
	r.crash(a, false)
	r.heap.drop(evBoot)
	r.advance(r.now + 1100)
	for i, peer := range late {
		l, _ := r.link(a, peer)
		until := r.now + int64(160+300*i)
		l.cut = [2]int64{until, until}
	}
	r.bootAgain(r.nodes[a])
	r.drawFor(900)
}

// The election must not stop either side of a network partition from writing.
func TestBothSidesElectACoordinator(t *testing.T) {
	h := newNumberRace(t, 5, true)
	a, b := h.owner(0), h.owner(1)
	fallback := h.byID(h.newest().Fallbacks(0)[0])
	h.separate(5000, a, fallback)
	h.advance(h.now + 600)
	for _, at := range []int{a, fallback, b, h.owner(2)} {
		begun := h.now
		h.do(at, opSet)
		if h.now > begun+100 {
			t.Errorf("a write on node %d took %d ms", at, h.now-begun)
		}
	}
	if !h.nodes[a].Coord.Election.Leads(0) || !h.nodes[b].Coord.Election.Leads(0) {
		t.Error("the first owner of each side does not coordinate")
	}
}

// If ballots never arrive, a write waits for a bounded time and then goes to the first reachable owner.
func TestAStuckElectionDoesNotStopWrites(t *testing.T) {
	h := newHistory(t, func(c *Config) { c.hedge, c.waits, c.noElection = 20, true, false })
	a, b := h.owner(0), h.owner(1)
	h.lost(h.owner(2), wire.MsgBallot)
	h.crash(a, false)
	h.heap.drop(evBoot)
	h.advance(h.now + 1000)
	op := h.begin(b, opSet)
	h.advance(h.now + 4000)
	if !op.done || op.status != wire.OK {
		t.Fatalf("the write ended with status %d, done: %v", op.status, op.done)
	}
	h.holds()
}
