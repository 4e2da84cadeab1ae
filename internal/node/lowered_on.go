//go:build lowered

package node

import (
	"cmp"

	"shoal/internal/member"
	"shoal/internal/strong"
)

// The build tag lowered is for tests of real processes. They reach heavy collections and snapshots with little data,
// and see background work finish within a second. No timeout that safety depends on changes.

func (o *Options) lowerThresholds() { o.Partitions = cmp.Or(o.Partitions, 16) }

func withLoweredThresholds(c member.Config) member.Config {
	c.Coord.HeavyFrom = 400
	c.Strong.Limits = strong.DefaultLimits
	c.Strong.Limits.Log = 256 << 10
	for _, ms := range []*int64{
		&c.GC.Every, &c.Retire.Every, &c.Retire.After, &c.Compare.Retry, &c.Handoff.Every, &c.Leave.Every,
		&c.Moves.Every, &c.Moves.Drain, &c.Settle, &c.SpaceAfter,
	} {
		*ms /= 5
	}
	return c
}
