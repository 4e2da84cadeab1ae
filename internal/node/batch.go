package node

import (
	"sync"

	"shoal/coord"
	"shoal/internal/transport/loop"
	"shoal/internal/wire"
)

// batch is a client's operations under way.
type batch struct {
	out  []wire.Result
	left int
	done chan struct{} // holds a token when left is 0
	task *loop.Conn    // of the client, if a loop serves it: resumed when left is 0, instead of done
	wait *parked       // whose turn it is, which hears of it instead
}

var batchPool = sync.Pool{New: func() any { return &batch{done: make(chan struct{}, 1)} }}

// put takes in the result of one operation and reports whether it was the last.
func (v *batch) put(index int, r *wire.Result) bool {
	v.out[index] = *r
	v.left--
	return v.left == 0
}

func (v *batch) abandon() {
	for i := range v.out {
		v.out[i] = wire.Result{
			Status: wire.Failed, Err: "UNCERTAIN the node is stopping; a write may or may not be applied",
		}
	}
}

// batches are those under way, by token: a place in the list, and above it how often the place was used.
type batches struct {
	list []struct {
		*batch
		token uint64
	}
	free  []int
	ended []*batch  // whose tasks the loop must resume
	ran   []*parked // whose turns have ended
	// whose clients go on when the tick's frames have left: these name keys where the clients' buffers have them
	woken []*batch

	combiner coord.Combiner
}

const placeBits = 32 // no place is as high as coord.CombinedToken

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
	x.list[i].token += 1 << placeBits
	return x.list[i].token
}

// done takes in the results of a tick.
func (x *batches) done(list []coord.Done) {
	for i := range list {
		if d := &list[i]; d.Token&coord.CombinedToken == 0 {
			x.put(d.Token, d.Index, &d.Result)
		} else {
			x.combiner.Split(d, func(token uint64, index int, r wire.Result) { x.put(token, index, &r) })
		}
	}
}

// put takes in a result and wakes the client if it was the batch's last.
func (x *batches) put(token uint64, index int, r *wire.Result) {
	i := int(token & (1<<placeBits - 1))
	if i >= len(x.list) || x.list[i].token != token || x.list[i].batch == nil {
		return
	}
	if v := x.list[i].batch; v.put(index, r) {
		x.list[i].batch = nil
		x.free = append(x.free, i)
		x.end(v)
	}
}

// end lets the client go on, soon.
func (x *batches) end(v *batch) {
	if v.wait != nil {
		x.ran = append(x.ran, v.wait)
		v.release()
		return
	}
	if v.task != nil {
		x.ended = append(x.ended, v)
		return
	}
	x.woken = append(x.woken, v)
}

// wake lets clients go on.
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
		if v := x.list[i].batch; v != nil {
			v.abandon()
			x.end(v)
		}
	}
	*x = batches{ended: x.ended, ran: x.ran, woken: x.woken}
}

// Exec runs a client's batch and waits for its results: see resp.Backend. Until then ops and their bytes belong to
// the node.
func (n *Node) Exec(ops []wire.Op, out []wire.Result) {
	if len(ops) == 0 {
		return
	}
	v := batchPool.Get().(*batch)
	v.out, v.left = out, len(ops)
	later := false
	n.tick(func(now int64) { later = n.begin(now, v, ops) })
	if later {
		<-v.done
	}
	v.release()
}

// begin takes a batch into the tick, and reports whether results of it come later. The lock is held.
func (n *Node) begin(now int64, v *batch, ops []wire.Op) (later bool) {
	if n.mu.closed {
		v.abandon()
		return false
	}
	if n.mu.displaced != "" {
		for i := range v.out {
			v.out[i] = wire.Result{Status: wire.Failed, Err: "CLUSTERDOWN " + n.mu.displaced}
		}
		return false
	}
	if token := n.mu.batches.add(v); !n.mu.batches.combiner.Add(token, ops) {
		n.mu.Coord.Exec(now, token, ops)
	}
	return true
}

func (v *batch) release() {
	v.out, v.task, v.wait = nil, nil, nil
	batchPool.Put(v)
}
