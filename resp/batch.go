package resp

import (
	"slices"
	"strings"
	"sync"
	"time"

	"shoal/internal/script"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/resp/plan"
	"shoal/ring"
)

// Bounds of one Backend.Exec call and of what one command may hold.
const (
	batchOps       = 1024      // operations
	batchArgBytes  = 1 << 20   // keys and values sent along, bytes; a single operation may be larger
	batchReplies   = 1 << 20   // values coming back, bytes: aimed at, see readCap
	readCapFirst   = 4         // value-returning operations of a connection's first batch, at least
	readCapMost    = 256       // and of any
	commandReplies = 256 << 20 // values held for one command whose keys need several batches, bytes
)

// Batch gathers the operations of a pipeline and runs them in as few Backend.Exec calls as order and memory
// allow. Operations on one key are executed as one where they can be: see follow.
//
// The size of values is known only when they are there. A batch therefore holds few value-returning operations at
// first (readCap), more while the values that come back are small, fewer as soon as they are not. At first means: as
// many as would fit if all were like the largest value this server has ever answered (largest).
type Batch struct {
	conn      *Conn
	ops       []wire.Op
	res       []wire.Result
	pending   []pending // commands not answered yet, in order
	done      int       // ops[:done] have their results
	keys      keySet    // keys of ops[done:], as far as taken
	reads     int       // value-returning operations among them
	bytes     int       // argument bytes among them
	followers []follower
	grouping  grouping
	held      int           // reply bytes held for the first pending command
	took      time.Duration // that the last operations needed
}

// pending is a command that waits for its reply's turn.
type pending struct {
	cmd   *Command
	err   string // answered instead of a reply when not ""
	first int    // its operations are ops[first:last]
	last  int

	release *script.Program // see releaseOf
}

var batchPool = sync.Pool{New: func() any { return new(Batch) }}

// add appends an operation. Its arguments stay valid until the replies of the pipeline are written.
func (v *Batch) add(op wire.Op, join types.Join) {
	op.Streams = join == types.Single
	v.ops = append(v.ops, op)
}

// cut takes back the operations from ops[i] on.
func (v *Batch) cut(i int) {
	clear(v.ops[i:])
	v.ops = v.ops[:i]
}

// plan queues a data command.
func (v *Batch) plan(session plan.Session, cmd *Command, args [][]byte) {
	p, errText := session.Plan(cmd.Data, args)
	switch first := len(v.ops); {
	case errText != "":
		v.fail(cmd, errText)
	case p.Len() >= manyKeys:
		v.runMany(session, cmd, &p)
	default:
		for i := range p.Len() {
			v.add(session.Op(&p, i), cmd.Data.Join)
		}
		v.place(cmd, nil, first)
	}
}

// place lets a command wait for its operations, which are those from first on.
func (v *Batch) place(cmd *Command, release *script.Program, first int) {
	if v.expected() > holdFree {
		admitted := false
		if first, admitted = v.admit(first); !admitted {
			v.cut(first)
			v.fail(cmd, errClientMemory)
			return
		}
	}
	v.pending = append(v.pending, pending{cmd: cmd, first: first, last: len(v.ops), release: release})
	for i := first; i < len(v.ops); i++ {
		if !v.take(i) {
			i -= v.run(i) + 1 // again; unless the command was given up
		}
	}
}

// fail queues an error reply at its place.
func (v *Batch) fail(cmd *Command, errText string) {
	v.pending = append(v.pending, pending{cmd: cmd, err: errText, first: len(v.ops), last: len(v.ops)})
}

// take takes ops[i] into the running batch, and reports false when that must be run first.
func (v *Batch) take(i int) bool {
	op := &v.ops[i]
	if i > v.done {
		if i == v.done+1 { // the first key is looked for by a second one only
			v.keys.put(v.done, hashKey(v.ops[v.done].Key))
		}
		h := hashKey(op.Key)
		switch s := v.keys.find(v.ops, op.Key, h); {
		case s != nil:
			if !v.follow(i, s) {
				return false
			}
		case !v.fits(i):
			return false
		default:
			v.keys.put(i, h)
		}
	}
	v.bytes += op.Size()
	if returns(op) {
		v.reads++
	}
	return true
}

// fits reports whether the running batch has room for ops[i].
func (v *Batch) fits(i int) bool {
	op := &v.ops[i]
	return i-v.done < batchOps && v.bytes+op.Size() <= batchArgBytes && !(returns(op) && v.reads >= v.conn.readCap)
}

// returns reports whether a value comes back.
func returns(op *wire.Op) bool { return op.Code.Command().Flags&types.Returns != 0 }

// drain runs what is placed and answers every pending command.
func (v *Batch) drain() {
	v.run(len(v.ops))
}

// run executes ops[done:to], answers the commands that are complete with it, and returns by how much the remaining
// operations moved to the front.
func (v *Batch) run(to int) int {
	if to > v.done {
		v.grow()
		began := time.Now()
		v.exec(v.ops[v.done:to:to], v.res[v.done:to:to])
		v.took = time.Since(began)
		v.done = to
	}
	v.emptied()
	return v.answer()
}

