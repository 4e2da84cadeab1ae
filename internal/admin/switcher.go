package admin

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"sync"
	"time"

	"shoal/internal/sleep"
	"shoal/ring"
)

// SwitchStep is the current step of a switch. The values are public.
type SwitchStep string

// The steps.
const (
	StepWaiting  SwitchStep = "waiting"  // for earlier writes to reach all replicas
	StepClearing SwitchStep = "clearing" // the target
	StepCopying  SwitchStep = "copying"
	StepSyncing  SwitchStep = "syncing"  // the copy to all replicas and their disks
	StepDeleting SwitchStep = "deleting" // the merging copy of a database that serves as a strong one
	StepDone     SwitchStep = "done"
	StepFailed   SwitchStep = "failed" // the switch was cancelled because of Problem
)

// SwitchProgress describes the current or last switch of a database. Its JSON is a wire format, and public.
type SwitchProgress struct {
	Step      SwitchStep `json:"step"`
	Copied    int64      `json:"copied"`
	Keys      int64      `json:"keys"`
	Collapsed int64      `json:"collapsed"`         // copied keys that have lost conflicting values
	Problem   string     `json:"problem,omitempty"` // why the switch is delayed
}

// Switcher carries out the switches that the ring map asks of this node. The map is their only durable state, so a
// switch continues after a restart, or on another node. It is safe for concurrent use.
//
// Every attempt starts from the beginning, by putting a new number into the map. From then on the nodes refuse the
// writes of earlier attempts, and those attempts can no longer change the map.
type Switcher struct {
	Operator *Operator
	Rows     RowStore
	Log      *slog.Logger
	Go       func(func(context.Context)) // starts a goroutine whose context ends with the node

	mu           sync.Mutex
	due, running ring.DatabaseSet
	progress     map[int]SwitchProgress
}

const (
	retryEvery    = 100 * time.Millisecond
	maxRetryPause = 30 * time.Second
	maxAttempts   = 6 // that may fail while they copy, before the switch is cancelled
)

var errSuperseded = errors.New("the switch was cancelled, or another attempt has begun")

// switcherOf returns the node that switches a database. As the first owner, it has a replica on both sides.
func switcherOf(m *ring.Map, db int) ring.NodeID { return m.OwnersOf(m.Home(db))[0] }

// unfinished reports whether a Switcher has work to do.
func unfinished(x ring.DatabaseMode) bool { return x.Mode.Switching() || x.Attempt != 0 }

// Install starts the work that a new ring map asks for. It does not block.
func (s *Switcher) Install(m *ring.Map) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.due = 0
	for db, x := range m.Modes() {
		if unfinished(x) && switcherOf(m, db) == s.Operator.Self.ID {
			s.due |= ring.OneDatabase(db)
		}
	}
	for _, db := range (s.due &^ s.running).List() {
		s.running |= ring.OneDatabase(db)
		if s.progress == nil {
			s.progress = map[int]SwitchProgress{}
		}
		s.progress[db] = SwitchProgress{Step: StepWaiting}
		s.Go(func(ctx context.Context) { s.run(ctx, db) })
	}
}

// Progress describes this node's current or last switch of each database.
func (s *Switcher) Progress() map[int]SwitchProgress {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.progress)
}

func (s *Switcher) note(db int, edit func(*SwitchProgress)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	p := s.progress[db]
	edit(&p)
	s.progress[db] = p
}

// continues reports whether the database still needs this node. If not, its goroutine must end.
func (s *Switcher) continues(db int) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.due.Has(db) {
		return true
	}
	s.running &^= ring.OneDatabase(db)
	if s.progress[db].Step != StepDone && s.progress[db].Step != StepFailed {
		delete(s.progress, db)
	}
	return false
}

// run makes attempts until the ring map asks for no more.
func (s *Switcher) run(ctx context.Context, db int) {
	for failures := 0; ctx.Err() == nil && s.continues(db); {
		a := &attempt{Switcher: s, db: db}
		err := a.run(ctx)
		if err == nil || ctx.Err() != nil || errors.Is(err, errSuperseded) {
			failures = 0
			continue
		}
		a.noteProblem(err.Error())
		if a.mode.Attempt == 0 { // the members have not agreed to it
			sleep.For(ctx, retryEvery)
			continue
		}
		s.Log.Warn("an attempt to switch a database has failed", "db", db, "mode", a.mode.Mode, "err", err)
		failures++
		if failures >= maxAttempts && a.mode.Mode.Switching() && a.giveUp(ctx, err) {
			failures = 0
			continue
		}
		sleep.For(ctx, min(retryEvery<<min(failures, 10), maxRetryPause))
	}
}
