package coord

import (
	"testing"

	"shoal/ring"
)

// Without the bound, a client's node that is stuck would keep its locks for as long as its heartbeats arrive.
func TestALockMessageIsAwaitedLongerOnlyOnASlowLinkAndNotForever(t *testing.T) {
	const near, slow, silent ring.NodeID = 1, 2, 3
	const timeout, due = 100, 1000
	node := &local{cfg: Config{Timeout: timeout, Heard: func(peer ring.NodeID) bool { return peer != silent }}}
	node.sites.far = map[ring.NodeID]bool{slow: true, silent: true}
	mail := lockMail{out: &sender{local: node}}
	for from, overdueAt := range map[ring.NodeID]int64{near: due, silent: due, slow: due + 5*timeout} {
		for _, now := range []int64{overdueAt - 1, overdueAt} {
			node.now = now
			if got := mail.overdue(path{node: from}, due); got != (now == overdueAt) {
				t.Errorf("at %d, the message of node %d is overdue: %v", now, from, got)
			}
		}
	}
}
