package executor

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"shoal/internal/durable"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// Waiting is a blocked client's registration. Its methods are those of resp.Waiting.
type Waiting struct {
	turns chan wire.Turn
	begun atomic.Int32 // see blockedClient
	parts []*waitingPart
}

// waitingPart is the registration at one executor.
type waitingPart struct {
	exec   *Executor
	client blockedClient
}

// Wait blocks a client on some keys, with one operation for each. It returns nil if the client cannot wait.
//
// Executors do not know of each other's turns. So a client whose keys are in several is asked to run each operation
// itself, one after the other, and never takes two elements.
func (s *Set) Wait(what types.Wait, ops []wire.Op, interrupted func() bool) *Waiting {
	var indexes [ring.MaxSpans][]int
	for i, key := range what.Keys {
		at := s.ForKey(key).span.Index
		indexes[at] = append(indexes[at], i)
	}
	w := &Waiting{turns: make(chan wire.Turn, len(s.all))}
	for i, x := range s.all {
		if indexes[i] == nil {
			continue
		}
		own := what
		p := &waitingPart{x, blockedClient{
			ops: ops, indexes: indexes[i], turns: w.turns, begun: &w.begun, interrupted: interrupted,
			passesOver: what.PassesOver,
		}}
		if len(indexes[i]) < len(what.Keys) {
			own.Keys, p.client.ops = nil, nil
			for _, at := range indexes[i] {
				own.Keys = append(own.Keys, what.Keys[at])
			}
		}
		if !x.wait(own, &p.client) {
			w.Leave()
			return nil
		}
		w.parts = append(w.parts, p)
	}
	return w
}

func (w *Waiting) Turns() <-chan wire.Turn { return w.turns }

func (w *Waiting) HasTurn() bool { return w.begun.Load() > 0 }

func (w *Waiting) Missed(key int, refused bool) {
	w.begun.Add(-1)
	for _, p := range w.parts {
		if slices.Contains(p.client.indexes, key) {
			p.exec.tick(func(now int64) { p.exec.blocked.waiters.Missed(now, p.client.id, refused) })
		}
	}
}

func (w *Waiting) Leave() (running bool) {
	for _, p := range w.parts {
		running = p.exec.leave(&p.client) || running
	}
	return running
}

// AwaitFsync reports which replicas have fsynced a client's writes of the given age, until stop is called.
func (s *Set) AwaitFsync(writes durable.Writes, age time.Duration) (_ <-chan durable.Progress, stop func()) {
	var partitions [ring.MaxSpans][]ring.Partition
	for _, p := range writes.Partitions {
		at := s.ForPartition(p).span.Index
		partitions[at] = append(partitions[at], p)
	}
	asked := slices.DeleteFunc(slices.Clone(s.all), func(x *Executor) bool { return partitions[x.span.Index] == nil })
	if len(asked) == 0 {
		asked = s.all[:1]
	}
	joint := &jointProgress{parts: make([]durable.Progress, len(asked)), latest: make(chan durable.Progress, 1)}
	var stops []func()
	for i, x := range asked {
		writes.Partitions = partitions[x.span.Index]
		stops = append(stops, x.awaitFsync(writes, age, func(p durable.Progress) { joint.set(i, p) }))
	}
	return joint.latest, func() {
		for _, stop := range stops {
			stop()
		}
	}
}

// jointProgress joins what several executors report about one client's writes.
type jointProgress struct {
	mu     sync.Mutex
	parts  []durable.Progress
	latest chan durable.Progress
}

func (j *jointProgress) set(i int, p durable.Progress) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.parts[i] = p
	for _, other := range j.parts {
		p = p.Join(other)
	}
	select {
	case <-j.latest:
	default:
	}
	j.latest <- p
}
