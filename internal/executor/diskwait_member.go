package executor

import (
	"shoal/engine"
	"shoal/internal/wire"
)

// memberLoader is what member.Member.UseLoader takes. The executor's lock guards it.
type memberLoader struct{ waits *diskWaits }

func (l memberLoader) InMemory() bool { return l.waits.loader.InMemory() }

func (l memberLoader) Prefetch(ref wire.Ref) { l.waits.loader.Prefetch(new(engine.Wait), ref) }

func (l memberLoader) Await(now int64, ops []wire.Op, ready func()) (waiting bool) {
	d := l.waits
	d.prefetchOps(now, d.spare, ops)
	if !d.spare.Pending() {
		return false
	}
	d.newWait().Done = ready
	return true
}
