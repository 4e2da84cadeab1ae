package node

import (
	"time"

	"shoal/engine"
)

// syncs fsyncs what was written each second. With `no` it does so every few seconds, for what other nodes are told
// about durable clocks.
func (n *Node) syncs() {
	if n.opts.Durability == engine.Always {
		return
	}
	every := time.Second
	if n.opts.Durability == engine.No {
		every = 5 * time.Second
	}
	t := time.NewTicker(every)
	defer t.Stop()
	for {
		select {
		case <-n.ctx.Done():
			return
		case <-t.C:
			if err := n.store.Sync(); err != nil && n.ctx.Err() == nil {
				n.fatal(err)
			}
		}
	}
}
