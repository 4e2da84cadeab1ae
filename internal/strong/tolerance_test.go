package strong

import (
	"testing"

	"shoal/internal/binread"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
	"shoal/test/golden"
)

// failingLeaders is a router whose one write is returned by leader after leader.
type failingLeaders struct {
	router
	write *request
}

func newFailingLeaders(level ring.Level) *failingLeaders {
	const start, timeout = 1_000_000, 1000
	e := &env{cfg: Config{Timeout: timeout, MaxPending: 1}, stats: &Stats{}, now: start}
	e.ring, e.modes[0].Mode = new(ring.Map).AtLevel(level), ring.Strong
	e.voters[0], e.peers = []ring.NodeID{2}, []*peer{{id: 2}}
	f := &failingLeaders{router: router{env: e}}
	f.write = &request{ops: []wire.Op{{Code: types.Named("set")}}, deadline: start + timeout}
	f.add(f.write)
	return f
}

// attempt gives the write to a new leader, which returns it after some time, unless the router ends it.
func (f *failingLeaders) attempt(takes int64) {
	f.routes[0] = route{leader: 2, via: 2, term: f.routes[0].term + 1}
	f.tickedAt = f.now
	f.dispatch(0, nil)
	f.now += retryAfter
	f.dispatch(0, nil)
	f.now += takes
	f.extend(f.write, f.now+f.cfg.Timeout)
	f.giveBack(f.write)
}

func (f *failingLeaders) toleranceMessages() (n int) {
	for _, out := range f.out {
		if kind(out.Msg.Blob[0]) == msgTolerate {
			n++
		}
	}
	return n
}

func TestAWriteThatDeposesEveryLeaderIsRefused(t *testing.T) {
	for level, messages := range map[ring.Level]int{ring.Level3: 0, ring.Level4: maxSlowAttempts} {
		f := newFailingLeaders(level)
		for range 2 + maxSlowAttempts {
			f.attempt(3000)
		}
		if !f.write.ended || f.effects.Done[0].Result.Err != errStallsLeader {
			t.Fatalf("at level %d, the write gets %+v", level, f.effects.Done)
		}
		if f.stats.Forwarded != 1+maxSlowAttempts || f.toleranceMessages() != messages {
			t.Errorf("at level %d: %d attempts and %d messages", level, f.stats.Forwarded, f.toleranceMessages())
		}
	}
}

func TestOneFailoverAsksForNoTolerance(t *testing.T) {
	f := newFailingLeaders(ring.Level4)
	f.attempt(nearTiming.silence + 200)
	f.attempt(1)
	if f.stats.Forwarded != 2 || f.toleranceMessages() != 0 {
		t.Errorf("%d attempts and %d messages", f.stats.Forwarded, f.toleranceMessages())
	}
}

// slowWrite returns a router whose write has passed its deadline, and needs a tolerance for the next attempt.
func slowWrite() *failingLeaders {
	f := newFailingLeaders(ring.Level4)
	f.attempt(3000)
	f.now = f.write.deadline + 1
	f.tickedAt = f.now
	return f
}

// The leader may stall as soon as it has the write, and would then send none of the messages that it has queued.
func TestALeaderAsksForToleranceBeforeItRunsTheWrite(t *testing.T) {
	f := slowWrite()
	f.cfg.Self = 1
	f.routes[0] = route{leader: 1, via: 1, term: f.routes[0].term + 1}
	f.dispatch(0, nil) // without a replica, an attempt to run the write would panic
	if len(f.waiting[0]) != 1 || f.toleranceMessages() != 1 {
		t.Errorf("%d requests wait, after %d messages", len(f.waiting[0]), f.toleranceMessages())
	}
}

func TestASlowAttemptGetsANewDeadline(t *testing.T) {
	f := slowWrite()
	f.attempt(1)
	if f.stats.Forwarded != 2 {
		t.Errorf("%d attempts", f.stats.Forwarded)
	}
}

func TestAToleranceIsReadAndBounded(t *testing.T) {
	const db, now = 3, 1_000_000
	read := func(message []byte) int64 {
		r, body := router{env: &env{now: now}}, binread.New(message)
		if k, of, _ := kind(body.Uvarint()), body.Uvarint(), body.Uvarint(); k != msgTolerate || of != db {
			t.Errorf("kind %d, database %d", k, of)
		}
		r.onTolerate(db, body)
		return r.tolerances[db].from(now)
	}
	for _, form := range golden.Open(t, "testdata/tolerance").Forms("message", toleranceMessage(db, 2500)) {
		if got := read(form); got != 2500 {
			t.Errorf("got %d", got)
		}
	}
	if got := read(toleranceMessage(db, 1<<62)); got != maxTolerance {
		t.Errorf("got %d", got)
	}
}
