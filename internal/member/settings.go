package member

import (
	"shoal/internal/runner"
	"shoal/internal/types"
)

// Settings are those that change while a member runs, and apply to both modes.
type Settings struct {
	Events      types.Events // the keyspace events that are wanted
	Uses        runner.Uses  // nil: usage is not tracked
	KeepExpired bool         // expired keys stay until a client touches them: DEBUG SET-ACTIVE-EXPIRE
	Caching     bool         // a client of this node caches keys: CLIENT TRACKING
}

// Configure applies the settings. It is cheap, and the driver calls it before each Flush and each Tick.
func (m *Member) Configure(now int64, s Settings) {
	if s.Events != m.events {
		m.events = s.Events
		m.Coord.Eval.Notify(s.Events, m.Collector.ExpiryReported)
	}
	m.Coord.Eval.TrackUses(s.Uses)
	m.Collector.KeepExpired(s.KeepExpired)
	m.Collector.ReportExpired(now, s.Events&(types.ExpiredEvents|types.HashEvents) != 0 || s.Caching)
	if m.Strong != nil {
		m.Strong.Notify(s.Events)
		m.Strong.TrackUses(s.Uses)
		m.Strong.KeepExpired(s.KeepExpired)
		m.Strong.SetCaching(now, s.Caching)
	}
}
