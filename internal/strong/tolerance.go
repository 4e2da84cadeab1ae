package strong

import (
	"shoal/internal/binread"
	"shoal/internal/wire"
	"shoal/ring"
)

// A request can stall its leader for so long that the followers elect another, as when it stores a million elements.
// It is then sent again, and would depose every leader in turn. Only the client's node sees the request return. So that
// node asks the voters to tolerate a longer silence while the request is in progress, and limits the attempts.

const (
	maxTolerance    = 10_000 // ms of silence
	toleranceLasts  = 1000   // ms after its message
	toleranceEvery  = 250    // ms between those messages
	maxSlowAttempts = 4
)

const errStallsLeader = "the leader changed during each of several attempts; if the command is large, split it"

// attempts records the terms in which a local client's request was given to a leader.
type attempts struct {
	term  uint64 // the last one; 0: none
	since int64  // when the attempt in that term began
	lost  int64  // ms that the earlier attempts took
	slow  int    // attempts that began with a tolerance

	tolerance int64 // ms of silence that the request may cause; 0: no more than usual
}

// begin notes the term of the next attempt, and reports whether that is a new one that needs a tolerance. One ordinary
// failover takes too little time for that.
func (a *attempts) begin(now int64, term uint64, times *timing) (slow bool) {
	if term <= a.term {
		return false
	}
	if a.term != 0 {
		a.lost += now - a.since
	}
	a.term, a.since = term, now
	if a.lost < 2*times.silence {
		return false
	}
	a.slow++
	a.tolerance = min(2*a.lost, maxTolerance)
	return true
}

// tolerance is a longer silence that a replica allows its leader for a while.
type tolerance struct{ silence, until int64 }

// from returns the tolerance for a silence that began at a given time, or 0.
func (t tolerance) from(began int64) int64 {
	if began >= t.until {
		return 0
	}
	return t.silence
}

func (t *tolerance) raise(now, silence int64) {
	if silence >= t.from(now) {
		*t = tolerance{silence: silence, until: now + toleranceLasts}
	}
}

// prepareAttempt precedes each dispatch of a request to the leader of a term. It may end the request.
func (r *router) prepareAttempt(x *request, term uint64) {
	if x.ended || x.from != 0 || !x.attempts.begin(r.now, term, r.times(x.db)) {
		return
	}
	if x.attempts.slow > maxSlowAttempts {
		r.fail(x, wire.Result{Status: wire.TryAgain, Err: errStallsLeader})
		return
	}
	r.extend(x, r.now+r.timeout(x.db))
	r.askForTolerance(x.db, x.attempts.tolerance)
	x.retryAt = r.now + retryAfter // the messages must leave before this node may stall
}

// renewTolerances repeats the largest tolerance that the requests of each database need.
func (r *router) renewTolerances() {
	if r.now < r.renewAt {
		return
	}
	r.renewAt = r.now + toleranceEvery
	var needed [ring.Databases]int64
	for _, x := range r.requests {
		needed[x.db] = max(needed[x.db], x.attempts.tolerance)
	}
	for db, silence := range needed {
		if silence != 0 {
			r.askForTolerance(db, silence)
		}
	}
}

func (r *router) askForTolerance(db int, silence int64) {
	if r.ring.Level() < ring.Level4 {
		return
	}
	r.tolerances[db].raise(r.now, silence)
	for _, voter := range r.owners(db) {
		r.send(voter, toleranceMessage(db, silence))
	}
}

func toleranceMessage(db int, silence int64) []byte {
	return appendNumbers(newMessage(msgTolerate, db, 0, 0), uint64(silence))
}

func (r *router) onTolerate(db int, body *binread.Reader) {
	if silence := body.Uvarint(); !body.Failed() {
		r.tolerances[db].raise(r.now, int64(min(silence, maxTolerance)))
	}
}
