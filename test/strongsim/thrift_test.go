package strongsim

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"shoal/internal/strong"
)

// These tests check the cost and the speed of a thrifty leader, in virtual time. Packets and fsyncs take 1 ms each.

// steadyGroup is a settled database with one client, which sends one command at a time.
type steadyGroup struct {
	*world
	db        *database
	leader    *node
	followers []*node // in the order of the owners
}

func eachSteadyGroup(t *testing.T, play func(g steadyGroup)) {
	for _, replicas := range []int{3, 4, 5} {
		playSteadyGroup(t, replicas, play)
	}
}

func playSteadyGroup(t *testing.T, replicas int, play func(g steadyGroup)) {
	draw := func(random) config {
		return config{
			replicas: replicas, nodes: replicas, databases: []int{0}, limits: strong.DefaultLimits, timeout: 2000,
			frameBytes: 1 << 16, fsyncEvery: 1000, job: 1, mapDelay: 5, families: []int{listFamily},
		}
	}
	if r := runWith(uint64(replicas), nil, draw, func(w *world) { play(newSteadyGroup(w)) }); r.err != nil {
		t.Errorf("%d replicas: %v", replicas, r.err)
	}
}

func newSteadyGroup(w *world) steadyGroup {
	for _, n := range w.nodes {
		n.linkLag, n.diskLag, n.settings.Caching = 1, 1, false
	}
	w.settle()
	w.runFor(11_000) // the first owner leads, and no node counts as caching
	g := steadyGroup{world: w, db: w.databases[0]}
	g.leader, _ = w.leader(g.db)
	for _, id := range w.ring().OwnersOf(w.ring().Home(g.db.number)) {
		if id != g.leader.id {
			g.followers = append(g.followers, w.node(id))
		}
	}
	g.repeat(write) // the leader learns the times
	g.repeat(read)
	return g
}

// The commands of the client.
const (
	write = "rpush l VALUE"
	read  = "lrange l 0 -1"
)

// do sends a command to a node, and returns how long its reply took.
func (g steadyGroup) do(n *node, command string) int64 {
	op, c := g.newOperation(), &client{db: g.db, stopped: true}
	op.commands = commands(strings.Replace(command, "VALUE", valueOf(op.id), 1))
	g.submit(c, n, []*operation{op})
	require(g.runUntil(settleTime, 1, func() bool { return c.batch == nil }), "an operation never ends")
	return op.ended.time - op.began.time
}

const repeats = 60

// repeat returns the total and the longest time of many commands at the leader.
func (g steadyGroup) repeat(command string) (total, longest int64) {
	for range repeats {
		took := g.do(g.leader, command)
		total += took
		longest = max(longest, took)
	}
	return total, longest
}

// eager returns the followers that fsync each of many writes by itself.
func (g steadyGroup) eager() []*node {
	for _, n := range g.nodes {
		n.fsyncsBegun = 0
	}
	g.repeat(write)
	return slices.DeleteFunc(slices.Clone(g.followers), func(n *node) bool { return n.fsyncsBegun < repeats*9/10 })
}

func (g steadyGroup) needed() int { return len(g.nodes) / 2 }

func (g steadyGroup) last() *node { return g.followers[len(g.followers)-1] }

func TestOnlyAMajorityFsyncsEachWrite(t *testing.T) {
	eachSteadyGroup(t, func(g steadyGroup) {
		eager := g.eager()
		require(slices.Equal(eager, g.followers[:g.needed()]), "%d followers fsync each write", len(eager))
		_, status := g.world.leader(g.db)
		require(status.InSync == len(g.nodes), "only %d replicas count as in sync", status.InSync)
	})
}

func TestAFollowerWhoseClientsWaitGetsEachWriteAtOnce(t *testing.T) {
	for name, wait := range map[string]func(g steadyGroup){
		"caching": func(g steadyGroup) {
			g.last().settings.Caching = true
			g.runFor(100)
		},
		"blocked": func(g steadyGroup) { g.do(g.last(), "blpop l 0") },
	} {
		t.Run(name, func(t *testing.T) {
			eachSteadyGroup(t, func(g steadyGroup) {
				wait(g)
				require(slices.Contains(g.eager(), g.last()), "its entries are deferred")
			})
		})
	}
}

func TestOneSlowReplicaCostsNoTime(t *testing.T) {
	faults := []struct {
		name   string
		inject func(g steadyGroup)
	}{
		{"a follower's slow link", func(g steadyGroup) { g.followers[0].linkLag = 3 }},
		{"a follower's slow disk", func(g steadyGroup) { g.followers[0].diskLag = 5 }},
		{"the leader's slow disk", func(g steadyGroup) { g.leader.diskLag = 8 }},
		{"a follower's stalled disk", func(g steadyGroup) { g.stallDisk(g.followers[0], 900) }},
		{"the leader's stalled disk", func(g steadyGroup) { g.stallDisk(g.leader, 900) }},
		{"a paused follower", func(g steadyGroup) { g.followers[0].pausedUntil = g.now + 900 }},
		{"a cut link", func(g steadyGroup) { g.cut(g.linkOf(g.leader, g.followers[0]), 900, 0, 1) }},
		{"a dead follower", func(g steadyGroup) { g.crash(g.followers[0], false) }},
	}
	for _, f := range faults {
		for _, command := range []string{write, read} {
			t.Run(fmt.Sprint(f.name, ", ", strings.Fields(command)[0]), func(t *testing.T) {
				eachSteadyGroup(t, func(g steadyGroup) {
					usual, _ := g.repeat(command)
					f.inject(g)
					total, longest := g.repeat(command)
					require(total <= usual*3/2, "the first commands take %d ms instead of %d", total, usual)
					require(longest <= 4*usual/repeats+5, "one takes %d ms instead of %d", longest, usual/repeats)
					total, _ = g.repeat(command)
					require(total <= usual*5/4, "later commands take %d ms instead of %d", total, usual)
				})
			})
		}
	}
}

// The first follower to campaign must have the last write, or else the next one wins 40 ms later.
func TestTheFirstCandidateWinsAfterAWrite(t *testing.T) {
	eachSteadyGroup(t, func(g steadyGroup) {
		g.repeat(write)
		for _, n := range g.followers {
			g.disconnect(g.linkOf(g.leader, n), within(2))
		}
		g.crash(g.leader, false)
		var successor *node
		g.runUntil(settleTime, 1, func() bool {
			successor, _ = g.world.leader(g.db)
			return successor != nil && successor != g.leader
		})
		require(successor == g.followers[0], "node %d takes over", successor.id)
	})
}
