package sim

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
)

// mangleEvictions plants the bugs of the rule for evictions in a row that a replica is about to store. It changes the
// versions in place, so that the coordinator sends them like that.
func mangleEvictions(r *causal.Replica, row causal.Row, dots []causal.Dot) causal.Row {
	if !bug(EvictionIsDeletion) && !bug(EvictionDroppedByWrite) {
		return row
	}
	own := func(d causal.Dot) bool { return d.Actor == r.ActorID }
	if !slices.ContainsFunc(dots, own) {
		return row
	}
	for i := range row.Versions {
		switch v := &row.Versions[i]; {
		case !v.IsEviction():
		case !slices.Contains(dots, v.Dot):
			if bug(EvictionDroppedByWrite) && !row.Large() {
				return row.Discard(causal.Context{Dots: []causal.Dot{v.Dot}})
			}
		case bug(EvictionIsDeletion):
			v.Flags, v.Payload = 0, nil
		}
	}
	return row
}

// evictionsAsDeletions hides from the collector that a row has an eviction.
func evictionsAsDeletions(row causal.Row) causal.Row {
	row.Versions = slices.Clone(row.Versions)
	for i := range row.Versions {
		if v := &row.Versions[i]; v.IsEviction() {
			v.Flags, v.Payload = 0, nil
		}
	}
	return row
}

// earlyClearings returns the writes with which a planted bug clears evictions.
func (n *node) earlyClearings() (list []wire.Op) {
	if !bug(EvictionClearedEarly) && !bug(EvictionClearedOverHints) || !n.w.rand.percent(5) {
		return nil
	}
	for _, key := range n.w.keys {
		p := n.w.partition(key)
		r := n.disk.live[p]
		if r == nil || !r.rows[key].HasEviction() {
			continue
		}
		seen := r.rows[key].Vector
		if stable, _ := n.Syncer.PeerClocks().Stable(p); bug(EvictionClearedEarly) || stable.Vector().CoversAll(seen) {
			args := types.ClearEvictionArgs(seen)
			list = append(list, wire.Op{Code: types.ClearEviction, Key: []byte(key), Args: args})
		}
	}
	return list
}
