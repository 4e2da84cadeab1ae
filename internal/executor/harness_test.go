package executor

import (
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/engine"
	"shoal/internal/evict"
	"shoal/internal/member"
	"shoal/internal/process"
	"shoal/internal/script"
	"shoal/ring"
)

// plainClients is a server with the default settings, for an executor without a ring map.
type plainClients struct{ Clients }

func (plainClients) MaxMemory() (int64, *evict.Policy, int64) {
	return 0, &evict.Policy{By: evict.Refuse}, 0
}
func (plainClients) KeepsExpired() bool { return false }
func (plainClients) Tracks() bool       { return false }

func (plainClients) NewEvaluator(*Topics, func(ring.Slot) script.Shortage) *script.Evaluator {
	return new(script.Evaluator)
}

// newIdleExecutor returns an executor without a ring map, timers or peers, on a disk in memory.
func newIdleExecutor(t *testing.T) *Executor {
	rows, err := engine.OpenDirectory(engine.Options{Dir: "/data", FS: vfs.NewMem()})
	if err != nil {
		t.Fatal(err)
	}
	tasks := process.NewTasks()
	s := NewSet(Config{
		Self: ring.Member{ID: 1}, Stores: rows.Stores(), Tasks: tasks, Timeout: time.Second,
		Clock: process.NewClock(time.Now, new(atomic.Int64)), Log: slog.New(slog.DiscardHandler),
	})
	configure := func(ring.Span, *slog.Logger, *slog.Logger) member.Config {
		return member.Config{Self: 1, Random: func() uint64 { return 1 }}
	}
	s.Attach(configure, plainClients{}, nil, nil)
	t.Cleanup(func() {
		tasks.Cancel()
		s.Close()
		if err := rows.Close(); err != nil {
			t.Error(err)
		}
	})
	return s.first()
}
