package resp

import (
	"slices"
	"time"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/resp/plan"
)

// runTransaction executes the queued commands and writes the reply to EXEC. It runs all of them even if the client has
// stopped reading.
//
// The commands run in segments, which end before and after each barrier. Within a segment the commands of one slot are
// one atomic operation (see plan.Transaction). The replies are in order, but different slots execute concurrently, in
// the rounds of plan.Rounds. A transaction over several slots first locks the keys of all its segments. A
// strong database counts as one slot, and is locked only for MOVE.
func runTransaction(s *Server, c *Conn) {
	defer c.unlock()
	e := execution{plan: plan.Transaction{Strong: c.strong}}
	e.plan.Watch(c.tx.watched)
	for cmd, args := range c.tx.commands {
		barrier := isBarrier(c.session(), cmd, args)
		if barrier && !e.finishSegment(s, c) {
			return
		}
		e.add(s, c, cmd, args, barrier)
		if barrier && !e.finishSegment(s, c) {
			return
		}
	}
	e.finishSegment(s, c)
}

// isBarrier reports whether a command must run after all earlier commands and before all later ones: it uses several
// slots or the whole keyspace, or it selects another database. In a strong database, it reaches beyond that database.
func isBarrier(session plan.Session, cmd *Command, args [][]byte) bool {
	if cmd.Data != nil {
		return cmd.Data.Across != nil &&
			(!session.OneOperation(cmd.Data, args) || session.ComputesOtherSlots(cmd.Data, args))
	}
	if !session.Strong {
		return cmd.Flags&(FlagWrite|FlagReadonly) != 0 || cmd.Name == "select"
	}
	if cmd.Name == "select" {
		db, errText := parseDB(args[1])
		return errText == "" && db != session.DB
	}
	return cmd.Has(FlagWrite) && !listsKeys(cmd)
}

// execution is the progress of one EXEC.
type execution struct {
	started bool // the array header of the reply is written
	wrote   bool // something was, or may have been, written
	added   int  // commands of this and earlier segments

	// leftOut is the result of every write once a unit of an earlier segment has failed, and until then nil.
	leftOut *wire.Result

	// The current segment.
	calls      []queuedCall
	plan       plan.Transaction
	scripts    segmentScripts
	took       []time.Duration // by unit
	replyBytes int             // of the values returned so far
	failed     *plan.Unit      // the first writing unit that did not reach its quorum
	retryable  string          // the last retryable error of a unit, or ""
}

// queuedCall is a command of the current segment. Its steps follow those of the previous call and end at end.
type queuedCall struct {
	cmd     *Command
	args    [][]byte
	err     string // the reply, if the command must not run
	handler bool   // it has no steps: its handler runs when its reply is due
	end     int
	tracked bool // its keys were recorded; a handler that starts tracking runs too late for its own segment

	exists      []bool // the reply, if it is SCRIPT EXISTS
	cachesAgain bool   // it is an EVAL whose script must outlive an earlier SCRIPT FLUSH
}

// add adds a command to the segment.
func (e *execution) add(s *Server, c *Conn, cmd *Command, args [][]byte, barrier bool) {
	s.tracking.recordReads(c, cmd, args)
	e.added++
	call := queuedCall{cmd: cmd, args: args, handler: cmd.Data == nil || barrier, tracked: c.tracker.Load().tracks(cmd)}
	switch call.err = s.access.checkQueued(c, cmd, args); {
	case call.err != "":
	case usesReservedKey(c.DB(), cmd, args): // it was queued before SELECT had run
		call.err = types.ErrForeignKey
	case barrier && e.leftOut != nil && cmd.mayWrite():
		call.err = errOfResult(e.leftOut)
	case c.inStrongDB() && listsKeys(cmd):
		call.handler = false
		e.plan.Add(listingOp(c, cmd.Name, args[1:]))
	case call.handler:
		e.scripts.planHandler(s, c, &call)
	case cmd.Data.Help.Group == groupScripting:
		var op wire.Op
		if !e.scripts.planCall(s, &call) {
			call.err = types.ErrNoScript
		} else if op, call.err = scriptOp(s, c, cmd.Data, args); call.err == "" {
			e.plan.Add(op)
		}
	default:
		var p types.Plan
		session := c.session()
		p, call.err = session.Plan(cmd.Data, args)
		for i := range p.Len() {
			op, ok := session.Op(&p, i), true
			if session.Strong {
				op.Code, ok = types.InStrongGroup(op.Code)
			}
			if !ok {
				call.err = "ERR '" + cmd.FullName() + "' works on siblings, which a strong database does not have"
				break
			}
			e.plan.Add(op)
		}
	}
	call.end = len(e.plan.Steps)
	e.calls = append(e.calls, call)
}

