package node

import (
	"shoal/engine"
	"shoal/internal/wire"
)

// strongLoader is the strong.Loader. The executor's lock guards it.
type strongLoader struct{ waits *diskWaits }

func (l strongLoader) InMemory() bool { return l.waits.loader.InMemory() }

func (l strongLoader) Prefetch(ref wire.Ref) { l.waits.loader.Prefetch(new(engine.Wait), ref) }

func (l strongLoader) Await(now int64, ops []wire.Op, ready func()) (waiting bool) {
	d := l.waits
	d.prefetchOps(now, d.spare, ops)
	if !d.spare.Pending() {
		return false
	}
	d.newWait().Done = ready
	return true
}
