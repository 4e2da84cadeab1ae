package strongsim

import (
	"fmt"
	"maps"
	"slices"
	"testing"
)

// rollBackUnnoticed makes two of three replicas elect a leader that lacks committed entries. It returns the third node,
// which has those entries and is cut off for the given time. With sameTerm, they are of the new leader's term.
func (g steadyGroup) rollBackUnnoticed(sameTerm bool, cutFor int64) (ahead *node) {
	ahead, restored, behind := g.leader, g.followers[0], g.followers[1]
	g.config.faults = faults // none is drawn, but operations may fail
	g.runFor(200)
	behind.stop()
	restored.stop()
	copied, record := restored.disk.clone(), g.db.generations[g.generationOf(g.db)]
	earlier := *record
	earlier.calls, earlier.digests = slices.Clone(record.calls), maps.Clone(record.digests)
	earlier.committed = maps.Clone(record.committed)
	if sameTerm {
		ahead.stop()
		ahead.start()
		g.runFor(500)
	}
	restored.start()
	g.awaitLeaderAmong(ahead, restored)
	g.repeat(write)
	g.runFor(200)

	restored.stop()
	g.eachLink(ahead, 100, func(l *link) {
		l.cutUntil = g.now + cutFor
		g.disconnect(l, within(2))
	})
	restored.disk, *record, g.rolledBack = copied, earlier, true // the checks forget what the rollback has lost
	restored.start()
	behind.start()
	return ahead
}

func (g steadyGroup) awaitLeaderAmong(nodes ...*node) (leader *node) {
	serves := func(n *node) bool { return n.statuses[g.db.number].Serving }
	require(g.runUntil(settleTime, 10, func() bool { return slices.ContainsFunc(nodes, serves) }), "no node leads")
	return nodes[slices.IndexFunc(nodes, serves)]
}

func TestAReplicaThatIsAheadOfARolledBackLeaderIsReplaced(t *testing.T) {
	for _, sameTerm := range []bool{false, true} {
		for _, writes := range []int{0, 5, 2 * repeats} {
			t.Run(fmt.Sprintf("same term %v, %d writes", sameTerm, writes), func(t *testing.T) {
				playSteadyGroup(t, 3, func(g steadyGroup) { checkReturnAfterRollback(g, sameTerm, writes) })
			})
		}
	}
}

// checkReturnAfterRollback lets the new leader take some writes before the replica that is ahead returns. From then on,
// a write that only the leader has must not be acknowledged.
func checkReturnAfterRollback(g steadyGroup, sameTerm bool, writes int) {
	const cutFor = 10_000
	ahead := g.rollBackUnnoticed(sameTerm, cutFor)
	leader := g.awaitLeaderAmong(g.followers...)
	newTerm, oldTerm := leader.statuses[g.db.number].Term, ahead.statuses[g.db.number].LastTerm
	require(sameTerm == (newTerm == oldTerm), "the lost entries have term %d, and the leader has %d", oldTerm, newTerm)
	for range writes {
		g.do(leader, write)
	}
	g.runFor(cutFor + 2000)
	require(ahead.member.Strong.Stats.ReplicasLost == 1, "the replica that is ahead was not replaced")

	other := g.followers[1-slices.Index(g.followers, leader)]
	other.stop()
	for range 5 {
		g.do(leader, write)
	}
	leader.stop()
	other.start()
	g.runFor(3000)
	leader.start()
	g.settle()
	g.do(leader, read)
}
