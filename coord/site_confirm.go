package coord

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// confirmer handles phaseConfirm: the home site has run an operation, and its result waits until W owners in this site
// have the rows. Nobody acknowledges a copy that is passed on, so a read quorum here could otherwise miss it. The
// wait is bounded, and ends if too few owners are left. Those that have just disconnected get their grace period, and
// then time to fetch the rows, because this node may have been paused. The result then stands, since an error would
// lose what a pop has removed. Only a Strict node reports a write as uncertain.
//
// A flush waits the other way, for the home site's coordinator, if a rule sends reads there. They leave from any node,
// so they could overtake it.
type confirmer struct {
	*local
	view     *View
	election *Election
	out      *sender
}

// confirmation is the state of phaseConfirm.
type confirmation struct {
	dots        causal.Clock
	asked, have []ring.NodeID
	sent        []ring.NodeID // those that lacked the rows, and were sent them
	until       int64
	latest      int64       // bounds until, whatever the connections do
	home        ring.NodeID // the only owner that a flush asks
}

func (c *confirmer) start(p *operation) step {
	if p.op.Code == wire.OpFlush {
		return c.startFlush(p)
	}
	rep := c.storedReplica(p.op.Partition)
	if rep == nil || c.sites.namesOnlyHomeKeys(p.op) { // the reads go there too
		return p.finish(p.result)
	}
	dots, size := c.storedDots(&rep.Clock, c.sites.followedKeys(p.op))
	arrival := c.now + c.cfg.Travel.Time(min(size, wire.MaxRow))
	x := &confirmation{dots: dots, until: arrival + c.cfg.Timeout/2, latest: arrival + 2*c.cfg.Timeout}
	if c.cfg.Strict {
		x.until = x.latest
	}
	if w := p.far.awaited; w != nil && len(w.keys) > 0 && !c.canStore(w) {
		for _, k := range w.keys {
			x.dots.Union(new(causal.ClockOf(k.Vector.Dots())))
		}
	} else {
		x.have = append(x.have, c.cfg.Self)
	}
	p.far.confirming = x
	return c.progress(p)
}

// storedDots returns the dots of this node's clock by which another owner shows that it has the rows of some keys, and
// the size of those rows. A row's vector is not enough, because it may end with the dot of another key of a
// transaction.
func (c *confirmer) storedDots(clock *causal.Clock, keys *namedKeys) (dots causal.Clock, size int) {
	var listed []causal.Dot
	var unlisted causal.Vector // covers the elements of large collections
	for _, key := range keys.list {
		row, _ := c.store.Look(keys.slot.WithKey(key)) // a corrupt row has no vector
		size += row.Size()
		listed = append(listed, row.Vector.Dots()...)
		for i := range row.Versions {
			listed = append(listed, row.Versions[i].Dot)
		}
		if row.Large() {
			unlisted = unlisted.Join(row.Vector)
		}
	}
	dots = clock.Within(unlisted)
	for _, d := range listed {
		if clock.Contains(d) {
			dots.Add(d)
		}
	}
	return dots, size
}

func (c *confirmer) startFlush(p *operation) step {
	part := p.op.Partition
	home := c.election.coordinatorAmong(part, c.sites.homeOwners(part), 0)
	if home == 0 {
		return c.expire(p)
	}
	p.far.confirming = &confirmation{until: c.now + c.cfg.Timeout, home: home}
	p.far.confirming.dots.Add(p.flush.dot)
	return c.progressFlush(p)
}

func (c *confirmer) progressFlush(p *operation) step {
	x, part := p.far.confirming, p.op.Partition
	if len(x.have) > 0 || c.now >= x.until || !c.view.acceptsCopy(x.home, part) {
		return c.expire(p)
	}
	if len(x.asked) == 0 {
		x.asked = append(x.asked, x.home)
		c.out.send(x.home, wire.MsgClockRead, p.id).Partition = part
	}
	c.out.prolong(p)
	return stepWait
}

func (c *confirmer) progress(p *operation) step {
	if p.op.Code == wire.OpFlush {
		return c.progressFlush(p)
	}
	x, part := p.far.confirming, p.op.Partition
	reconnecting := c.view.inGracePeriod(p.owners)
	if reconnecting {
		x.until = min(max(x.until, c.now+c.cfg.Timeout/2), x.latest)
	}
	x.have = slices.DeleteFunc(x.have, func(id ring.NodeID) bool { return !slices.Contains(p.owners, id) })
	switch {
	case x.dots.IsZero() || len(x.have) >= quorum(c.cfg.W, p.owners):
		return p.finish(p.result)
	case c.now >= x.until:
		return c.expire(p)
	}
	for _, owner := range p.owners {
		if c.view.acceptsCopy(owner, part) && !slices.Contains(x.asked, owner) && !slices.Contains(x.have, owner) {
			x.asked = append(x.asked, owner)
			c.out.send(owner, wire.MsgClockRead, p.id).Partition = part
		}
	}
	if len(x.asked) == 0 && !reconnecting {
		return c.expire(p)
	}
	c.out.prolong(p)
	return stepWait
}

// onReply counts an owner that has the rows. One that lacks them is asked again in the next tick.
func (c *confirmer) onReply(p *operation, from ring.NodeID, it *wire.Message) step {
	x := p.far.confirming
	if it.Kind != wire.MsgClock || !slices.Contains(x.asked, from) {
		return stepWait
	}
	x.forget(from)
	switch {
	case it.Has(wire.FlagRefused):
		return stepWait
	case !it.Clock.Covers(&x.dots):
		c.sendRows(p, from)
		return stepWait
	}
	x.have = append(x.have, from)
	return c.progress(p)
}

// sendRows sends an owner the operation's rows once, if they are small. Their copies may have been passed on while it
// was disconnected, and its next sync may come too late.
func (c *confirmer) sendRows(p *operation, to ring.NodeID) {
	x, rep := p.far.confirming, c.replicaOf(p.op.Partition)
	if p.op.Code == wire.OpFlush || rep == nil || slices.Contains(x.sent, to) {
		return
	}
	x.sent = append(x.sent, to)
	keys, room := c.sites.followedKeys(p.op), c.cfg.OfferBytes
	for _, key := range keys.list {
		ref := keys.slot.WithKey(key)
		if row, err := c.store.Look(ref); err == nil && !row.Empty() && !row.Paged() && row.Size() <= room {
			room -= row.Size()
			c.out.sendWhole(to, ref, rep.ActorID, row)
		}
	}
}

func (x *confirmation) forget(owner ring.NodeID) {
	is := func(id ring.NodeID) bool { return id == owner }
	x.asked, x.have = slices.DeleteFunc(x.asked, is), slices.DeleteFunc(x.have, is)
}

func (c *confirmer) onDown(p *operation, peer ring.NodeID) step {
	p.far.confirming.forget(peer)
	return stepWait
}

func (c *confirmer) hedge(*operation) {}

const errOnlyAtHome = "UNCERTAIN the home site has run this command, but too few owners in this site have its " +
	"writes, so reads here may miss them"

func (c *confirmer) expire(p *operation) step {
	writes := p.op.Code.Write() && p.op.Code != types.Watch && p.result.Status == wire.OK
	if c.cfg.Strict && writes && c.sites.isFar(p.forward.target) {
		return p.finish(wire.Result{Status: wire.Uncertain, Err: errOnlyAtHome})
	}
	return p.finish(p.result)
}
