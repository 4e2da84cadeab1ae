package executor

import (
	"shoal/internal/causal"
)

// guard runs f under the lock, which the caller holds. It is the last boundary for a page that cannot be loaded: see
// causal.Try. Nothing tells what f has left half done, so the node sends and stores nothing more, and stops.
func (x *Executor) guard(f func()) {
	if fault := causal.Try(f); fault != nil {
		x.service.refusal = "this node is stopping, because it cannot read its disk"
		x.tasks.FailAtPage(fault)
		x.store.Abandon()
		x.endService()
	}
}
