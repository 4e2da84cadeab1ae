package node

import (
	"fmt"

	"shoal/internal/member"
	"shoal/ring"
)

// NotReady explains why the next node of a rolling restart must not be stopped yet; /readyz answers 503 with it. It is
// empty once this node's replicas have caught up and are on its disk. From then on the node stays ready whatever
// happens to its peers, so that one failure does not take every node out of a load balancer.
func (n *Node) NotReady() string {
	if why := (backend{n}).Ready(); why != "" {
		return why
	}
	n.mu.Lock()
	why, wasReady := n.mu.displaced, n.mu.wasReady
	if n.mu.closed || n.mu.resigned {
		why = "the node is stopping"
	}
	if why == "" && !wasReady {
		why = describeBacklog(n.mu.Backlog(n.now()), n.directory.nameOf)
	}
	n.mu.Unlock()
	if why != "" || wasReady {
		return why
	}
	if err := n.store.Sync(); err != nil {
		return fmt.Sprintf("the synced data cannot be written to disk: %v", err)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.mu.wasReady = true
	return ""
}

// describeBacklog says what the replicas wait for; "" if nothing.
func describeBacklog(b member.Backlog, nameOf func(ring.NodeID) string) string {
	if b.Behind == 0 {
		return ""
	}
	why := fmt.Sprintf("%d of %d replicas are still syncing with the other nodes", b.Behind, b.Replicas)
	if b.Awaited != 0 {
		why += fmt.Sprintf(`; %s cannot be reached: start it, or run "shoal ring forget %[1]s" if it is gone for good`,
			nameOf(b.Awaited))
	}
	return why
}

func (n *Node) notReady() string { return n.NotReady() }
