package executor

import (
	"sync"

	"shoal/internal/transport/loop"
	"shoal/internal/wire"
	"shoal/ring"
)

// batch is a client's operations in progress.
type batch struct {
	out     []wire.Result
	left    int
	done    chan struct{}  // holds a token when left is 0
	task    *loop.Conn     // if set, the event loop resumes this client instead
	part    *part          // if set, the batch is this part, which goes back to its loop
	blocked *blockedClient // if set, the batch is this client's turn
	then    func()         // if set, the batch is the node's own, and this takes its results
	weight  int64          // see evict.Gate
}

var batchPool = sync.Pool{New: func() any { return &batch{done: make(chan struct{}, 1)} }}

// put records the result of one operation and reports whether it was the last.
func (v *batch) put(index int, r *wire.Result) bool {
	v.out[index] = *r
	v.left--
	return v.left == 0
}

// await waits for the results of a batch from begin, and releases it.
func (v *batch) await() {
	<-v.done
	v.release()
}

func abandon(out []wire.Result) {
	for i := range out {
		out[i] = wire.Result{
			Status: wire.Failed, Err: "UNCERTAIN the node is stopping; a write may or may not be applied",
		}
	}
}

// batches holds the batches in progress. A token is an index into the list, with the entry's reuse count above it.
type batches struct {
	list []struct {
		*batch
		token uint64
	}
	free      []int
	ended     []*batch         // finished batches whose tasks the event loop must resume
	turnsDone []*blockedClient // blocked clients whose turns have finished
	// These clients resume only after the tick's frames have left, because the frames point into their buffers.
	woken     []*batch
	finished  [ring.MaxSpans][]*part // by the executor that has their client
	returning int                    // their number

	finishedWeight int64 // of the batches that have ended since the evictor last looked
}

const indexBits = 32 // no index reaches member.MaxTokenIndex

// add returns the batch's token.
func (x *batches) add(v *batch) uint64 {
	if len(x.free) == 0 {
		x.free = append(x.free, len(x.list))
		x.list = append(x.list, struct {
			*batch
			token uint64
		}{token: uint64(len(x.list))})
	}
	i := x.free[len(x.free)-1]
	x.free = x.free[:len(x.free)-1]
	x.list[i].batch = v
	x.list[i].token += 1 << indexBits
	return x.list[i].token
}

// put records a result, and ends the batch if it was the batch's last.
func (x *batches) put(token uint64, index int, r *wire.Result) {
	i := int(token & (1<<indexBits - 1))
	if i >= len(x.list) || x.list[i].token != token || x.list[i].batch == nil {
		return
	}
	if v := x.list[i].batch; v.put(index, r) {
		x.list[i].batch = nil
		x.free = append(x.free, i)
		x.end(v)
	}
}

// end queues a finished batch's client to be resumed.
func (x *batches) end(v *batch) {
	x.finishedWeight += v.weight
	if v.then != nil {
		v.then()
		return
	}
	if v.blocked != nil {
		x.turnsDone = append(x.turnsDone, v.blocked)
		v.release()
		return
	}
	if p := v.part; p != nil {
		x.finished[p.home] = append(x.finished[p.home], p)
		x.returning++
		v.release()
		return
	}
	if v.task != nil {
		x.ended = append(x.ended, v)
		return
	}
	x.woken = append(x.woken, v)
}

// wake resumes the clients that have their own goroutines.
func (x *batches) wake() {
	for _, v := range x.woken {
		v.done <- struct{}{}
	}
	clear(x.woken)
	x.woken = x.woken[:0]
}

// abandon ends every batch.
func (x *batches) abandon() {
	for i := range x.list {
		if v := x.list[i].batch; v != nil && v.then == nil {
			abandon(v.out)
			x.end(v)
		}
	}
	x.list, x.free, x.finishedWeight = nil, nil, 0
}

func (v *batch) release() {
	v.out, v.task, v.part, v.blocked, v.weight = nil, nil, nil, nil, 0
	batchPool.Put(v)
}
