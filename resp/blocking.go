package resp

import (
	"math"
	"time"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// Waiter is a Backend that can tell when a key gets something. Where it is none commands do not wait.
type Waiter interface {
	// Wait begins to wait for one of the keys to get something. When the client's turn has come ops[i] runs, as if it
	// had just been sent for the i-th key; one without a code is left to the client. What and ops must stay as they are
	// until Leave. Nil: too many wait.
	Wait(what types.Wait, ops []wire.Op) Waiting
}

// Waiting is a client that waits.
type Waiting interface {
	// Turns has a token when an operation has found something, or failed, and when it is left to the client to run it.
	Turns() <-chan Turn
	// Missed says that an operation that was left to the client has found nothing, and that the client waits on.
	Missed(refused bool)
	// Leave ends the wait. running: an operation is under way, whose outcome comes whatever it is.
	Leave() (running bool)
}

// Turn is what came of a client's turn, or what it is to do.
type Turn struct {
	Key    int
	Mine   bool // the client is to run its operation on the key
	Result wire.Result
}

// unblockReason says why a client waits no more.
type unblockReason uint8

const (
	byTimeout unblockReason = iota
	byError
	clientGone
)

const errUnblocked = "UNBLOCKED client unblocked via CLIENT UNBLOCK"

// unblock ends what the connection's command waits for, and reports whether it waited.
func (c *Conn) unblock(why unblockReason) bool {
	end := c.blocked.Load()
	if end == nil {
		return false
	}
	select {
	case *end <- why:
	default: // somebody else was first
	}
	return true
}

// runBlocking runs a command that waits where it finds nothing.
func runBlocking(s *Server, c *Conn, args [][]byte, w *Writer) {
	cmd := s.Commands().Lookup(args[0]).Data
	r := execMultiKey(c, cmd, args)
	if waiter, ok := c.backend.(Waiter); ok && c.tx.state != executing && r.Missed() {
		if what := cmd.Wait(args[1:], r.Value); len(what.Keys) > 0 {
			waitForKeys(s, c, waiter, cmd, args[0], what, &r)
		}
	}
	if !c.closing {
		writeResult(w, &r)
	}
}

// wait waits until the command of that name finds something, and leaves what is to be answered in r, which is nothing
// now.
func waitForKeys(s *Server, c *Conn, waiter Waiter, cmd *types.Command, name []byte, what types.Wait, r *wire.Result) {
	again := func(key int) [][]byte { return append([][]byte{name}, what.Again(what.Keys[key])...) }
	ops, stored := make([]wire.Op, len(what.Keys)), what
	stored.Keys = make([][]byte, len(what.Keys))
	for i, key := range what.Keys {
		stored.Keys[i] = c.storedKey(key)
		if args := again(i); c.session().OneSlot(cmd, args) {
			ops[i] = wire.Op{Code: cmd.Code, Key: stored.Keys[i], Args: args[1:]}
		}
	}
	s.flush(c) // send the earlier replies, and hold no buffer while blocked
	if c.closing {
		return
	}
	defer c.openWriter()
	end := make(chan unblockReason, 1)
	c.blocked.Store(&end)
	defer c.blocked.Store(nil)
	if c.socket.closed.Load() { // before it could be told
		c.unblock(clientGone)
	}
	s.blocked.Add(1)
	defer s.blocked.Add(-1)
	stop := c.socket.watchDisconnect(func() { c.unblock(clientGone) })
	defer stop()
	turns := waiter.Wait(stored, ops) // in the loop: who came first stands first in line
	if turns == nil {
		*r = wire.Result{Status: wire.Failed, Err: "ERR too many clients wait for too many keys"}
		return
	}
	c.outsideLoop(func() {
		awaitTurn(s, c, turns, what.Timeout, end, func(key int) wire.Result { return execMultiKey(c, cmd, again(key)) }, r)
	})
}

// await is wait outside of the loop.
func awaitTurn(
	s *Server, c *Conn, turns Waiting, timeout int64, end <-chan unblockReason, again func(key int) wire.Result, r *wire.Result,
) {
	var late <-chan time.Time
	if timeout > 0 {
		timer := time.NewTimer(time.Duration(min(timeout, math.MaxInt64/int64(time.Millisecond))) * time.Millisecond)
		defer timer.Stop()
		late = timer.C
		s.blockedWithTimeout.Add(1)
		defer s.blockedWithTimeout.Add(-1)
	}
	why := byTimeout
	for {
		select {
		case turn := <-turns.Turns():
			if !turn.Mine {
				*r = turn.Result
				return
			}
			*r = again(turn.Key)
			if r.Missed() || r.Refused() {
				turns.Missed(r.Refused())
				continue
			}
			turns.Leave()
			return
		case <-late:
		case why = <-end:
		case <-s.clients.stop:
			why = clientGone
		}
		break
	}
	if turns.Leave() {
		if turn := <-turns.Turns(); !turn.Result.Missed() && !turn.Result.Refused() {
			*r = turn.Result // it was just in time
			return
		}
	}
	switch why {
	case byError:
		*r = wire.Result{Status: wire.Failed, Err: errUnblocked}
	case clientGone:
		c.closing = true
	default:
		*r = wire.Reply(types.TimedOut)
	}
}
