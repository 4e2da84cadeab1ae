package executor

import (
	"iter"
	"slices"

	"shoal/internal/transport/loop"
	"shoal/internal/wire"
	"shoal/ring"
)

// layout is what decides the executor of an operation. It is fixed when a cluster is bootstrapped.
type layout struct {
	executors  int
	partitions int
	standalone bool // database 0 is one Raft group
}

// ofKey returns the index of the executor that has a stored key.
func (l *layout) ofKey(key []byte) int {
	if db, _ := ring.DatabaseOf(key); db > 0 || l.standalone {
		return db * l.executors / ring.Databases
	}
	return ring.SpanIndex(ring.SlotOf(key), l.executors)
}

func (l *layout) ofPartition(p ring.Partition) int {
	return min(int(p), l.partitions-1) * l.executors / l.partitions
}

func (l *layout) ofOperation(op *wire.Op) int {
	switch {
	case op.Code.Keyed():
		return l.ofKey(op.Key)
	case op.Code == wire.OpFlush || op.Code == wire.OpCount:
		return l.ofPartition(op.Partition)
	}
	return ring.SpanIndex(op.Slot, l.executors)
}

// ForKey returns the executor that has a stored key.
func (s *Set) ForKey(key []byte) *Executor {
	if len(s.all) == 1 {
		return s.first()
	}
	return s.all[s.layout.Load().ofKey(key)]
}

// ForPartition returns the executor that has a merging partition.
func (s *Set) ForPartition(p ring.Partition) *Executor { return s.all[s.layout.Load().ofPartition(p)] }

func (s *Set) forDatabase(db int) *Executor { return s.all[db*len(s.all)/ring.Databases] }

// keysByExecutor yields each executor that has some of the stored keys, with those.
func (s *Set) keysByExecutor(keys [][]byte) iter.Seq2[*Executor, [][]byte] {
	return func(yield func(*Executor, [][]byte) bool) {
		if len(s.all) == 1 {
			yield(s.first(), keys)
			return
		}
		var own [ring.MaxSpans][][]byte
		for _, key := range keys {
			i := s.layout.Load().ofKey(key)
			own[i] = append(own[i], key)
		}
		for i, x := range s.all {
			if own[i] != nil && !yield(x, own[i]) {
				return
			}
		}
	}
}

// divide returns the executor that has all operations of a batch, or else a split with parts for several.
func (s *Set) divide(ops []wire.Op, out []wire.Result) (only int, whole *split) {
	l := s.layout.Load()
	only = l.ofOperation(&ops[0])
	for i := 1; i < len(ops); i++ {
		at := l.ofOperation(&ops[i])
		if whole == nil && at == only {
			continue
		}
		if whole == nil {
			whole = splitPool.Get().(*split)
			whole.out = out
			for earlier := range i {
				whole.parts[only].add(&ops[earlier], earlier)
			}
		}
		whole.parts[at].add(&ops[i], i)
	}
	return only, whole
}

// Run executes a client's batch and waits for its results. Until it returns, ops and their bytes belong to the Set.
func (s *Set) Run(ops []wire.Op, out []wire.Result) {
	if len(s.all) == 1 || len(ops) == 0 {
		s.first().run(ops, out)
		return
	}
	only, whole := s.divide(ops, out)
	if whole == nil {
		s.all[only].run(ops, out)
		return
	}
	var begun [ring.MaxSpans]*batch
	for i, x := range s.all {
		if p := &whole.parts[i]; len(p.ops) > 0 {
			p.whole, begun[i] = whole, x.begin(p.ops, p.out)
			whole.left++
		}
	}
	for i, v := range begun[:len(s.all)] {
		if v != nil {
			v.await()
			whole.parts[i].finish()
		}
	}
	whole.release()
}

// Start is Run for a client of an event loop. If it returns true, the loop resumes the task when out is complete.
func (s *Set) Start(ops []wire.Op, out []wire.Result, task *loop.Conn) (later bool) {
	if len(s.all) == 1 || len(ops) == 0 {
		return s.first().start(ops, out, task)
	}
	home := slices.Index(s.loops, task.Loop())
	only, whole := s.divide(ops, out)
	switch {
	case whole == nil && only == home:
		return s.all[home].start(ops, out, task)
	case whole == nil:
		whole = splitPool.Get().(*split)
		whole.parts[only].ops, whole.parts[only].out, whole.parts[only].indexes = ops, out, nil
	}
	whole.task = task
	x := s.all[home]
	for i := range s.all {
		p := &whole.parts[i]
		if len(p.ops) == 0 {
			continue
		}
		p.whole, p.home = whole, uint8(home)
		whole.left++
		x.exchange.outgoing[i] = append(x.exchange.outgoing[i], p)
		x.exchange.leaving = true
	}
	return true
}