// emptied begins a new running batch.
func (v *Batch) emptied() {
	v.keys.clear()
	v.reads, v.bytes = 0, 0
}

// grow makes res as long as ops. New results are zero.
func (v *Batch) grow() {
	n := len(v.ops)
	if n > cap(v.res) {
		v.res = slices.Grow(v.res, n-len(v.res))
	}
	v.res = v.res[:n] // what is beyond the length is zero: see forget
}

// exec lets the backend run the running batch.
func (v *Batch) exec(ops []wire.Op, res []wire.Result) {
	if len(v.followers) > 0 {
		v.execGrouped(ops, res)
		return
	}
	v.conn.exec(ops, res)
	v.learn(res)
}

// learn adapts the number of value-returning operations to the size of the values that came.
func (v *Batch) learn(res []wire.Result) {
	size, most := resultBytes(res)
	v.held += size
	c := v.conn
	c.srv.largest.seen(most)
	c.held.batch = len(v.ops)*holdOp + v.held
	c.settle()
	if v.reads > 0 {
		c.fitReadCap(v.reads, size)
	}
}

// fitReadCap takes in that so many operations have returned so many bytes.
func (c *Conn) fitReadCap(reads, size int) {
	c.typical = size / reads
	fit := reads * batchReplies / max(size, 1)
	if fit < c.readCap {
		c.readCap = max(1, fit)
	} else if reads >= c.readCap {
		c.readCap = min(readCapMost, 4*c.readCap, fit)
	}
}

// resultBytes sums the values of results, and finds the largest.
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

// answer writes the replies of the commands that have all their results, forgets their operations and returns by how
// much the rest moved to the front. A write error is left in the Writer; the pipeline stops for it.
func (v *Batch) answer() int {
	if len(v.pending) == 0 {
		return 0
	}
	v.conn.openWriter()
	n := 0
	for n < len(v.pending) && v.pending[n].last <= v.done {
		v.answerOne(&v.pending[n], nil)
		n++
	}
	v.note(n)
	if n > 0 {
		v.held = 0
	}
	if n < len(v.pending) {
		v.tooMuch(n)
	}
	return v.forget(n)
}

// note notes how long the first n pending commands took, which ran together: the client waited that long for each of
// them.
func (v *Batch) note(n int) {
	srv := v.conn.srv
	slow := srv.slow(v.took)
	var last *Command
	calls := int64(0) // of the last command, one after the other: they are counted at once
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
		// A run of one command took its time together: the first stands for it, unless all commands are to be logged.
		if slow && (calls == 1 || srv.opts.Settings.SlowerThan.Load() == 0) {
			srv.logSlow(v.conn, p.cmd, v.took, v.argsOf(p))
		}
	}
	last.took(v.took, calls)
}

// argsOf puts a command together again.
func (v *Batch) argsOf(p *pending) (args [][]byte) {
	for name := range strings.SplitSeq(p.cmd.FullName(), "|") {
		args = append(args, []byte(name))
	}
	if p.release != nil {
		args = append(args, p.releaseArgs()...)
	}
	for i := p.first; i < p.last && len(args) <= slowArgs; i++ {
		_, key := ring.DatabaseOf(v.ops[i].Key)
		args = append(append(args, key), v.ops[i].Args...)
	}
	return args
}

// answerOne writes a command's reply, from t if its operations are not kept.
func (v *Batch) answerOne(p *pending, t *tally) {
	w := &v.conn.w
	before := w.errors
	switch {
	case p.err != "":
		w.Error(p.err)
	case t != nil:
		t.write(w)
	case p.release != nil && v.res[p.first].Status == wire.Failed:
		w.Error(p.release.ReleaseError(errOfResult(&v.res[p.first])))
	default:
		writeReply(w, p.cmd.Data.Join, v.res[p.first:p.last])
	}
	if w.errors != before && p.cmd != nil {
		p.cmd.stats.Failed.Add(1)
	}
}

// tooMuch gives up a command in progress when its values have become too many to hold, for one command or for the
// server. Only reads return values, so nothing was changed by the operations it skips.
func (v *Batch) tooMuch(n int) {
	if errText := v.excess(v.pending[n].cmd); errText != "" {
		v.refuse(n, errText)
	}
}

func (v *Batch) refuse(n int, errText string) {
	p := &v.pending[n]
	p.err = errText
	clear(v.res[p.first:v.done])
	v.cut(v.done)
	p.last = v.done
	v.held = 0
}

// forget drops the first n pending commands with their operations.
func (v *Batch) forget(n int) int {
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

// release gives the batch back, unless one pipeline made it unusually large.
func (v *Batch) release() {
	if cap(v.ops) > 4*batchOps || cap(v.pending) > 4*batchOps {
		return
	}
	clear(v.ops)
	clear(v.res)
	clear(v.pending)
	v.ops, v.res, v.pending, v.followers = v.ops[:0], v.res[:0], v.pending[:0], v.followers[:0]
	v.conn, v.done, v.reads, v.bytes, v.held = nil, 0, 0, 0, 0
	v.keys.clear()
	batchPool.Put(v)
}
