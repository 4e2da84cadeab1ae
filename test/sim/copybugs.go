package sim

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

// mangleCopies plants the bugs of the rule for copies in a row that a replica is about to store.
func mangleCopies(r *causal.Replica, row causal.Row, dots []causal.Dot) (causal.Row, []causal.Dot) {
	unburied := bug(CopyNotBuried) || bug(EvictedValueNotBuried) || bug(ShedElementNotBuried)
	if !bug(CopyWithoutOrigin) && !bug(ExpiryTakenForRemoval) && !unburied {
		return row, dots
	}
	for i := range row.Versions {
		switch v := &row.Versions[i]; {
		case v.Dot.Actor != r.ActorID || !slices.Contains(dots, v.Dot):
		case bug(CopyWithoutOrigin):
			v.Origin = nil
		case bug(ExpiryTakenForRemoval) && isString(v.Kind):
			v.Flags |= causal.FlagReplaces
		case unburied && v.Kind == causal.KindTombstone && v.Origin != nil:
			return row.Discard(causal.Context{Dots: []causal.Dot{v.Dot}}), dots[:len(dots)-1]
		}
	}
	return row, dots
}

// mangleContext plants ContextCoversCopies in a row that a coordinator is about to store.
func (d *disk) mangleContext(ref wire.Ref, row causal.Row, dots []causal.Dot) causal.Row {
	if !bug(ContextCoversCopies) || len(dots) != 1 || dots[0].Actor != d.live[ref.Partition].ActorID {
		return row
	}
	if op := d.w.nodes[d.node].opOf(ref.Key); op == nil || op.code != opVSet && op.code != opVDel {
		return row
	}
	unseenCopy := func(v causal.Version) bool { return v.Origin != nil && v.Kind != causal.KindTombstone }
	row.Versions = slices.DeleteFunc(slices.Clone(row.Versions), unseenCopy)
	return row
}
