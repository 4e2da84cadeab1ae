package node

import (
	"time"

	"shoal/engine"
)

// lazySyncEvery is the number of seconds between fsyncs with appendfsync no. They are still needed then, because peers
// trim their logs by what this node has on its disk.
const lazySyncEvery = 5

// syncs fsyncs deferred writes as often as the current appendfsync asks.
func (n *Node) syncs() {
	t := time.NewTicker(time.Second)
	defer t.Stop()
	for second := 1; ; second++ {
		select {
		case <-n.ctx.Done():
			return
		case <-t.C:
		}
		if d := n.config.tunables.fsync(); d == engine.Always || d == engine.No && second%lazySyncEvery != 0 {
			continue
		}
		if err := n.store.Sync(); err != nil && n.ctx.Err() == nil {
			n.fatal(err)
		}
	}
}
