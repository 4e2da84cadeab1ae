package strong

import (
	"slices"

	"shoal/internal/invariant"
	"shoal/internal/runner"
	"shoal/internal/wire"
	"shoal/ring"
)

// request is a sequence of operations on one database, of a local client or a peer. At any time it waits for a leader,
// has been forwarded, or belongs to this node's leadership. Once it has ended, those places skip it.
type request struct {
	db       int
	ops      []wire.Op
	results  []wire.Result
	done     int  // the results before this are final
	next     int  // ops[done:next] are evaluated or forwarded, and wait for their outcome
	inDoubt  bool // they may take effect
	arrived  int64
	deadline int64
	retryAt  int64  // it is not forwarded again before then
	applied  uint64 // the index that the results depend on, if the leader has said: see msgApplied
	attempts attempts

	token uint64      // of Machine.Exec, or the peer's ID of the request
	first int         // the index of ops[0] in that call
	from  ring.NodeID // 0: a local client
	term  uint64      // the only term in which a peer's request may run

	queued   bool // in the leadership's queue
	running  bool // a long run reads its operations, so it cannot end
	encoding bool // a job encodes its results; see env.complete
	paused   bool // see router.notePause
	ended    bool
}

const (
	errNoMajority = "this node reaches no leader of the strong database that has a majority: see STRONG STATUS"
	errRestored   = "this node was restored from a copy, and cannot know whether its cluster has grown since: see " +
		"STRONG STATUS"
	errUnconfirmed = "UNCERTAIN the database's leader did not confirm the command; a write may have been applied"
)

// settle makes the pending results final.
func (e *env) settle(r *request) {
	switch r.done, r.inDoubt = r.next, false; {
	case r.ended:
	case r.done == len(r.ops):
		e.complete(r)
	case !r.queued:
		e.giveBack(r)
	}
}

// giveBack has the operations without a final result sent to the leader again. None of them has taken effect, or will.
func (e *env) giveBack(r *request) {
	r.next, r.inDoubt, r.queued = r.done, false, false
	switch {
	case r.ended:
	case r.from != 0:
		e.end(r)
	default:
		e.waiting[r.db] = append(e.waiting[r.db], r)
		e.touch(r.db)
	}
}

// uncertain is the result of a write that may take effect, and of the reads that were sent with it: some clients repeat
// a whole pipeline if its first command is refused.
var uncertain = wire.Result{Status: wire.Uncertain, Err: errUnconfirmed}

// fail ends a request with a refusal, except for the operations that are uncertain.
func (e *env) fail(r *request, refusal wire.Result) {
	if r.ended {
		return
	}
	inDoubt := r.inDoubt && r.writes()
	for i := r.done; i < len(r.ops); i++ {
		r.results[i] = refusal
		if inDoubt && i < r.next {
			r.results[i] = uncertain
		}
	}
	r.done = len(r.ops)
	e.end(r)
}

func (e *env) abandon(r *request) {
	why := errNoMajority
	if mayBeOutgrown(e, r.db) {
		why = errRestored
	}
	e.fail(r, wire.Result{Status: wire.ClusterDown, Err: why})
}

// end delivers the final results.
func (e *env) end(r *request) {
	// A client's buffers are reused as soon as it has its results.
	if invariant.Enabled {
		invariant.Check(!r.ended, "a request ends once")
		invariant.Check(r.from != 0 || r.done == len(r.ops), "each of a client's operations gets a result")
	}
	r.ended, r.ops, r.results = true, nil, r.results[:r.done]
	switch {
	case r.from != 0:
		// The peer sends the operations without a result again. A request with listings has only reads.
		e.send(r.from, resultsMessage(r.db, r.token, r.results[:firstListing(r.results)]))
		r.results = nil
	case r.applied != 0:
		e.held[r.db] = append(e.held[r.db], heldReply{r, e.now + holdAtMost})
		e.touch(r.db)
	default:
		r.reply(&e.effects, e.stats)
	}
}

// reply gives a local client its results.
func (r *request) reply(effects *runner.Effects, stats *Stats) {
	for i := range r.results {
		result := &r.results[i]
		effects.Done = append(effects.Done, runner.Done{Token: r.token, Index: r.first + i, Result: *result})
		stats.Refused += bit(result.Refused())
		stats.Uncertain += bit(result.Status == wire.Uncertain)
	}
	r.results = nil
}

// extend moves a request's deadline, also at the node that has forwarded it.
func (e *env) extend(r *request, deadline int64) {
	if r.ended || deadline <= r.deadline {
		return
	}
	r.deadline = deadline
	if r.from != 0 {
		e.send(r.from, appendNumbers(newMessage(msgWait, r.db, 0, 0), r.token, uint64(deadline-e.now)))
	}
}

func (r *request) writes() bool { return slices.ContainsFunc(r.ops[r.done:], writes) }

func writes(op wire.Op) bool { return op.Code.Write() }

func hasEnded(r *request) bool { return r.ended }
