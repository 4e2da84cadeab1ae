package sim

import (
	"fmt"
	"maps"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// watching adds details to a trace: each item that a node receives, and each change of a replica. The history stays the
// same.
var watching bool

// traceItems shows the items of a frame. Kinds and flags are the numbers of package wire.
func (n *node) traceItems(from int, msgs []wire.Message) {
	if !watching || n.w.verbose == nil {
		return
	}
	for i := range msgs {
		msg := &msgs[i]
		text := fmt.Sprintf("    %d>%d kind %d id %d flags %#x partition %d", from, n.index, msg.Kind, msg.ID,
			msg.Flags,
			msg.Partition)
		if len(msg.Key) > 0 || !msg.Row.Empty() {
			text += fmt.Sprintf(" %s %s", msg.Key, n.w.oracle.names(msg.Row.Flat()))
		}
		for _, r := range msg.Rows {
			text += fmt.Sprintf(" %s %s", r.Key, n.w.oracle.names(r.Row.Flat()))
		}
		n.w.trace("%s", text)
	}
}

// traceReplicas shows the replicas of a node that have changed since they were shown last.
func (n *node) traceReplicas() {
	if !watching || n.w.verbose == nil {
		return
	}
	if n.traced == nil {
		n.traced = make([]string, n.w.cfg.q)
	}
	for p, r := range n.disk.live[:n.w.cfg.q] {
		text := "none"
		if r != nil {
			text = n.describe(ring.Partition(p), r)
		}
		if text != n.traced[p] {
			n.traced[p] = text
			n.w.trace("    node %d partition %d: %s", n.index, p, text)
		}
	}
}

func (n *node) describe(p ring.Partition, r *replica) string {
	o := n.w.oracle
	text := fmt.Sprintf("in sync %t full sync %t learner %d clock%s watermark %s",
		n.Syncer.InSync(p), r.Syncing, r.Learner,
		o.clockNames(r.Clock.Clone()), o.names(causal.Row{Vector: r.Watermark}))
	for _, key := range slices.Sorted(maps.Keys(r.rows)) {
		text += " " + key + " " + o.names(r.rows[key].Flat())
		if r.corrupted[key] {
			text += " corrupt"
		}
	}
	return text
}

func (o *oracle) clockNames(c causal.Clock) (text string) {
	for e := range c.Entries() {
		text += " " + o.name(causal.Dot{Actor: e.Actor, Seq: e.Base})
		if len(e.Above) > 0 {
			text += fmt.Sprint(e.Above)
		}
	}
	return text
}
