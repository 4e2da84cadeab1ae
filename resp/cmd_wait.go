package resp

import (
	"math"
	"strings"
	"time"

	"shoal/internal/durable"
	"shoal/internal/types"
	"shoal/ring"
)

// Fsyncer is the part of a Backend that serves WAITAOF.
type Fsyncer interface {
	// AwaitFsync has writes fsynced, and reports the progress until stop is called. The first write is at most age old,
	// from which the backend sets writes.Since.
	AwaitFsync(writes durable.Writes, age time.Duration) (progress <-chan durable.Progress, stop func())
}

// Voters is the part of a Backend that tells WAIT and WAITAOF about strong databases.
type Voters interface {
	// FewestVoters returns the size of the smallest Raft group among some databases.
	FewestVoters(dbs ring.DatabaseSet) int
}

const (
	errTimeoutNotInteger = "ERR timeout is not an integer or out of range"
	errWritesMayBeLost   = "UNCERTAIN an owner has lost power since this connection's earlier writes, and some " +
		"of them may be lost: check or repeat them"
)

// parseTimeout reads a timeout in milliseconds.
func parseTimeout(arg []byte) (timeout time.Duration, errText string) {
	switch ms, ok := types.ParseInt(arg); {
	case !ok:
		return 0, errTimeoutNotInteger
	case ms < 0:
		return 0, "ERR timeout is negative"
	default:
		return time.Duration(min(ms, math.MaxInt64/4/int64(time.Millisecond))) * time.Millisecond, ""
	}
}

// runWait is WAIT replicas timeout. It never blocks, because a write is acknowledged only after W replicas have it. It
// replies W-1, as Redis does not count the master, or 0 if a write was answered UNCERTAIN since the last WAIT.
func runWait(_ *Server, c *Conn, args [][]byte, w *Writer) {
	if _, ok := types.ParseInt(args[1]); !ok {
		w.Error(errNotInteger)
		return
	}
	if _, errText := parseTimeout(args[2]); errText != "" {
		w.Error(errText)
		return
	}
	copies := int(c.settings.Copies.Load())
	if m := c.backend.Ring(); m != nil {
		copies = min(copies, m.N, len(m.Members))
	}
	if fsynced, ok := strongCopies(c); ok && (c.written.empty() || fsynced < copies) {
		copies = fsynced
	}
	if c.uncertain.sinceWait || c.inScript() {
		c.uncertain.sinceWait, copies = false, 0
	}
	w.Int(int64(max(0, copies-1)))
}

// strongCopies returns how many replicas had fsynced each of the client's strong writes when it was acknowledged. ok
// is false if there are no strongWrites, unless the client has written nothing and selected a strong database.
func strongCopies(c *Conn) (copies int, ok bool) {
	dbs := c.wroteStrong.dbs
	if dbs == 0 && c.written.empty() && c.inStrongDB() {
		dbs = ring.OneDatabase(c.DB())
	}
	if dbs == 0 {
		return 0, false
	}
	var voters int
	c.atExecutor(func() { voters = c.backend.FewestVoters(dbs) })
	return voters/2 + 1, true
}

// uncertainWrites records that a write was answered UNCERTAIN since the last call of each command.
type uncertainWrites struct{ sinceWait, sinceWaitAOF bool }

// note is called with every error reply.
func (u *uncertainWrites) note(errText string) {
	if strings.HasPrefix(errText, "UNCERTAIN") && errText != errWritesMayBeLost {
		*u = uncertainWrites{true, true}
	}
}

// runWaitAOF is WAITAOF local replicas timeout.
func runWaitAOF(s *Server, c *Conn, args [][]byte, w *Writer) {
	local, okLocal := types.ParseInt(args[1])
	replicas, okReplicas := types.ParseInt(args[2])
	timeout, errText := parseTimeout(args[3])
	switch {
	case !okLocal:
		errText = errNotInteger
	case local < 0 || local > 1:
		errText = "ERR value is out of range, value must between 0 and 1"
	case !okReplicas || replicas < 0:
		errText = "ERR value is out of range, must be positive"
	}
	if errText != "" {
		w.Error(errText)
		return
	}
	copies, strong := strongCopies(c)
	if strong { // nothing is known about the replicas beyond a majority
		replicas = min(replicas, int64(copies-1))
	}
	enough := func(p durable.Progress) bool { return (p.Local || local == 0) && int64(p.Replicas) >= replicas }
	var got durable.Progress
	switch {
	case c.inScript():
	case c.uncertain.sinceWaitAOF:
		c.uncertain.sinceWaitAOF = false
	case strong && c.written.empty():
		got = durable.Progress{Local: true, Replicas: copies - 1}
	default:
		got, errText = awaitFsync(s, c, int(min(replicas, ring.MaxN))+1, enough, timeout)
		if c.closing {
			return
		}
		if strong {
			got.Replicas = min(got.Replicas, copies-1)
		}
	}
	if errText != "" {
		w.Error(errText)
		return
	}
	c.wroteStrong.answered = true
	w.Array(2)
	w.Int(boolInt(got.Local))
	w.Int(int64(got.Replicas))
}

func boolInt(b bool) int64 {
	if b {
		return 1
	}
	return 0
}

// awaitFsync blocks until enough copies have fsynced the client's writes, or it is interrupted. In a transaction it
// returns what is known already.
func awaitFsync(
	s *Server, c *Conn, copies int, enough func(durable.Progress) bool, timeout time.Duration,
) (got durable.Progress, errText string) {
	written, mayBlock := &c.written, c.tx.state != executing
	if got = written.fsynced; !written.empty() && (enough(got) || !mayBlock) {
		return got, ""
	}
	began := time.Now()
	var progress <-chan durable.Progress
	var stop func()
	c.outsideLoop(func() {
		writes := durable.Writes{Partitions: written.partitions(c.backend.Ring()), W: written.quorum}
		writes.AtHome, writes.Copies = written.atHome, copies
		progress, stop = c.backend.AwaitFsync(writes, began.Sub(written.since))
	})
	defer c.atExecutor(stop)
	take := func(p durable.Progress) { // an earlier call's confirmations stay true
		got = durable.Progress{
			Local: got.Local || p.Local, Replicas: max(got.Replicas, p.Replicas), Complete: p.Complete, Lost: p.Lost,
			InSite: p.InSite,
		}
	}
	if len(progress) > 0 {
		take(<-progress)
	}
	done := func() bool { return enough(got) || got.Lost }
	if mayBlock && !done() {
		why := s.whileBlocked(c, timeout, func(interrupted <-chan unblockReason) unblockReason {
			for !done() {
				select {
				case p := <-progress:
					take(p)
				case why := <-interrupted:
					return why
				case <-s.clients.stop:
					return clientGone
				}
			}
			return byTimeout
		})
		if why == byError {
			errText = errUnblocked
		}
	}
	written.confirm(got, began)
	if got.Lost {
		errText = errWritesMayBeLost
	}
	return got, errText
}
