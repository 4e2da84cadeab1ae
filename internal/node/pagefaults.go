package node

import (
	"fmt"

	"shoal/internal/causal"
)

// guard runs f under the lock, which the caller holds. It is the last boundary for a page that cannot be loaded: see
// causal.Try. Nothing tells what f has left half done, so the node sends nothing more, and stops.
func (x *executor) guard(f func()) {
	if fault := causal.Try(f); fault != nil {
		x.service.closed, x.service.refusal = true, "this node is stopping, because it cannot read its disk"
		x.tasks.fail(unreadablePage(fault))
		x.batches.abandon()
		x.blocked.wake()
		x.kickLoop()
	}
}

func unreadablePage(fault error) error {
	return fmt.Errorf("the node stops, because a stored value cannot be read (%w): start it again, and if this "+
		"recurs, start it with an empty data directory and --join to sync from the other members", fault)
}
