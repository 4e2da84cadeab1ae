package resp

import (
	"slices"
	"strings"

	"shoal/internal/wire"
)

// transaction is what a client has said since MULTI. Nothing of it runs before EXEC (see runTransaction).
type transaction struct {
	queue  []queued
	args   [][]byte
	room   []byte // what arguments are copied to: those of a pipeline are gone with it
	bytes  int    // held for all of this
	broken bool   // something was refused, so that EXEC will be
}

// queued is a command whose arguments end at args[last].
type queued struct {
	cmd  *Command
	last int
}

// Bounds of a transaction, beside client-query-buffer-limit. One on a single key is one operation.
const (
	transactionArgs  = wire.MaxArgs / 2
	transactionBytes = wire.MaxRow
)

func transactionCommands() []*Command {
	const flags = FlagNoscript | FlagLoading | FlagStale | FlagFast | FlagAllowBusy
	return []*Command{
		{Name: "multi", Arity: 1, Flags: flags, Run: runMulti, atOnce: true},
		{Name: "exec", Arity: 1, Flags: FlagNoscript | FlagLoading | FlagStale | FlagSkipSlowlog, Run: runExec,
			atOnce: true, minds: true},
		{Name: "discard", Arity: 1, Flags: flags, Run: runDiscard, atOnce: true},
		{Name: "watch", Arity: -2, Flags: flags, FirstKey: 1, LastKey: -1, KeyStep: 1, Run: runWatch, atOnce: true,
			minds: true},
		{Name: "unwatch", Arity: 1, Flags: flags, Run: runUnwatch},
	}
}

func runMulti(c *Conn, _ [][]byte, w *Writer) {
	if c.multi != nil {
		w.Error("ERR MULTI calls can not be nested")
		return
	}
	c.multi = new(transaction)
	c.queued.Store(1)
	w.OK()
}

func runDiscard(c *Conn, _ [][]byte, w *Writer) {
	if c.multi == nil {
		w.Error("ERR DISCARD without MULTI")
		return
	}
	c.endMulti()
	w.OK()
}

func runExec(c *Conn, _ [][]byte, w *Writer) {
	t := c.multi
	switch {
	case t == nil:
		w.Error("ERR EXEC without MULTI")
		return
	case t.broken:
		c.endMulti()
		w.Error("EXECABORT Transaction discarded because of previous errors.")
		return
	}
	c.multi = nil // what runs is not queued again
	c.executing = true
	defer func() { c.executing = false }()
	if len(t.args) < pipelineArgs {
		c.runTransaction(t, w)
	} else { // it would hold up all clients of the loop
		c.guard.task.Outside(func() { c.runTransaction(t, w) })
	}
	c.endMulti()
}

// endMulti forgets the transaction, if there is one, and what was watched for it.
func (c *Conn) endMulti() {
	c.multi, c.watched, c.held.queued, c.held.watched = nil, nil, 0, 0
	c.queued.Store(0)
	c.settle()
}

// enqueue answers a command between MULTI and EXEC.
func (c *Conn) enqueue(cmd *Command, args [][]byte) {
	if errText := c.keep(cmd, args); errText != "" {
		c.spoilMulti()
		cmd.stats.Rejected.Add(1)
		c.w.Error(errText)
		return
	}
	c.queued.Store(int64(len(c.multi.queue)) + 1)
	c.w.Simple("QUEUED")
}

// keep adds a command to the transaction, and says why if it must not be part of one.
func (c *Conn) keep(cmd *Command, args [][]byte) (errText string) {
	t := c.multi
	if cmd.Has(FlagNoMulti) {
		return "ERR Command not allowed inside a transaction"
	}
	if t.broken {
		return ""
	}
	more := 2 * holdOp // the command, and what there is of it when it runs
	for _, arg := range args {
		more += len(arg) + 32
	}
	most := min(max(c.Settings().QueryBuffer.Load(), queryLeast), transactionBytes)
	if t.bytes += more; int64(t.bytes) > most || len(t.args)+len(args) > transactionArgs {
		return "ERR the transaction is too large: send fewer commands between MULTI and EXEC"
	}
	c.held.queued = t.bytes
	if !c.mayHold(budgetWait) {
		return errClientMemory
	}
	for _, arg := range args {
		t.args = append(t.args, t.copy(arg))
	}
	t.queue = append(t.queue, queued{cmd, len(t.args)})
	return ""
}

// each calls f with the commands in order.
func (t *transaction) each(f func(cmd *Command, args [][]byte)) {
	first := 0
	for _, q := range t.queue {
		f(q.cmd, t.args[first:q.last])
		first = q.last
	}
}

// writes reports whether any of the commands may change data.
func (t *transaction) writes() bool {
	return slices.ContainsFunc(t.queue, func(q queued) bool { return q.cmd.mayWrite() })
}

// leavesTraces reports whether others may notice that the commands have run.
func (t *transaction) leavesTraces() bool {
	return t.writes() || slices.ContainsFunc(t.queue, func(q queued) bool { return publishes(q.cmd) })
}

func (t *transaction) copy(b []byte) []byte {
	if len(b) > cap(t.room)-len(t.room) {
		t.room = make([]byte, 0, max(len(b), min(2*cap(t.room), 64<<10), 256))
	}
	at := len(t.room)
	t.room = append(t.room, b...)
	return slices.Clip(t.room[at:])
}

// spoilMulti lets EXEC be refused. What was queued is needed no more.
func (c *Conn) spoilMulti() {
	*c.multi, c.held.queued = transaction{broken: true}, 0
	c.settle()
}

// refused is the answer to a command that was refused before it could run or be queued, for the given reason. It breaks
// a transaction, and EXEC itself ends it.
func (c *Conn) refused(cmd *Command, errText string) string {
	if cmd != nil && cmd.FullName() == "exec" {
		c.endMulti()
		return "EXECABORT Transaction discarded because of: " + strings.TrimPrefix(errText, "ERR ")
	}
	if c.multi != nil {
		c.spoilMulti()
	}
	return errText
}
