package node

import (
	"errors"

	"shoal/engine"
)

const roomAfter = 3000 // ms: see member.Config

// lookForRoom finds out whether there is room for writes, at the beginning of each tick, and tells the peers when that
// has changed. The lock is held.
func (n *Node) lookForRoom(now int64) {
	if n.mu.closed {
		return
	}
	why := n.store.Store.Full()
	if !n.mu.CheckDiskSpace(now, why != nil) {
		return
	}
	if n.mu.Full() && errors.Is(why, engine.ErrFull) {
		n.log.Error("there is no room for writes: other owners take them until there is, and reads go on",
			"dir", n.opts.Dir, "err", why)
	} else if !n.mu.Full() {
		n.log.Info("there is room for writes again", "dir", n.opts.Dir)
	}
}
