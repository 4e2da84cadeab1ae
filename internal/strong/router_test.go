package strong

import (
	"testing"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

func TestWhenAnUnansweredWriteEnds(t *testing.T) {
	const start, timeout, step = 1_000_000, 2000, 50
	for name, x := range map[string]struct {
		command     string
		slowFor     int64
		stopping    bool
		least, most int64
	}{
		"an ordinary write":       {command: "lpop", least: timeout, most: timeout},
		"behind a large entry":    {command: "lpop", slowFor: 9000, least: 9000, most: 9000 + timeout},
		"a blocking pop":          {command: "blpop", least: patience, most: patience + timeout},
		"one on a stopping node":  {command: "blpop", stopping: true, least: timeout, most: timeout},
		"behind endless slowness": {command: "lpop", slowFor: 1 << 40, least: patience, most: patience + timeout},
	} {
		t.Run(name, func(t *testing.T) {
			e := &env{cfg: Config{Timeout: timeout, MaxPending: 1}, stats: &Stats{}, now: start}
			e.slowUntil, e.health.Stopping = start+x.slowFor, x.stopping
			r := router{env: e, tickedAt: start}
			write := &request{ops: []wire.Op{{Code: types.Named(x.command)}}, deadline: start + timeout}
			r.add(write)
			r.forward(write, route{leader: 2, via: 2, term: 1}, nil)
			for !write.ended && e.now-start <= x.most {
				e.now += step
				r.tick()
			}
			if took := e.now - start; took < x.least || took > x.most {
				t.Fatalf("it ends after %d ms, want %d to %d", took, x.least, x.most)
			}
			if got := e.effects.Done[0].Result; got.Status != wire.Uncertain {
				t.Errorf("got %+v", got)
			}
		})
	}
}

func TestAWriteIsNotSentAgainAfterALongPause(t *testing.T) {
	const start, timeout = 1_000_000, 2000
	for pause, sentAgain := range map[int64]bool{timeout: true, 8 * timeout: false} {
		e := &env{cfg: Config{Timeout: timeout, MaxPending: 1}, stats: &Stats{}, now: start}
		e.modes[0].Mode = ring.Strong
		r := router{env: e, tickedAt: start}
		pop := &request{ops: []wire.Op{{Code: types.Named("brpop")}}, deadline: start + timeout}
		r.add(pop)
		r.routes[0] = route{leader: 2, via: 2, term: 1}
		r.dispatch(0, nil)
		e.now += pause
		r.tick()
		e.giveBack(pop) // the log shows that it never ran
		r.dispatch(0, nil)
		if sentAgain != (e.stats.Forwarded == 2) || !sentAgain && !e.effects.Done[0].Result.Refused() {
			t.Errorf("after %d ms it was sent %d times, and got %+v", pause, e.stats.Forwarded, e.effects.Done)
		}
	}
}
