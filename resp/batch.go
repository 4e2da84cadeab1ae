package resp

import (
	"log/slog"
	"slices"
	"sync"
	"time"

	"shoal/internal/script"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/resp/plan"
)

// Limits of one call of Backend.Exec, and of one command.
const (
	batchOps        = 1024      // operations
	batchArgBytes   = 1 << 20   // keys and arguments; a single operation may be larger
	batchReplyBytes = 1 << 20   // returned values; a target, see readWindow
	maxReplyBytes   = 256 << 20 // returned values of a command that needs several batches
)

// batchClient is what a batcher needs from a connection.
type batchClient interface {
	namedClient
	memoryReserver
	exec(ops []wire.Op, res []wire.Result)
	openWriter()
	stillAdmitted() bool
}

// batchEnv is what a batcher works with during one pipeline.
type batchEnv struct {
	client batchClient
	w      *Writer
	memory *memoryAccount
	window *readWindow
	timer  *commandTimer
	stats  *Stats
	log    *slog.Logger
}

// batcher collects the operations of a pipeline, executes them in as few batches as order and memory allow, and writes
// the replies in the order of the commands.
type batcher struct {
	batchEnv
	ops        []wire.Op     // zero beyond its length
	res        []wire.Result // zero beyond its length
	done       int           // ops[:done] have their results
	pending    []pending     // commands that have no reply yet, in order
	replyBytes int           // of the values held for the first pending command
	took       time.Duration // by the last batch
	givenBack  bool          // the last command has not run, and must be dispatched again; see admission
	sink       byte          // keeps the compiler from eliminating the reads of prefetchValues

	// The open batch: the operations of ops[done:] that take has accepted.
	keys    keySet
	slots   slotUses
	merger  plan.Merger
	reads   int  // operations that return values
	bytes   int  // of keys and arguments
	stores  bool // an operation has the effect plan.Stores
	awaited bool // such an operation is not a script that only stores, so even those wait for it
	ordered bool // a later operation has plan.Announces, so the batch may need several rounds

	inOrder  bool // the open batch is for a strong database; see takeInOrder
	runStart int  // with inOrder: the first operation of the batch's last run on one key

	round plan.Merger // of the round that is executing
}

// pending is a command whose reply is not written yet.
type pending struct {
	cmd         *Command
	err         string          // the reply, unless ""
	first, last int             // its operations are ops[first:last]
	release     *script.Program // set if the command is a lock release; see lockRelease
	args        [][]byte        // as the client sent them
	grouped     int             // if not 0, its only operation is a group of so many steps
	isScript    bool
	onlyStores  bool // it is a script that announces nothing
	// tracked unwraps the result of a script whose reads are tracked, and is nil for any other command.
	tracked func(*wire.Result) *wire.Result
}

var batchers = sync.Pool{New: func() any { return new(batcher) }}

// newBatcher takes a batcher from the pool. Call release when the pipeline is done.
func newBatcher(env batchEnv) *batcher {
	v := batchers.Get().(*batcher)
	v.batchEnv = env
	return v
}

// add appends an operation. Its arguments stay valid until the replies of the pipeline are written.
func (v *batcher) add(op wire.Op, join types.Join) {
	op.Streams = join == types.Single
	v.ops = append(v.ops, op)
}

// truncate removes the operations from ops[i] on.
func (v *batcher) truncate(i int) {
	clear(v.ops[i:])
	v.ops = v.ops[:i]
}

// addCommand queues a data command.
func (v *batcher) addCommand(session plan.Session, cmd *Command, args [][]byte) {
	p, errText := session.Plan(cmd.Data, args)
	switch first := len(v.ops); {
	case errText != "":
		v.fail(cmd, errText)
	case p.Len() >= chunkedFrom:
		if v.drainBeforeCommand() {
			v.runInChunks(session, cmd, &p)
		}
	default:
		for i := range p.Len() {
			v.add(session.Op(&p, i), cmd.Data.Join)
		}
		v.enqueue(pending{cmd: cmd, args: args}, first)
	}
}

