package strong

import (
	"testing"

	"shoal/internal/causal"
	"shoal/ring"
)

// sweptStore is a Store in which no row is due.
type sweptStore struct {
	Store
	limit int // of the last sweep
}

func (s *sweptStore) Dead(_ ring.Partition, _ int64, _ causal.Frontier, limit int,
	_ func(ring.Slot, []byte, causal.Row) (causal.Dot, int64),
) (more bool) {
	s.limit = limit
	return false
}

func TestASweepDoesNotMakeUpForThoseThatWereLeftOut(t *testing.T) {
	for name, pause := range map[string]func(e *env, paused bool){
		"a switch": func(e *env, paused bool) {
			e.modes[0].Mode = map[bool]ring.Mode{true: ring.BecomingStrong, false: ring.Strong}[paused]
		},
		"a wrong clock":           func(e *env, paused bool) { e.health.ClockSkewed = paused },
		"DEBUG SET-ACTIVE-EXPIRE": func(e *env, paused bool) { e.keepExpired = paused },
	} {
		store := &sweptStore{}
		e := newEvaluator(&disk{
			env: &env{store: store, ring: &ring.Map{Q: 1}, cfg: Config{Random: func() uint64 { return 1 }}},
		})
		pause(e.env, true)
		for range 1000 {
			e.written += 1000
			e.sweep()
		}
		pause(e.env, false)
		e.written += 10
		e.sweep()
		if want := sweepRows + 2*10; store.limit != want {
			t.Errorf("after %s, a sweep may examine %d rows, want %d", name, store.limit, want)
		}
	}
}
