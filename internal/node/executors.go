package node

import (
	"shoal/internal/executor"
	"shoal/internal/wire"
	"shoal/ring"
)

// executors holds a node's executors, each with an equal range of slots. A node has one. The other parts reach it only
// through executorFor.
type executors struct{ all []*executor.Executor }

// executorFor returns the executor that has the keys of a slot.
func (e executors) executorFor(slot ring.Slot) *executor.Executor {
	return e.all[int(slot)*len(e.all)/ring.Slots]
}

// executorOf returns the executor that takes a batch: that of its first operation.
func (e executors) executorOf(ops []wire.Op) *executor.Executor {
	if len(ops) == 0 {
		return e.primary()
	}
	return e.executorFor(ops[0].Slot)
}

// primary returns the executor for what concerns no single key: peers, the ring map, pub/sub, status and settings.
func (e executors) primary() *executor.Executor { return e.executorFor(0) }

func newExecutors(e env, s *store, book *addressBook) executors {
	return executors{[]*executor.Executor{executor.New(executor.Config{
		Self: e.self, Store: s.Store, Maps: s, Tasks: e.tasks, Clock: e.clock, Log: e.log,
		Dir: e.opts.Dir, Timeout: e.opts.Timeout, Postpone: e.opts.Postpone, NoLoop: e.opts.NoLoop,
		SiblingWarn: e.opts.SiblingWarn, SiblingMax: e.opts.SiblingMax,
		Uptime: e.world.Uptime, NameOf: book.nameOf, DiskFailed: s.fatal,
	})}}
}

// outOfMemory reports whether an owner of a stored key is out of memory.
func (e executors) outOfMemory(key []byte) bool {
	return e.executorFor(ring.SlotOf(key)).OutOfMemory(key)
}

// outOfDisk reports whether too few owners of a stored key have room for more data.
func (e executors) outOfDisk(key []byte) bool { return e.executorFor(ring.SlotOf(key)).OutOfDisk(key) }
