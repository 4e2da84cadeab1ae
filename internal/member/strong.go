package member

import (
	"shoal/antientropy"
	"shoal/internal/strong"
	"shoal/ring"
)

// newStrong returns the state machine of strong databases, with the coordinator's limits.
func newStrong(cfg *Config, m *Member) *strong.Machine {
	c, from := cfg.Strong, &cfg.Coord
	c.Self, c.Span, c.Travel, c.Random = cfg.Self, cfg.Span, cfg.Travel, cfg.Random
	c.Config, c.MaxPending = from.Config, from.MaxPending
	return strong.New(c, cfg.StrongStore, &m.Jobs)
}

// reportHealth tells the strong databases whether this member should lead them.
func (m *Member) reportHealth(now int64) {
	if m.Strong != nil {
		m.Strong.SetHealth(now, strong.Health{
			ClockSkewed: m.Clock.skewed, DiskFull: m.Full(), Stopping: m.Coord.Election.Resigned(),
			DiskStalled: m.Disks.Stall.Stalled(),
		})
	}
}

// NextGenerations returns the map that names the Raft groups which this member has started, if it should propose that
// now.
func (m *Member) NextGenerations(now int64) *ring.Map {
	if m.Strong == nil || m.Proposing() || m.Full() {
		return nil
	}
	return m.Strong.NextMap(now)
}

// UseLoader lets the member read rows in the background; see strong.Loader.
func (m *Member) UseLoader(l strong.Loader) { m.Strong.UseLoader(l) }

// UseHoles gives the member the store's record of corrupt blocks. giveUp is as for strong.Machine.UseHoles.
func (m *Member) UseHoles(holes antientropy.Holes, giveUp func(ring.Partition) bool) {
	m.Comparer.Refills.Holes = holes
	m.Strong.UseHoles(giveUp)
}

// OnCorrupt reports corrupt rows in a partition of the store. A strong database replaces its own rows. It reports
// whether the partition holds nothing that has yet to be repaired, so that its corrupt blocks can be given up.
func (m *Member) OnCorrupt(p ring.Partition) (restored bool) {
	m.Strong.OnCorrupt(p)
	return strong.IsLog(m.Map().Q, p) && !m.Full() // the replica has stored again what it needs
}