// enqueue queues a command whose operations are ops[first:]. It executes the open batch whenever that is full.
func (v *batcher) enqueue(p pending, first int) {
	if v.expectedMemory() > freeMemory {
		admitted := false
		if first, admitted = v.admit(first); !admitted {
			v.truncate(first)
			v.fail(p.cmd, errClientMemory)
			return
		}
	}
	if v.giveBackIfStale(first) {
		return
	}
	p.first, p.last = first, len(v.ops)
	v.pending = append(v.pending, p)
	for i := first; i < len(v.ops); i++ {
		if v.take(i, p.onlyStores) {
			continue
		}
		begun := i > v.pending[len(v.pending)-1].first
		i -= v.run(i) + 1 // retry the operation, unless its command was abandoned
		if !begun && v.giveBackIfStale(0) {
			v.pending = slices.Delete(v.pending, 0, 1) // the earlier commands have their replies
		}
	}
}

// giveBackIfStale gives back the command whose operations are ops[first:], unless it is still admitted.
func (v *batcher) giveBackIfStale(first int) (givenBack bool) {
	if v.client.stillAdmitted() {
		return false
	}
	v.truncate(first)
	v.givenBack = true
	return true
}

// fail queues an error reply.
func (v *batcher) fail(cmd *Command, errText string) {
	v.pending = append(v.pending, pending{cmd: cmd, err: errText, first: len(v.ops), last: len(v.ops)})
}

// take adds ops[i] to the open batch. It returns false if that batch must be executed first. Scripts that only
// store need no order among each other, like the commands that they call.
func (v *batcher) take(i int, onlyStores bool) bool {
	if v.inOrder {
		return v.takeInOrder(i)
	}
	op := &v.ops[i]
	if script := op.Code.Spans(); script && !v.takeScript(i) || !script && !v.takePlain(i) {
		return false
	}
	v.bytes += op.Size()
	if plan.ReturnsValue(op) {
		v.reads++
	}
	effect := plan.EffectOf(op.Code)
	v.ordered = v.ordered || effect&plan.Announces != 0 && (v.awaited || v.stores && !onlyStores)
	v.awaited = v.awaited || effect&plan.Stores != 0 && !onlyStores
	v.stores = v.stores || effect&plan.Stores != 0
	return true
}

// takePlain is take for an operation on one key.
func (v *batcher) takePlain(i int) bool {
	if i == v.done {
		return true
	}
	if v.followsScript(i) {
		return false
	}
	if v.keys.n == 0 { // a batch of one operation needs no key set
		v.keys.put(v.done, hashKey(v.ops[v.done].Key))
	}
	key := v.ops[i].Key
	h := hashKey(key)
	if s := v.keys.find(v.ops, key, h); s != nil {
		return v.follow(i, s)
	}
	if !v.fits(i) {
		return false
	}
	v.keys.put(i, h)
	return true
}

// fits reports whether ops[i] fits into the open batch.
func (v *batcher) fits(i int) bool {
	op := &v.ops[i]
	return i-v.done < batchOps && v.bytes+op.Size() <= batchArgBytes &&
		!(plan.ReturnsValue(op) && v.reads >= v.window.limit)
}

// drainBeforeCommand is drain before a command that runs by itself. It reports whether that command may run.
func (v *batcher) drainBeforeCommand() (mayRun bool) {
	v.drain()
	return v.w.Err() == nil && !v.giveBackIfStale(0)
}

// drain executes all queued operations and writes all pending replies.
func (v *batcher) drain() {
	v.run(len(v.ops))
}

// run executes ops[done:to] and writes the replies that are complete. It returns by how much the remaining operations
// have moved to the front.
func (v *batcher) run(to int) int {
	if to > v.done {
		v.growResults()
		began := time.Now()
		v.exec(v.ops[v.done:to:to], v.res[v.done:to:to])
		v.took = time.Since(began)
		v.done = to
	}
	v.resetOpenBatch()
	return v.writeReplies()
}

