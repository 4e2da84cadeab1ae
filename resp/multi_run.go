package resp

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// EXEC runs the commands on keys of one slot as one operation, in their order, so that nobody's command comes between
// them and they are written all or not at all (see types.Chain and types.Group). Operations on different slots run
// together, and each by itself: the replies are in order, the slots are not.

// runTransaction runs what was queued and writes the replies. A client that takes no replies ends nothing.
func (c *Conn) runTransaction(t *transaction, w *Writer) {
	e, first := execution{conn: c}, 0
	e.watch(c.watched)
	for _, q := range t.queue {
		args := t.args[first:q.last:q.last]
		first = q.last
		apart := c.apart(q.cmd, args)
		if apart && !e.finish(w, t) {
			return
		}
		e.plan(q.cmd, args, apart)
		if apart && !e.finish(w, t) {
			return
		}
	}
	e.finish(w, t)
}

// apart reports whether a command is on all keys, or on those of several slots, so that those before it must have run.
// Those behind SELECT are on others.
func (c *Conn) apart(cmd *Command, args [][]byte) bool {
	if cmd.Data != nil {
		return cmd.Data.Across != nil && !c.session().OneSlot(cmd.Data, args)
	}
	return cmd.Flags&(FlagWrite|FlagReadonly) != 0 || cmd.Name == "select"
}

// execution runs commands that follow each other in a transaction.
type execution struct {
	conn   *Conn
	calls  []call
	steps  []step
	works  []work
	ofSlot map[ring.Slot]int32 // the last work on a slot
	ops    []wire.Op
	res    []wire.Result
	held   int  // values that came back, bytes
	begun  bool // the head of the reply is written
	wrote  bool // something is written, or may be
	// nothing is, and clients send the transaction again when they hear this; "": nothing was refused so
	refusal string
}

// call is a command; steps[:last] are its own, and those of the commands before it.
type call struct {
	cmd  *Command
	args [][]byte
	err  string
	runs bool // it is no operation, or several: it runs when its reply's turn comes
	last int
}

// step is what a command does to one of its keys.
type step struct {
	work  int32
	again bool // it repeats the read before it, and has its result
}

// work is commands on keys of one slot that are one operation.
type work struct {
	watched []watched // it runs only if these have not changed
	parts   []wire.Op
	before  int32 // the work on the same slot that must have ended, -1: none
	writes  bool
	alone   bool // its only command cannot be one of several
	reads   int  // commands that return values
	bytes   int  // of arguments

	several bool // the result is that of a chain
	result  wire.Result
	said    wire.Result
	took    time.Duration
}

// plan takes in a command.
func (e *execution) plan(cmd *Command, args [][]byte, apart bool) {
	e.conn.remember(cmd, args)
	c := call{cmd: cmd, args: args, runs: cmd.Data == nil || apart, err: e.conn.forbidsExec(cmd, args)}
	switch {
	case c.err != "":
	case c.runs:
	case cmd.Data.Help.Group == groupScripting:
		var op wire.Op
		if op, c.err = e.conn.evalOp(cmd.Data, args); c.err == "" {
			e.add(op)
		}
	default:
		var p types.Plan
		session := e.conn.session()
		p, c.err = session.Plan(cmd.Data, args)
		for i := range p.Len() {
			e.add(session.Op(&p, i))
		}
	}
	c.last = len(e.steps)
	e.calls = append(e.calls, c)
}

// add takes in an operation: into the last work on its slot if it can be one with that.
func (e *execution) add(op wire.Op) {
	slot := ring.SlotOf(op.Key)
	at, found := e.ofSlot[slot]
	if !found {
		at = -1
	} else if last := &e.works[at]; last.repeats(&op) {
		e.steps = append(e.steps, step{at, true})
		return
	}
	if !found || e.works[at].alone || alone(&op) && len(e.works[at].parts) > 0 ||
		alone(&op) && e.works[at].watched != nil {
		e.begin(slot, work{before: at, alone: alone(&op)})
		at = int32(len(e.works) - 1)
	}
	x := &e.works[at]
	x.parts = append(x.parts, op)
	x.writes = x.writes || op.Code.Write()
	x.bytes += op.Size()
	if returns(&op) {
		x.reads++
	}
	e.steps = append(e.steps, step{at, false})
}