// finishSegment executes the segment and writes its replies. It returns false if the transaction must not run.
func (e *execution) finishSegment(s *Server, c *Conn) bool {
	e.took = make([]time.Duration, len(e.plan.Units))
	next := 0
	if !e.started {
		// The reply to this segment is due before it is known what the later ones do.
		e.started, e.wrote = true, len(e.calls) < len(c.tx.queue) && c.tx.hasSideEffects()
		class := e.class(c)
		if class == types.OnlyHome && c.sites.Away && !e.watchAtHome(c) {
			return false
		}
		if writeFailure(&c.w, e.lock(c, class)) {
			return false
		}
		unchanged := false
		if next, unchanged = e.checkWatched(s, c); !unchanged {
			return false
		}
		c.w.Array(len(c.tx.queue))
	}
	if len(c.tx.watched) > 0 {
		e.plan.Checked(next, c.tx.watched, c.backend.Ring().Level())
	}
	e.plan.Order(next)
	for next < len(e.plan.Units) {
		next = e.runBatch(s, c, next)
	}
	if e.isLast(c) && len(e.plan.Units) > 0 { // a barrier has no units, and runs when its reply is due
		c.unlock() // writing the replies may have to wait for the client
	}
	for i := range e.plan.Units {
		u := &e.plan.Units[i]
		e.wrote = e.wrote || u.Writes && (u.Result.Status == wire.OK || u.Result.Status == wire.Uncertain)
		if text := errOfResult(&u.Result); isRetryable(text) {
			e.retryable = text
		}
	}
	c.tx.mayHaveWritten = e.wrote
	first := 0
	for i := range e.calls {
		e.reply(s, c, &e.calls[i], e.plan.Steps[first:e.calls[i].end])
		first = e.calls[i].end
	}
	c.tx.mayHaveWritten = false
	if e.failed != nil {
		e.leftOut = new(notAnnounced(&e.failed.Result))
	}
	*e = execution{
		started: true, wrote: e.wrote, added: e.added, leftOut: e.leftOut, plan: plan.Transaction{Strong: c.strong},
	}
	return true
}

// isLast reports whether no segment follows the current one.
func (e *execution) isLast(c *Conn) bool { return e.added == len(c.tx.queue) }

// lock takes the transaction's locks, when its first segment is planned. A transaction in one slot needs none, unless
// a barrier, or a command that runs alone, separates its writes from the check of its watched keys.
func (e *execution) lock(c *Conn, class types.Class) wire.Result {
	separated := len(c.tx.watched) > 0 && len(e.plan.Units) > 1
	if e.isLast(c) && !e.plan.SpansSlots() && !separated {
		return wire.Result{}
	}
	locks := e.plan.Locks()
	if !e.isLast(c) {
		c.tx.addLocks(&locks, c.session(), c.strong, e.added)
	}
	if len(locks) == 0 || !locks.SpansSlots() && len(c.tx.watched) == 0 {
		return wire.Result{}
	}
	return c.lock(locks, class)
}

// checkWatched compares the watched keys with their versions. If one has changed or cannot be read, it writes the reply
// to EXEC and returns false. It also returns the number of units that it has executed.
//
// If the watched keys and all writes are in one unit, the check and the writes are one atomic operation. Otherwise all
// keys are checked before anything is written, and only the locks keep other clients from writing in between.
func (e *execution) checkWatched(s *Server, c *Conn) (executed int, unchanged bool) {
	units, n := e.plan.Units, 0
	for n < len(units) && units[n].Watched != nil {
		n++
	}
	switch {
	case n == 0:
	case n == 1 && !slices.ContainsFunc(units[1:], func(u plan.Unit) bool { return u.Writes }):
		e.exec(s, c, 0, 1)
		executed = 1
	default:
		postponed := make([][]wire.Op, n)
		for i := range postponed {
			postponed[i], units[i].Ops = units[i].Ops, nil
		}
		e.exec(s, c, 0, n)
		for i := range postponed {
			units[i].Ops, units[i].Watched = postponed[i], nil
		}
	}
	for i := range units[:n] {
		switch r := units[i].Result; {
		case writeFailure(&c.w, r):
			return 0, false
		case r.Form == types.Null:
			c.w.NullArray()
			return 0, false
		}
	}
	return executed, true
}