// resetOpenBatch starts an empty open batch.
func (v *batcher) resetOpenBatch() {
	v.keys.clear()
	v.slots.clear()
	v.reads, v.bytes, v.stores, v.awaited, v.ordered = 0, 0, false, false, false
}

// growResults makes res as long as ops.
func (v *batcher) growResults() {
	n := len(v.ops)
	if n > cap(v.res) {
		v.res = slices.Grow(v.res, n-len(v.res))
	}
	v.res = v.res[:n]
}

// follow adds ops[i] to the open batch, which already has an operation on its key, if the two can be merged.
func (v *batcher) follow(i int, key *keySlot) bool {
	last, op := &v.ops[key.last], &v.ops[i]
	at, first := i-v.done, int(key.idx)-v.done
	switch {
	case at >= batchOps:
		return false
	case plan.SameRead(last, op):
		v.merger.Share(at, first, int(key.last)-v.done)
	case plan.MustRunAlone(last) || plan.MustRunAlone(op) || !v.fits(i):
		return false
	default:
		v.merger.Chain(at, first)
		key.last = int32(i)
	}
	return true
}

// exec executes the open batch.
func (v *batcher) exec(ops []wire.Op, res []wire.Result) {
	var rounds []plan.Round
	if v.ordered {
		rounds = v.merger.Rounds(ops)
	}
	if rounds == nil {
		v.account(v.execMerged(&v.merger, ops, res))
		return
	}
	size, largest := 0, 0
	for round := plan.FirstRound; round <= plan.LastRound; round++ {
		indexes := v.merger.Part(rounds, round, &v.round)
		if len(indexes) == 0 {
			continue
		}
		part, results := make([]wire.Op, len(indexes)), make([]wire.Result, len(indexes))
		for i, at := range indexes {
			part[i] = ops[at]
		}
		sum, most := v.execMerged(&v.round, part, results)
		size, largest = size+sum, max(largest, most)
		for i, at := range indexes {
			res[at] = results[i]
		}
	}
	v.merger.Reset()
	v.account(size, largest)
}

// execMerged executes operations concurrently, merged as m says, and resets m. It returns their resultBytes.
func (v *batcher) execMerged(m *plan.Merger, ops []wire.Op, res []wire.Result) (size, largest int) {
	if m.Empty() {
		v.client.exec(ops, res)
		return resultBytes(res)
	}
	merged, results := m.Merge(ops)
	v.client.exec(merged, results)
	size, largest = resultBytes(results)
	m.Split(res)
	if hits, misses := m.SharedReads(res); hits+misses > 0 {
		v.stats.SharedHits.Add(hits)
		v.stats.SharedMisses.Add(misses)
	}
	m.Reset()
	return size, largest
}

// account charges returned values to the connection, and adapts its read window to their size.
func (v *batcher) account(size, largest int) {
	v.replyBytes += size
	v.window.largest.observe(largest)
	v.memory.batch = len(v.ops)*opOverhead + v.replyBytes
	v.memory.settle()
	if v.reads > 0 {
		v.window.adapt(v.reads, size)
	}
}

// resultBytes returns the total size of the values in res, and the size of the largest.
func resultBytes(res []wire.Result) (sum, most int) {
	for i := range res {
		n := len(res[i].Value)
		if l := res[i].Listing; l != nil {
			n = l.Memory()
		}
		sum += n
		most = max(most, n)
	}
	return sum, most
}

// writeReplies writes the replies of the commands that have all their results, and discards their operations. It
// returns by how much the remaining operations have moved to the front. A write error stays in the Writer, where it
// ends the pipeline.
func (v *batcher) writeReplies() int {
	if len(v.pending) == 0 {
		return 0
	}
	v.client.openWriter()
	v.prefetchValues()
	n := 0
	for n < len(v.pending) && v.pending[n].last <= v.done {
		v.writeReply(&v.pending[n], nil)
		n++
	}
	v.recordDurations(n)
	if n > 0 {
		v.replyBytes = 0
	}
	if n < len(v.pending) {
		v.abandonIfTooLarge(n)
	}
	return v.discard(n)
}