// repeats reports whether an operation is a read that the one before it has the result of.
func (x *work) repeats(op *wire.Op) bool {
	n := len(x.parts)
	return n > 0 && bytes.Equal(x.parts[n-1].Key, op.Key) && sameRead(&x.parts[n-1], op)
}

func (e *execution) begin(slot ring.Slot, x work) {
	if e.ofSlot == nil {
		e.ofSlot = map[ring.Slot]int32{}
	}
	e.ofSlot[slot] = int32(len(e.works))
	e.works = append(e.works, x)
}

// watch begins with works that run only if the watched keys have not changed. What is done to keys of their slots joins
// them.
func (e *execution) watch(list []watched) {
	for _, k := range list {
		slot := ring.SlotOf(k.key)
		if _, found := e.ofSlot[slot]; !found {
			e.begin(slot, work{before: -1})
		}
		x := &e.works[e.ofSlot[slot]]
		x.watched = append(x.watched, k)
	}
}

// op is the work as one operation.
func (x *work) op() wire.Op {
	if x.watched == nil && len(x.parts) == 1 {
		return x.parts[0]
	}
	x.several = true
	key := x.key()
	if x.watched != nil || slices.ContainsFunc(x.parts, func(op wire.Op) bool {
		return !bytes.Equal(op.Key, key) || op.Code.Spans()
	}) {
		var g types.Group
		for _, k := range x.watched {
			g.Unless(k.key, k.mark)
		}
		for i := range x.parts {
			g.Add(x.parts[i].Code, x.parts[i].Key, x.parts[i].Args)
		}
		return wire.Op{Code: g.Code, Key: key, Args: g.Args}
	}
	var b types.Chain
	for i := range x.parts {
		b.Add(x.parts[i].Code, x.parts[i].Args)
	}
	return wire.Op{Code: b.Code, Key: key, Args: b.Args}
}

func (x *work) key() []byte {
	if len(x.watched) > 0 {
		return x.watched[0].key
	}
	return x.parts[0].Key
}

// start writes the head of the reply, unless nothing is to run, since a watched key has changed. It returns how many
// works have run.
func (e *execution) start(w *Writer, t *transaction) (ran int, ok bool) {
	// Of the commands to come it is not known in time.
	e.begun, e.wrote = true, len(e.calls) < len(t.queue) && t.leavesTraces()
	compared := 0
	for compared < len(e.works) && e.works[compared].watched != nil {
		compared++
	}
	if compared > 0 {
		elsewhere := slices.ContainsFunc(e.works[1:], func(x work) bool { return x.writes })
		if compared == 1 && !elsewhere {
			ran = 1
			e.exec(0, 1)
		} else {
			e.compare(compared)
		}
		for i := range e.works[:compared] {
			switch r := &e.works[i].result; {
			case writeFailure(w, *r):
				return 0, false
			case r.Form == types.Null:
				w.NullArray()
				return 0, false
			}
		}
	}
	w.Array(len(t.queue))
	return ran, true
}

// compare runs what the first works have to compare, and leaves the rest of them for later.
func (e *execution) compare(n int) {
	later := make([][]wire.Op, n)
	for i := range later {
		later[i], e.works[i].parts = e.works[i].parts, nil
	}
	e.exec(0, n)
	for i := range later {
		e.works[i].parts, e.works[i].watched, e.works[i].several = later[i], nil, false
	}
}

// finish runs what was planned and writes the replies. It reports false when the transaction is not to run.
func (e *execution) finish(w *Writer, t *transaction) bool {
	from := 0
	if !e.begun {
		ran, ok := e.start(w, t)
		if !ok {
			return false
		}
		from = ran
	}
	for from < len(e.works) {
		from = e.run(from)
	}
	for i := range e.works {
		x := &e.works[i]
		e.wrote = e.wrote || x.writes && (x.result.Status == wire.OK || x.result.Status == wire.Uncertain)
		if text := errOfResult(&x.result); retried(text) {
			e.refusal = text
		}
	}
	first := 0
	for i := range e.calls {
		e.answer(w, &e.calls[i], e.steps[first:e.calls[i].last])
		first = e.calls[i].last
	}
	*e = execution{conn: e.conn, begun: true, wrote: e.wrote}
	return true
}