// runBatch executes as many units as fit into one batch, and returns the index of the next one.
func (e *execution) runBatch(s *Server, c *Conn, from int) (next int) {
	u, leftOut := &e.plan.Units[from], e.leftOut
	if e.failed != nil && u.Round > e.failed.Round { // it might announce data that is not stored
		leftOut = new(notAnnounced(&e.failed.Result))
	}
	switch {
	case len(u.Ops) == 0: // it only had watched keys
		return from + 1
	case leftOut != nil:
		if u.Writes {
			u.Joined, u.Result = true, *leftOut
		} else {
			e.exec(s, c, from, from+1)
		}
		return from + 1
	case e.replyBytes > maxReplyBytes && !u.Writes:
		u.Joined, u.Result = true, wire.Result{
			Status: wire.Failed,
			Err:    "ERR the replies of the transaction are larger than 256 MiB: ask for fewer keys at once",
		}
		return from + 1
	}
	next = e.plan.BatchEnd(from, batchOps, batchArgBytes, c.reads.limit)
	e.exec(s, c, from, next)
	return next
}

// notAnnounced is the result of a unit that is left out because an earlier one has failed with cause.
func notAnnounced(cause *wire.Result) wire.Result {
	if cause.Refused() {
		return *cause
	}
	return wire.Result{Status: wire.TryAgain, Err: "an earlier write of the transaction was not confirmed"}
}

// exec executes the units from from up to to, and stores their results.
func (e *execution) exec(s *Server, c *Conn, from, to int) {
	units := e.plan.Units[from:to]
	ops, res := make([]wire.Op, len(units)), make([]wire.Result, len(units))
	for i := range units {
		ops[i] = units[i].Op()
		ops[i].ReadOne = c.ReadOnly() && !ops[i].Code.Write()
		ops[i].Unlock = units[i].Last && len(units[i].Ops) > 0 && e.isLast(c)
	}
	began := time.Now()
	c.exec(ops, res)
	took := time.Since(began)
	size, largest := resultBytes(res)
	c.reads.largest.observe(largest)
	e.replyBytes += size
	c.memory.batch = len(e.plan.Steps)*opOverhead + e.replyBytes
	c.memory.settle()
	for i := range res {
		u := &units[i]
		u.Result, e.took[from+i] = res[i], took
		if e.failed == nil && u.Writes && (u.Result.Refused() || u.Result.Status == wire.Uncertain) {
			e.failed = u
		}
	}
}

// reply writes the reply of one command.
func (e *execution) reply(s *Server, c *Conn, call *queuedCall, steps []plan.Step) {
	call.cmd.stats.Calls.Add(1) // EXEC stays the last command of the client
	w := &c.w
	before := w.Errors()
	if call.cachesAgain {
		_, _ = s.opts.Scripts.Compile(call.args[1]) // it has compiled before
	}
	switch {
	case call.err != "":
		w.Error(call.err)
	case publishes(call.cmd) && e.retryable != "" && !e.wrote:
		w.Error(e.retryable) // the message would announce a write that failed, and the retry would repeat it
	case call.exists != nil:
		writeScriptsExist(w, call.exists)
		s.timer.record(c, call.cmd, call.args, 0)
	case call.handler:
		s.runHandler(c, call.cmd, call.args)
	case call.cmd.Data == nil || call.cmd.Data.Join == types.Single:
		result := e.plan.Result(steps[0]) // which yields each result only once
		if data := call.cmd.Data; data != nil && data.Help.Group == groupScripting {
			s.noteScriptError(c, data, call.args, result.Err)
		}
		writeResult(w, s.tracking.scriptResult(c, result))
	default:
		joined := joinedReply{join: call.cmd.Data.Join}
		for _, step := range steps {
			joined.add(e.plan.Result(step))
		}
		joined.write(w)
	}
	if !call.tracked {
		s.tracking.invalidateAfterReply(c, call.cmd, call.args)
	}
	if w.Errors() != before {
		call.cmd.stats.Failed.Add(1)
	}
	if len(steps) > 0 {
		s.timer.record(c, call.cmd, call.args, e.took[steps[len(steps)-1].Unit])
	}
}
