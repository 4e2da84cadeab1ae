package executor

// OrderOnDisk is called between writes to two stored keys, written and next, so that a power failure cannot keep the
// second write and lose the first. A single log guarantees that. If a node with the given number of executors has the
// keys in two logs, it fsyncs this node's copy of written. It waits half a Timeout at most, to keep the caller's locks.
func (s *Set) OrderOnDisk(written, next []byte, executors int) {
	l := *s.layout.Load()
	l.executors = executors
	if l.ofKey(written) == l.ofKey(next) {
		return
	}
	x := s.ForKey(written)
	running, _ := x.store.RunningFsync() // it counts towards the limit, so a stalled disk delays only the first callers
	if !x.fsyncer.await(x.tasks.Ctx, x.opts.Timeout/2-running) {
		s.movesWithoutFsync.Add(1)
	}
}
