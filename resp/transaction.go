package resp

import (
	"bytes"
	"slices"
	"strings"
	"sync/atomic"

	"shoal/internal/wire"
	"shoal/resp/plan"
)

// Limits of a transaction, in addition to client-query-buffer-limit. They let it fit into one operation.
const (
	maxTransactionArgs  = wire.MaxArgs / 2
	maxTransactionBytes = wire.MaxRow
	maxWatchedKeys      = batchOps
)

// transactionState is the state of a connection between MULTI and the end of EXEC.
type transactionState uint8

const (
	noTransaction transactionState = iota
	queueing                       // commands are queued
	aborted                        // a command was rejected: the rest are discarded, and EXEC will fail
	executing                      // EXEC is running the commands
)

// transaction is a connection's WATCH and MULTI state. No queued command runs before EXEC; see execution.
type transaction struct {
	state   transactionState
	queue   []queuedCommand
	args    [][]byte
	arena   []byte // holds copies of the arguments, because a pipeline's buffer is reused
	watched []plan.WatchedKey
	memory  *memoryAccount // the connection's; the transaction maintains its fields queued and watched

	mayHaveWritten bool         // during EXEC: some of the transaction may have been applied
	shownLength    atomic.Int64 // for CLIENT LIST: len(queue) + 1 since MULTI, otherwise 0

	shownWatched atomic.Pointer[[]plan.WatchedKey] // watched, for other goroutines; nil if it is empty
}

// queuedCommand is a command whose arguments end at transaction.args[end].
type queuedCommand struct {
	cmd *Command
	end int
}

// memoryReserver draws the shortfall of a memoryAccount from its budget.
type memoryReserver interface{ reserveMemory() bool }

// open reports whether the connection is between MULTI and EXEC.
func (t *transaction) open() bool { return t.state == queueing || t.state == aborted }

// queuedCount returns the number of queued commands, or -1 outside a transaction. Any goroutine may call it.
func (t *transaction) queuedCount() int64 { return t.shownLength.Load() - 1 }

// aclContext returns the context of a denied command for ACL LOG.
func (t *transaction) aclContext() string {
	if t.open() {
		return "multi"
	}
	return "toplevel"
}

func (t *transaction) begin() {
	t.state = queueing
	t.shownLength.Store(1)
}

// enqueue copies a command into the queue, or aborts the transaction and returns the reason.
func (t *transaction) enqueue(cmd *Command, args [][]byte, queryLimit int64, client memoryReserver) (errText string) {
	t.memory.queued += 2 * opOverhead // for the queue, and for the operation during EXEC
	for _, arg := range args {
		t.memory.queued += len(arg) + 32
	}
	switch maxBytes := min(max(queryLimit, minQueryBuffer), maxTransactionBytes); {
	case cmd.Has(FlagNoMulti):
		errText = "ERR Command not allowed inside a transaction"
	case t.state == aborted:
	case int64(t.memory.queued) > maxBytes || len(t.args)+len(args) > maxTransactionArgs:
		errText = "ERR the transaction is too large: send fewer commands between MULTI and EXEC"
	case !client.reserveMemory():
		errText = errClientMemory
	default:
		for _, arg := range args {
			t.args = append(t.args, t.copy(arg))
		}
		t.queue = append(t.queue, queuedCommand{cmd, len(t.args)})
		t.shownLength.Store(int64(len(t.queue)) + 1)
		return ""
	}
	t.abort()
	if errText == "" {
		t.shownLength.Store(1)
	}
	return errText
}

func (t *transaction) copy(b []byte) []byte {
	if len(b) > cap(t.arena)-len(t.arena) {
		t.arena = make([]byte, 0, max(len(b), min(2*cap(t.arena), 64<<10), 256))
	}
	at := len(t.arena)
	t.arena = append(t.arena, b...)
	return slices.Clip(t.arena[at:])
}

// commands yields the queued commands in order.
func (t *transaction) commands(yield func(*Command, [][]byte) bool) {
	first := 0
	for _, q := range t.queue {
		if !yield(q.cmd, t.args[first:q.end:q.end]) {
			return
		}
		first = q.end
	}
}

// writes reports whether a queued command may change data.
func (t *transaction) writes() bool {
	return slices.ContainsFunc(t.queue, func(q queuedCommand) bool { return q.cmd.mayWrite() })
}

// hasSideEffects reports whether a queued command may change data or publish a message.
func (t *transaction) hasSideEffects() bool {
	return t.writes() || slices.ContainsFunc(t.queue, func(q queuedCommand) bool { return publishes(q.cmd) })
}

// abort makes EXEC fail, and frees the queue.
func (t *transaction) abort() {
	t.state, t.queue, t.args, t.arena, t.memory.queued = aborted, nil, nil, nil, 0
	t.memory.settle()
}

// reset ends the transaction, if there is one, and unwatches all keys.
func (t *transaction) reset() {
	t.unwatch()
	t.abort()
	t.state = noTransaction
	t.shownLength.Store(0)
}

// reject returns the reply to a command that failed its checks. That aborts an open transaction, and ends it if the
// command is EXEC. cmd is nil if the command is unknown.
func (t *transaction) reject(cmd *Command, errText string) string {
	if cmd != nil && cmd.FullName() == "exec" {
		t.reset()
		return "EXECABORT Transaction discarded because of: " + strings.TrimPrefix(errText, "ERR ")
	}
	if t.open() {
		t.abort()
	}
	return errText
}

// errorReply replaces a retryable prefix if a part of the transaction may have been applied. The client would otherwise
// send the whole transaction again.
func (t *transaction) errorReply(text string) string {
	if t.mayHaveWritten && isRetryable(text) {
		return "ERR not applied, but other commands of the transaction may have been: " + text
	}
	return text
}

func (t *transaction) isWatching(key []byte) bool {
	return slices.ContainsFunc(t.watched, func(k plan.WatchedKey) bool { return bytes.Equal(k.Key, key) })
}

// watch copies keys into the watch list. It adds none and returns false if there is no memory for them.
func (t *transaction) watch(keys []plan.WatchedKey, client memoryReserver) bool {
	size := 0
	for _, k := range keys {
		size += len(k.Key) + len(k.Version)
	}
	t.memory.watched += size
	if !client.reserveMemory() {
		t.memory.watched -= size
		return false
	}
	for _, k := range keys {
		t.watched = append(t.watched, plan.WatchedKey{Key: bytes.Clone(k.Key), Version: bytes.Clone(k.Version)})
	}
	t.shownWatched.Store(new(t.watched))
	return true
}

func (t *transaction) unwatch() {
	if t.watched != nil {
		t.shownWatched.Store(nil)
	}
	t.watched, t.memory.watched = nil, 0
}

// watchedKeys returns the watched keys, which the caller must not change. Any goroutine may call it.
func (t *transaction) watchedKeys() []plan.WatchedKey {
	if keys := t.shownWatched.Load(); keys != nil {
		return *keys
	}
	return nil
}
