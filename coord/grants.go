package coord

import (
	"bytes"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// Grants is the granting side of read leases. While a grant to a partition's first owner lasts, this node reveals
// nothing that the first owner may lack. It still stores foreign writes: its own and those of other nodes. But after
// one it is quiet about the partition until the grant expires: it withholds acknowledgements, answers and results, and
// refuses none of them. It also stops renewing the grant for a while.
//
// While the first owner coordinates, there are no foreign writes and nothing is withheld. If it disappears, the next
// coordinator's first operations wait for the rest of the grant.
//
// A node that has just started or become an owner does not know which leases were granted, so it is quiet for one
// lease period. Times are by Uptime.
type Grants struct {
	*local
	view *View
	out  *sender

	to       map[ring.NodeID]grant
	quiet    map[ring.Partition]quietPeriod
	quietAll int64            // until then this node is quiet about every partition
	joining  []ring.Partition // this node is an owner but still syncing; its quiet period starts afterward
	actors   []causal.Actor   // by partition: the first owner's actor ID, from its newest write; 0: unknown
	withheld []withheld       // in order
	passedOn bool             // the first owner has the copy that is being stored; see beginCopy
}

// grant is a lease granted to a peer, for all partitions of which it is the first owner.
type grant struct {
	until   int64
	backoff int64        // no renewal before then
	foreign causal.Actor // counts the foreign writes; see wire.MsgLeased
	boot    causal.Actor // the peer's boot ID when it last connected
	holders uint16       // a bit for each connection on which it was granted, and not given up
}

// quietPeriod is a time during which replies about a partition are withheld.
type quietPeriod struct {
	until      int64
	allowKnown bool // the grant went to the current first owner, so what that node has may be revealed
}

// withheld is a reply that waits for the end of a quiet period.
type withheld struct {
	partition ring.Partition
	to        ring.NodeID  // 0: a local client
	known     bool         // the partition's first owner has what it reveals
	item      wire.Message // an acknowledgement to send, or a read request to answer; zero for a result
	origin    origin
	result    wire.Result
}

// backoffPeriods is for how many lease periods none is granted after a grant has delayed a foreign write.
const backoffPeriods = 20

// onLease answers a peer's request for a lease.
func (g *Grants) onLease(from ring.NodeID, it *wire.Message) {
	x, holder := g.to[from], uint16(1)<<g.Spans.Position(from, it.Span)
	if it.ID == 0 { // the peer gives its lease up
		x.holders &^= holder
		if x.holders == 0 {
			x.until = 0
		}
		g.to[from] = x
		return
	}
	if g.cfg.Lease == 0 || g.ring == nil || !g.view.up[from] || g.view.skewed[from] || !g.view.hasSpace(from) ||
		g.Uptime < max(g.quietAll, x.backoff) || len(g.quiet)+len(g.joining) > 0 {
		return
	}
	x.until, x.holders = g.Uptime+g.cfg.Lease, x.holders|holder
	g.to[from] = x
	yes := g.out.send(from, wire.MsgLeased, it.ID)
	yes.Span, yes.Digest, yes.ActorID = it.Span, uint64(g.cfg.Lease), x.foreign
}

// beginCopy and endCopy enclose the storing of a copy. Another site's write is not foreign if the first owner has
// passed it on.
func (g *Grants) beginCopy(from ring.NodeID, p ring.Partition, f wire.Flags) {
	g.passedOn = f&wire.FlagPassedOn != 0 && g.ring.OwnersOf(p)[0] == from
}

func (g *Grants) endCopy() { g.passedOn = false }

// stored starts a quiet period unless the partition's first owner has all the stored dots.
func (g *Grants) stored(p ring.Partition, dots []causal.Dot) {
	foreign := func(d causal.Dot) bool {
		if g.passedOn {
			return d.Actor == g.store.Replica(p).ActorID // the merge has buried a value
		}
		return d.Actor != g.actors[p]
	}
	if (len(dots) > 0 || g.passedOn) && !slices.ContainsFunc(dots, foreign) {
		return
	}
	first := g.ring.OwnersOf(p)[0]
	x := g.to[first]
	x.foreign++
	if g.Uptime < x.until && g.owns(p) {
		g.beQuiet(p, quietPeriod{x.until, true})
		x.backoff = x.until + backoffPeriods*g.cfg.Lease
	}
	g.to[first] = x
}

func (g *Grants) beQuiet(p ring.Partition, x quietPeriod) {
	if was := g.quiet[p]; g.Uptime < was.until {
		x.until, x.allowKnown = max(x.until, was.until), x.allowKnown && was.allowKnown
	}
	g.quiet[p] = x
}

// noteCopy is noteActor for a copy, which may be of another site's write.
func (g *Grants) noteCopy(from ring.NodeID, p ring.Partition, actor causal.Actor, f wire.Flags) {
	if f&wire.FlagPassedOn == 0 {
		g.noteActor(from, p, actor)
	}
}

// noteActor records the actor ID of a write, if it comes from the partition's first owner.
func (g *Grants) noteActor(from ring.NodeID, p ring.Partition, actor causal.Actor) {
	if int(p) < len(g.actors) && g.ring.OwnersOf(p)[0] == from {
		g.actors[p] = actor
	}
}

// Connected reports the boot ID of a peer that has connected. The peer may have lost what an earlier boot wrote, and
// that can still arrive as a hint, so it counts as foreign.
func (g *Grants) Connected(peer ring.NodeID, boot causal.Actor) {
	if x := g.to[peer]; x.boot != boot {
		x.boot, x.holders = boot, 0
		g.to[peer] = x
		g.forgetActors(peer)
	}
}

// forgetActors forgets a peer's actor IDs, because some have changed or are about to.
func (g *Grants) forgetActors(peer ring.NodeID) {
	for i := range g.actors {
		g.noteActor(peer, ring.Partition(i), 0)
	}
}

// Quiet reports whether a reply about a partition must be withheld now. known: the first owner has what it reveals.
func (g *Grants) Quiet(p ring.Partition, known bool) bool {
	if g.cfg.Lease == 0 || g.ring == nil {
		return false
	}
	if g.Uptime < g.quietAll {
		return g.owns(p) && len(g.ring.OwnersOf(p)) > 1
	}
	if len(g.quiet) > 0 {
		if x := g.quiet[p]; g.Uptime < x.until && !(known && x.allowKnown) {
			return true
		}
	}
	return slices.Contains(g.joining, p) && !g.view.selfSyncing(p)
}

// withhold keeps an acknowledgement or a read request during a quiet period, and reports whether it did.
func (g *Grants) withhold(to ring.NodeID, p ring.Partition, it *wire.Message) bool {
	first := g.ring != nil && int(p) < g.ring.Q && g.ring.OwnersOf(p)[0] == to
	if !g.Quiet(p, first) {
		return false
	}
	g.Stats.WithheldReplies++
	g.withheld = append(g.withheld, withheld{partition: p, to: to, item: keptRequest(it), known: first})
	return true
}

// withholdResult is withhold for the result of an operation.
func (g *Grants) withholdResult(o origin, r *wire.Result) bool {
	if !g.Quiet(o.partition, o.known) || r.Status != wire.OK && r.Status != wire.Failed {
		return false
	}
	g.Stats.WithheldReplies++
	x := withheld{partition: o.partition, to: o.from, origin: o, result: *r, known: o.known}
	x.result.Value = bytes.Clone(r.Value)
	g.withheld = append(g.withheld, x)
	return true
}

// tick ends and starts quiet periods, and passes the replies that may now be revealed to send.
func (g *Grants) tick(send func(*withheld)) {
	if g.cfg.Lease == 0 {
		return
	}
	for p, x := range g.quiet { // order-free: the entries are independent
		if g.Uptime >= x.until {
			delete(g.quiet, p)
		}
	}
	g.joining = slices.DeleteFunc(g.joining, func(p ring.Partition) bool {
		joined := !g.view.selfSyncing(p)
		if joined {
			g.beQuiet(p, quietPeriod{until: g.Uptime + g.cfg.Lease})
		}
		return joined
	})
	list := g.withheld
	g.withheld = nil
	for i := range list {
		if x := &list[i]; g.Quiet(x.partition, x.known) {
			g.withheld = append(g.withheld, *x)
		} else {
			send(x)
		}
	}
}

// dropWithheld discards the replies for a peer that has disconnected.
func (g *Grants) dropWithheld(peer ring.NodeID) {
	g.withheld = slices.DeleteFunc(g.withheld, func(x withheld) bool { return x.to == peer })
}

// Bootstrapped reports that this node has just bootstrapped the cluster, so it cannot have granted a lease before.
func (g *Grants) Bootstrapped() { g.quietAll = 0 }

// install adopts a new ring map, which replaces was. A grant still binds after its holder stops being the first owner.
func (g *Grants) install(was *ring.Map) {
	if g.cfg.Lease == 0 {
		return
	}
	if was == nil { // this node has just started or joined
		g.quietAll = g.Uptime + g.cfg.Lease
	}
	actors := g.actors
	g.actors, g.joining = make([]causal.Actor, g.ring.Q), g.joining[:0]
	for i := range g.ring.Q {
		p := ring.Partition(i)
		if !g.owns(p) {
			continue
		}
		if g.view.selfSyncing(p) {
			g.joining = append(g.joining, p)
		} else if was != nil && was.Position(p, g.cfg.Self) < 0 {
			g.beQuiet(p, quietPeriod{until: g.Uptime + g.cfg.Lease})
		}
		if was == nil {
			continue
		}
		if before := was.OwnersOf(p)[0]; before == g.ring.OwnersOf(p)[0] {
			copy(g.actors[i:i+1], actors[min(i, len(actors)):])
		} else if x := g.to[before]; g.Uptime < x.until {
			g.beQuiet(p, quietPeriod{until: x.until})
		}
	}
}