// run runs works in one batch, as many as fit, and returns the first that has not run.
func (e *execution) run(from int) int {
	x := &e.works[from]
	if len(x.parts) == 0 { // its keys were watched, and nothing else is done to them
		return from + 1
	}
	if e.held > commandReplies && !x.writes {
		x.result = wire.Result{
			Status: wire.Failed,
			Err:    "ERR the replies of the transaction are larger than 256 MiB: ask for fewer keys at once",
		}
		x.several = true
		return from + 1
	}
	to, bytes, reads := from, 0, 0
	for ; to < len(e.works) && to-from < batchOps; to++ {
		x := &e.works[to]
		bytes, reads = bytes+x.bytes, reads+x.reads
		if to > from &&
			(len(x.parts) == 0 || x.before >= int32(from) || bytes > batchArgBytes || reads > e.conn.readCap) {
			break
		}
	}
	e.exec(from, to)
	return to
}

// exec runs works[from:to].
func (e *execution) exec(from, to int) {
	c := e.conn
	e.ops = e.ops[:0]
	for i := from; i < to; i++ {
		op := e.works[i].op()
		op.ReadOne = c.ReadOnly() && !op.Code.Write()
		e.ops = append(e.ops, op)
	}
	e.res = make([]wire.Result, len(e.ops))
	began := time.Now()
	c.exec(e.ops, e.res)
	for i := range e.res {
		if x := &e.works[from+i]; tooLong(&e.res[i]) {
			c.outside(func() {
				e.res[i] = c.runLong(&longRun{ops: x.parts, several: x.several, watched: x.watched}, commandExec)
			})
		}
	}
	took := time.Since(began)
	size, most := resultBytes(e.res)
	c.srv.largest.seen(most)
	e.held += size
	c.held.batch = len(e.steps)*holdOp + e.held
	c.settle()
	for i := range e.res {
		x := &e.works[from+i]
		x.result, x.took = e.res[i], took
	}
}

// commandExec is what is told of a transaction that runs for long.
var commandExec = [][]byte{[]byte("exec")}

// answer writes the reply of a command. One that is no operation runs at this moment.
func (e *execution) answer(w *Writer, c *call, steps []step) {
	e.conn.count(c.cmd)
	before := w.errors
	w.partly = e.wrote
	defer func() { w.partly = false }()
	switch {
	case c.err != "":
		w.Error(c.err)
	case publishes(c.cmd) && e.refusal != "" && !e.wrote: // it would tell of what was not done, and come twice
		w.Error(e.refusal)
	case c.runs:
		e.conn.counted.flush() // it may be the one that shows the counts
		e.conn.runTimed(c.cmd, c.args)
	case c.cmd.Data.Join == types.Single:
		writeResult(w, e.result(steps[0]))
	default:
		t := tally{join: c.cmd.Data.Join}
		for _, s := range steps {
			t.add(e.result(s))
		}
		t.write(w)
	}
	if w.errors != before {
		c.cmd.stats.Failed.Add(1)
	}
	if !c.runs && len(steps) > 0 {
		e.conn.took(c.cmd, c.args, e.works[steps[len(steps)-1].work].took)
	}
}

// result is that of a step. Steps are asked for theirs in order.
func (e *execution) result(s step) *wire.Result {
	x := &e.works[s.work]
	if !s.again {
		x.said = x.result
		if x.several {
			x.said = x.result.CutReply()
		}
	}
	return &x.said
}

// notAgain gives an error that clients retry another prefix: they would send the whole transaction again, of which some
// is written.
func notAgain(text string) string {
	if retried(text) {
		return "ERR not done, while other commands of the transaction may be: " + text
	}
	return text
}

// retried reports whether clients send a command again by themselves that answers this error.
func retried(text string) bool {
	prefix, _, _ := strings.Cut(text, " ")
	return prefix == "NOREPLICAS" || prefix == "CLUSTERDOWN" || prefix == "TRYAGAIN" || prefix == "LOADING"
}
