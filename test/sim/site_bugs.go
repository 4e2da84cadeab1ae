package sim

import (
	"shoal/internal/wire"
	"shoal/ring"
)

// This file holds the planted bugs of sites.

// mangleFarIn changes the messages that a node receives from another site.
func (n *node) mangleFarIn(peer int, msg *wire.Message) {
	if n.w.cfg.siteOf(peer) == n.site() || msg.Kind != wire.MsgSynced || n.disk.live[msg.Partition] == nil {
		return
	}
	switch rep := n.disk.live[msg.Partition]; {
	case bug(FarClockAdopted):
		msg.Flags &^= wire.FlagClockOnly
	case bug(FarOwnerCountsForInSync) && msg.Has(wire.FlagInSync) && msg.Clock != nil && rep.Clock.Covers(msg.Clock):
		n.early[msg.Partition] = true
	}
}

// ignoreOtherSites lets garbage collection take the owners in other sites to have all that this node has.
func (n *node) ignoreOtherSites(peer int, msg *wire.Message) {
	isSync := msg.Kind == wire.MsgSync || msg.Kind == wire.MsgSynced
	if !bug(GCIgnoresSite) || !isSync || n.w.cfg.siteOf(peer) == n.site() || msg.Repair == nil {
		return
	}
	if own := n.disk.synced[msg.Partition]; own != nil {
		msg.Repair.Durable = new(own.Clock.Clone())
	}
}

// mangleHome breaks the rules of the home site.
func (n *node) mangleHome(now int64) {
	m := n.disk.ring
	switch {
	case !m.HasSites():
	case bug(VotedOutsideHome) && n.misled != m:
		local, _ := m.WithSiteRule(ring.SiteRule{Database: ring.AnyDatabase, Place: ring.AlwaysHere})
		local.Epoch, n.misled = m.Epoch, m
		n.Coord.Install(now, local)
	case bug(ScriptFallsBack):
		_ = n.SetTakeover(now, n.member.Site) // refused while the home site can be reached
	case bug(HomeMovesUnsynced) && !n.Proposing():
		if next := m.WithHomeHandedOver(n.id); next != nil {
			n.w.propose(n, next, "hand over at once")
		}
	}
}

// takeNoTurns lets a replica begin a full sync as soon as another site refuses to send it the log.
func (n *node) takeNoTurns(peer int, msg *wire.Message) {
	rep := n.disk.live[msg.Partition]
	refused := msg.Kind == wire.MsgSynced && msg.Has(wire.FlagRefused) && !msg.Has(wire.FlagNoReplica)
	if bug(FullSyncsAtOnce) && refused && rep != nil && !rep.Clock.CoversVector(msg.Watermark) {
		n.FullSyncer.Behind(n.now(), msg.Partition, n.w.nodes[peer].id)
	}
}
