package strongsim

import (
	"fmt"
	"testing"
)

// doLong sends a long script to a node. Each leader takes some time to run it, and then stalls while it stores it.
func (g steadyGroup) doLong(n *node, run, stall int64) *operation {
	g.heavyRun = heavyRun{takes: run, stalls: stall}
	defer func() { g.heavyRun = heavyRun{} }()
	op, c := g.newOperation(), &client{db: g.db, stopped: true}
	op.commands = one([]string{"eval", longTransferScript, "1", "a0", "1", "1", valueOf(op.id)})
	g.submit(c, n, []*operation{op})
	require(g.runUntil(180_000, 10, func() bool { return c.batch == nil }), "the script never ends")
	return op
}

// eachClientNode runs a test with a client at the leader, and with one at a follower.
func eachClientNode(t *testing.T, play func(g steadyGroup, n *node)) {
	eachSteadyGroup(t, func(g steadyGroup) { play(g, g.leader) })
	eachSteadyGroup(t, func(g steadyGroup) { play(g, g.last()) })
}

func TestACommandThatStallsEveryLeaderIsApplied(t *testing.T) {
	runs := []heavyRun{{takes: 3000, stalls: 1500}, {takes: 500, stalls: 1500}, {takes: 15_000, stalls: 3500}}
	for _, x := range runs {
		t.Run(fmt.Sprintf("%+v", x), func(t *testing.T) {
			eachClientNode(t, func(g steadyGroup, n *node) {
				op := g.doLong(n, x.takes, x.stalls)
				require(op.answered(), "%v", op)
			})
		})
	}
}

func TestFailoverIsFastAgainAfterACommandThatStalledTheLeader(t *testing.T) {
	eachClientNode(t, func(g steadyGroup, n *node) {
		g.doLong(n, 3000, 1500)
		g.runFor(1100)
		hung, _ := g.world.leader(g.db)
		hung.pausedUntil = g.now + 5000
		replaced := func() bool {
			leader, _ := g.world.leader(g.db)
			return leader != nil && leader != hung
		}
		require(g.runUntil(800, 1, replaced), "a silent leader is still tolerated")
	})
}