// prefetchValues loads the start of each returned value into the CPU cache, so that the misses overlap. The values
// point into the store, and have usually left the cache while the batch waited for other nodes.
func (v *batcher) prefetchValues() {
	for i := range v.res {
		if b := v.res[i].Value; len(b) > 0 {
			v.sink += b[0]
		}
	}
}

// recordDurations records the duration of the last batch for each of the first n pending commands, because the client
// waited that long for each.
func (v *batcher) recordDurations(n int) {
	slow := v.timer.isSlow(v.took)
	var last *Command
	calls := int64(0) // consecutive calls of last, which are recorded together
	for i := range n {
		p := &v.pending[i]
		if p.err != "" || p.last == p.first {
			continue
		}
		if p.cmd != last {
			last.took(v.took, calls)
			last, calls = p.cmd, 0
		}
		calls++
		// Log only the first of consecutive calls of one command, unless every call is to be logged.
		if slow && (calls == 1 || v.timer.logsAll()) {
			v.timer.logSlow(v.client, p.cmd, p.args, v.took)
		}
	}
	last.took(v.took, calls)
}

// writeReply writes the reply of one command. t is nil unless the command ran in chunks.
func (v *batcher) writeReply(p *pending, t *joinedReply) {
	w := v.w
	before := w.Errors()
	switch {
	case p.err != "":
		w.Error(p.err)
	case t != nil:
		t.write(w)
	case p.grouped > 0:
		writeGroupReply(w, p.cmd.Data.Join, v.res[p.first], p.grouped)
	case p.tracked != nil:
		writeResult(w, p.tracked(&v.res[p.first]))
	case p.isScript:
		writeResult(w, &v.res[p.first])
	case p.release != nil && v.res[p.first].Status == wire.Failed:
		w.Error(p.release.ReleaseError(errOfResult(&v.res[p.first])))
	default:
		writeReply(w, p.cmd.Data.Join, v.res[p.first:p.last])
	}
	if w.Errors() != before && p.cmd != nil {
		p.cmd.stats.Failed.Add(1)
		if p.isScript && p.err == "" {
			v.stats.CrossSlotScripts.note(v.log, v.client, p.cmd.Data, p.args, v.res[p.first].Err)
		}
	}
}

// abandonIfTooLarge fails pending command n if its values take too much memory. Only reads return values, so skipping
// its remaining operations changes no data.
func (v *batcher) abandonIfTooLarge(n int) {
	p := &v.pending[n]
	if errText := v.checkReplySize(p.cmd); errText != "" {
		clear(v.res[p.first:v.done])
		v.truncate(v.done)
		p.err, p.last, v.replyBytes = errText, v.done, 0
	}
}

// discard removes the first n pending commands and their operations, and returns the number of those.
func (v *batcher) discard(n int) int {
	moved := len(v.ops)
	if n < len(v.pending) {
		moved = v.pending[n].first
	}
	kept := copy(v.ops, v.ops[moved:])
	clear(v.ops[kept:])
	v.ops = v.ops[:kept]
	have := copy(v.res, v.res[min(moved, len(v.res)):])
	clear(v.res[have:])
	v.res = v.res[:have]
	v.done -= moved
	rest := copy(v.pending, v.pending[n:])
	clear(v.pending[rest:])
	v.pending = v.pending[:rest]
	for i := range v.pending {
		v.pending[i].first -= moved
		v.pending[i].last -= moved
	}
	return moved
}

// release returns the batcher to the pool, unless it has grown unusually large.
func (v *batcher) release() {
	if cap(v.ops) > 4*batchOps || cap(v.pending) > 4*batchOps {
		return
	}
	clear(v.ops)
	clear(v.res)
	clear(v.pending)
	v.ops, v.res, v.pending = v.ops[:0], v.res[:0], v.pending[:0]
	if !v.merger.Empty() {
		v.merger.Reset()
	}
	v.batchEnv, v.done, v.replyBytes = batchEnv{}, 0, 0
	v.resetOpenBatch()
	batchers.Put(v)
}
