package node

import (
	"context"
	"errors"
	"sync"
	"time"

	"shoal/internal/discovery"
	"shoal/internal/process"
	"shoal/internal/transport/tcp"
	"shoal/ring"
)

const (
	probeEvery     = 500 * time.Millisecond // while a member is missing
	idleProbeEvery = 5 * time.Second        // otherwise
)

// prober sends and answers probes, and carries out what package discovery decides about them.
type prober struct {
	env
	members  *membership
	book     *addressBook
	progress *progressKeeper
	ask      requester
	restart  *restarter
	remember func(discovery.Probe) addresses // see bootstrapper.remember

	mu    sync.Mutex
	state *discovery.Prober
}

// run probes in rounds until the node stops. After each round it saves what the node has learned of its peers.
func (p *prober) run(seeds []string) {
	for !p.tasks.Stopping() {
		p.mu.Lock()
		round := p.state.Round(p.clock.Now(), p.book.current.Load(), seeds, p.members.Live)
		p.mu.Unlock()
		for _, out := range round.Send { // concurrently, so that a silent address delays no other
			p.tasks.Spawn(func() {
				if err := p.act(out.Probe.For.ID, p.send(out)); err != nil && !p.tasks.Stopping() {
					p.tasks.Fail(err)
				}
			})
		}
		p.resolve(round.Conflict)
		p.book.save()
		p.progress.save(p.book.current.Load())
		p.forgetCopy()
		wait := idleProbeEvery
		if round.Searching {
			wait = probeEvery
		}
		select {
		case <-p.tasks.Ctx.Done():
		case <-time.After(wait):
		case <-p.book.recheck:
		}
	}
}

// forgetCopy drops the record of a copy once the cluster has other members.
func (p *prober) forgetCopy() {
	if p.copied == (copyRecord{}) || len(p.book.current.Load().Members) == 1 {
		return
	}
	if err := dropCopyRecord(p.restart.store); err != nil {
		p.log.Warn("cannot record that the restored node has other members", "err", err)
	}
}

// send sends a probe and has its replies evaluated.
func (p *prober) send(out discovery.Outgoing) discovery.Findings {
	ctx, cancel := context.WithTimeout(p.tasks.Ctx, probeTimeout)
	defer cancel()
	local := discovery.Local{Map: p.members.Map()}
	var replies []discovery.Reply
	for _, r := range p.ask.sendAll(ctx, out.Addresses, request{Probe: &out.Probe}) {
		if errors.Is(r.err, tcp.ErrSelf) {
			continue
		}
		theirs, err := ring.DecodeMap(r.Map)
		if err != nil {
			theirs = nil
		}
		replies = append(replies, discovery.Reply{
			From: r.addr, Silent: r.err != nil, Refusal: r.Refused, Node: r.Node, Map: theirs, Addresses: r.Addresses,
			Duplicate: r.Duplicate,
		})
	}
	current := p.members.Map()
	local.Alone, local.Epoch = len(current.Members) == 1, current.Epoch
	local.Left, local.Connected = p.members.executors.HasLeft(), len(p.ask.transport.Links()) > 0
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.state.Finish(p.clock.Now(), out.Probe, replies, local)
}

// act carries out the findings of a probe for a member. The error stops the node.
func (p *prober) act(sought ring.NodeID, f discovery.Findings) (err error) {
	for _, learned := range f.Addresses {
		p.book.merge(learned)
	}
	for _, m := range f.Maps {
		p.members.executors.Adopt(m)
	}
	if f.KnowsLeft {
		p.members.executors.ConfirmLeft(sought)
	}
	switch {
	case f.Refusal != "":
		err = errors.New(f.Refusal)
		if Removed(err) && p.members.executors.Closing() { // another node completed its proposal, and the map was lost
			err = ErrLeft
		}
	case f.Duplicate != nil:
		err = p.opts.duplicateOf(f.Duplicate.Peer)
	case f.Forced != nil:
		err = p.restart.discoveredForced(f.Forced)
	case f.Outgrown != nil:
		err = p.restart.catchUp(f.Outgrown, f.OutgrownAt)
	case f.Conflict != nil:
		_, err = p.restart.resolve(*f.Conflict)
	}
	return err
}

// resolve handles a conflict, if there is one.
func (p *prober) resolve(c *discovery.Conflict) {
	if c == nil {
		return
	}
	if _, err := p.restart.resolve(*c); err != nil {
		p.tasks.Fail(err)
	}
}

func (p *prober) reconnected(peer ring.NodeID) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.state.Reconnected(peer)
}

// answer replies to the probe of a member of this or another cluster.
func (p *prober) answer(from tcp.Identity, probe discovery.Probe) reply {
	m := p.members.Map()
	other, connected := p.ask.transport.Remote(from.Node)
	p.mu.Lock()
	a := p.state.Answer(m, probe, connected && other.Incarnation != from.Incarnation)
	p.mu.Unlock()
	if a.Probe {
		process.Wake(p.book.recheck)
	}
	p.resolve(a.Conflict)
	r := reply{Node: p.self.ID}
	switch a.Response {
	case discovery.Refuse:
		return reply{Refused: a.Refusal}
	case discovery.Remember:
		r.Addresses = p.remember(probe)
	case discovery.ShowMap:
		r.Map = m.Append(nil)
	case discovery.ReportDuplicate:
		x, _ := p.book.current.Load().Member(from.Node)
		at := discovery.AddressOf(x, other.Incarnation)
		r.Duplicate = &at
	case discovery.Welcome:
		p.book.set(from.Node, discovery.AddressOf(probe.Member, probe.Boot))
		p.book.redial()
		r.Map, r.Addresses = m.Append(nil), p.book.all()
	}
	return r
}
