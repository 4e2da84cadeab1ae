package executor

import (
	"container/list"

	"shoal/coord"
	"shoal/engine"
	"shoal/handoff"
	"shoal/internal/causal"
	"shoal/internal/member"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// diskWaits sets aside the client batches and peer messages whose rows are not in memory, and runs them when the loader
// has read those rows. The state machines see a request that arrived a little later. The executor's lock guards it.
type diskWaits struct {
	loader  *engine.Loader
	member  *member.Member
	batches *batches
	service *service
	maxWait int64 // ms after which a client's batch fails

	// These say how much the answer to a peer's request reads.
	fullSync    handoff.FullSyncConfig
	syncEntries int

	now      int64        // of the current request
	spare    *engine.Wait // has no reads; a request that needs none allocates nothing
	clients  list.List    // of *waitingBatch, oldest first
	finished int64        // reads, at the last call of active

	paging rehearsalPolicy
	heavy  causal.HeavyFrom

	peers map[ring.NodeID]*peerBacklog
	bytes int // of the frames that have waiting messages
}

const (
	// maxLoadRounds is how often a request waits for the loader: for rows, for their pages, and for what was evicted
	// meanwhile or made void by a checkpoint. What is missing after that is read under the lock.
	maxLoadRounds = 4
	// diskWaitTimeouts bounds, in Timeouts, how long a client waits for the loader.
	diskWaitTimeouts = 10
)

// newWait hands over the spare Wait.
func (d *diskWaits) newWait() *engine.Wait {
	w := d.spare
	d.spare = new(engine.Wait)
	return w
}

// resume runs the requests whose rows have been read, as part of a tick.
func (d *diskWaits) resume(now int64) {
	d.now = now
	if !d.service.closed {
		d.loader.Finish()
	}
}

// active reports whether the loader has been at work since the last call. Garbage collection then needs frequent ticks,
// because it continues only in the tick after its rows were read.
func (d *diskWaits) active() bool {
	pending, finished := d.loader.Reads()
	was := d.finished
	d.finished = finished
	return pending > 0 || finished > was
}

// waitingBatch is a client's batch that waits for rows. A connection has one batch at a time, so its commands keep
// their order, and the number of connections bounds the number of batches.
type waitingBatch struct {
	wait   *engine.Wait
	token  uint64
	ops    []wire.Op
	since  int64
	rounds int
}

// execute passes a client's batch to the member, now or when its rows are in memory.
func (d *diskWaits) execute(now int64, token uint64, ops []wire.Op) {
	d.prefetchOps(now, d.spare, ops)
	if !d.spare.Pending() {
		d.coordinate(now, token, ops)
		return
	}
	b := &waitingBatch{wait: d.newWait(), token: token, ops: ops, since: now}
	at := d.clients.PushBack(b)
	b.wait.Done = func() {
		b.rounds++
		if b.rounds < maxLoadRounds && !b.wait.Failed() {
			d.prefetchOps(d.now, b.wait, b.ops)
		}
		if !b.wait.Pending() {
			d.clients.Remove(at)
			d.coordinate(d.now, b.token, b.ops)
		}
	}
}

func (d *diskWaits) coordinate(now int64, token uint64, ops []wire.Op) {
	if d.service.refusal != "" {
		d.fail(token, len(ops), wire.Result{Status: wire.Failed, Err: "CLUSTERDOWN " + d.service.refusal})
		return
	}
	d.member.Combine(now, token, ops)
}

func (d *diskWaits) fail(token uint64, ops int, r wire.Result) {
	for i := range ops {
		d.batches.put(token, i, &r)
	}
}

// expire fails the batches that have waited too long.
func (d *diskWaits) expire(now int64) {
	for at := d.clients.Front(); at != nil && now-at.Value.(*waitingBatch).since >= d.maxWait; at = d.clients.Front() {
		b := d.clients.Remove(at).(*waitingBatch)
		b.wait.Done = nil // the operations belong to the client again
		d.fail(b.token, len(b.ops), wire.Result{Status: wire.TryAgain, Err: coord.ErrSlowDisk})
	}
}

// prefetchOps requests the rows that this node has of a batch's keys. That includes writes that it will forward,
// because it stores their outcome too.
func (d *diskWaits) prefetchOps(now int64, w *engine.Wait, ops []wire.Op) {
	if !d.begin(now) {
		return
	}
	for i := range ops {
		d.prefetchOp(w, &ops[i])
	}
}

func (d *diskWaits) prefetchOp(w *engine.Wait, op *wire.Op) {
	if op.Code.Keyed() {
		types.NamedKeys(op.Code, op.Key, op.Args, func(key []byte, code types.Code, args [][]byte) {
			ref, ok := d.member.Locate(key)
			if !ok {
				return
			}
			d.loader.Prefetch(w, ref)
			if code != 0 {
				d.rehearseCommand(w, ref, code, args, op.Lock != 0)
			}
		})
	}
}
