package resp

import (
	"math"
	"time"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// Waiter is the part of a Backend that serves blocking commands.
type Waiter interface {
	// Wait registers a client that waits for data in one of the keys. When it is the client's turn for key i, the
	// backend executes ops[i], or asks the client to if that has no code. what and ops must not change until Leave.
	// Once interrupted returns true, no turn begins. Wait returns nil if too many clients are blocked.
	Wait(what types.Wait, ops []wire.Op, interrupted func() bool) Waiting
}

// Waiting is a blocked client's registration.
type Waiting interface {
	// Turns delivers the result of an operation that found something or failed, or a request to run the operation.
	Turns() <-chan wire.Turn
	// HasTurn reports whether a turn has begun and has not missed. Any goroutine may call it.
	HasTurn() bool
	// Missed reports that the client ran the operation for a key, found nothing, and keeps waiting.
	Missed(key int, refused bool)
	// Leave ends the wait. If running is true, an operation is in flight and its result will arrive on Turns.
	Leave() (running bool)
}

// runBlocking runs a command that blocks if it finds nothing.
func runBlocking(s *Server, c *Conn, args [][]byte, w *Writer) {
	command := s.Commands().Lookup(args[0])
	cmd := command.Data
	r := execMultiKey(c, cmd, args)
	if c.tx.state != executing && r.Missed() {
		if what := cmd.Wait(args[1:], r.Value); len(what.Keys) > 0 {
			c.blockedCall.Store(newBlockedCall(command, args))
			waitForKeys(s, c, cmd, args[0], what, &r)
			c.blockedCall.Store(nil)
			if r.Status == wire.OK && !r.Missed() {
				s.tracking.invalidateAfterReply(c, command, args)
			}
		}
	}
	if !c.closing {
		writeResult(w, &r)
	}
}

// waitForKeys blocks until the command finds something or is interrupted, and stores the reply in r.
func waitForKeys(s *Server, c *Conn, cmd *types.Command, name []byte, what types.Wait, r *wire.Result) {
	retry := newBlockedRetry(c, cmd, name, what)
	stored, ops := retry.registration()
	s.flush(c) // send the earlier replies, and hold no buffer while blocked
	if c.closing {
		return
	}
	defer c.openWriter()
	b := c.beginWait()
	s.recheckAccess(c)
	stop := c.socket.watchDisconnect(func() { c.unblock(clientGone) })
	defer stop()
	var turns Waiting
	interrupted := b.checkingConnection(c.socket.task)
	// The client registers at once, so that clients are served in order.
	c.atExecutor(func() { turns = c.backend.Wait(stored, ops, interrupted) })
	if turns == nil {
		*r = wire.Result{Status: wire.Failed, Err: "ERR too many clients are blocked on too many keys"}
		c.endWait(b, byResult)
		return
	}
	s.blocked.Add(1)
	defer s.blocked.Add(-1)
	c.outsideLoop(func() {
		defer c.socket.pushWhileBlocked(turns.HasTurn)()
		why := clientGone // if the command panics
		defer func() { c.endWait(b, why) }()
		why = awaitTurn(s, c, turns, what.Timeout, b, retry.run, r)
	})
}

// awaitTurn is the part of waitForKeys that runs outside the event loop.
func awaitTurn(
	s *Server, c *Conn, turns Waiting, timeout int64, b *blockedWait,
	again func(key int) wire.Result, r *wire.Result,
) unblockReason {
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
			if !turn.ClientRuns {
				*r = turn.Result
				return byResult
			}
			if b.interrupted.Load() {
				continue
			}
			*r = again(turn.Key)
			if r.Missed() || r.Refused() {
				turns.Missed(turn.Key, r.Refused())
				continue
			}
			turns.Leave()
			return byResult
		case <-late:
		case why = <-b.interrupts:
		case <-s.clients.stop:
			why = clientGone
		}
		break
	}
	if turns.Leave() {
		if turn := <-turns.Turns(); !turn.Result.Missed() && !turn.Result.Refused() {
			*r = turn.Result // the operation has taken effect, so its result must be sent
			return byResult
		}
	}
	switch why {
	case byError:
		*r = wire.Result{Status: wire.Failed, Err: errUnblocked}
	case byRules:
		*r = wire.Result{Status: wire.Failed, Err: c.blockedCall.Load().denial(s, c)}
	case clientGone:
		c.closing = true
	default:
		*r = wire.Reply(types.TimedOut)
	}
	return why
}
