package coord

import (
	"bytes"
	"fmt"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// remoteCaller handles phaseRemote: operations that run in another site. That is the home site, for those that need one
// order, or any site while this one has no live owner of a partition.
//
// An operation that keeps its order leaves from this site's coordinator, which has the site's earlier writes; see
// follower.
type remoteCaller struct {
	// OnHome, if set, is told the key of each operation that is sent to the home site, or refused for lack of it.
	OnHome func(key []byte, refused bool)

	*local
	view     *View
	election *Election
	out      *sender
	follower *follower
}

const (
	// In Timeouts: how long an operation waits while the home site moves or returns, and for a first connection to it.
	movePatience, connectPatience = 10, 3
	// In Timeouts: how long it waits for its result on a link that is slow, but not silent.
	linkPatience = 5

	maxShownPrefix = 32 // bytes of a key in an error
)

// homeRoute says what becomes of an operation on a partition that needs the home site. routeNone means that there is
// none to wait for.
func (r *remoteCaller) homeRoute(p ring.Partition, turn int) route {
	switch {
	case r.sites.awaitsMove(r.now, r.cfg.Timeout):
		return route{kind: routeWait}
	case r.sites.moving():
		return route{}
	}
	return r.routeToHomeOwners(p, turn)
}

// routeOf is homeRoute for a request. One that has locks in the home site goes there during a move too, until it has
// been refused.
func (r *remoteCaller) routeOf(op *wire.Op, o *origin) route {
	if op.AtHome && op.Lock != 0 && o.resent == 0 && r.sites.home != r.sites.own {
		return r.routeToHomeOwners(op.Partition, 0)
	}
	return r.homeRoute(op.Partition, int(o.resent))
}

func (r *remoteCaller) routeToHomeOwners(p ring.Partition, turn int) route {
	s := &r.sites
	owners := s.homeOwners(p)
	to := r.election.coordinatorAmong(p, owners, turn)
	if s.home == s.own {
		to = s.self
	}
	switch since, returning := s.returning[to]; {
	case returning && r.now < since+movePatience*r.cfg.Timeout:
		return route{kind: routeWait}
	case returning:
		return route{}
	case to != 0:
		return route{kind: routeThere, to: r.election.pathThrough(p, to)}
	}
	if r.expectsConnection(owners) {
		return route{kind: routeWait}
	}
	return route{}
}

// expectsConnection reports whether owners that cannot be reached are worth waiting for: this node has just started, or
// one has just disconnected.
func (r *remoteCaller) expectsConnection(owners []ring.NodeID) bool {
	return r.view.inGracePeriod(owners) || r.now < r.sites.started+connectPatience*r.cfg.Timeout
}

// delaysFlush reports whether a flush waits for a connection to the home site. Other nodes have theirs, so a read under
// a home rule would overtake a flush that was not sent.
func (r *remoteCaller) delaysFlush(p ring.Partition) bool {
	owners := r.sites.homeOwners(p)
	if owners == nil || !r.sites.readsAtHome() {
		return false
	}
	return r.election.coordinatorAmong(p, owners, 0) == 0 && r.expectsConnection(owners)
}

// awaitHome keeps a request until the home site may be reachable.
func (m *Machine) awaitHome(op *wire.Op, o origin) {
	p := m.begin(op, o)
	m.out.prolong(p)
	m.advance(p, stepPark)
}

// refusal is the result of an operation that needs the home site while there is none.
func (r *remoteCaller) refusal(op *wire.Op, o *origin) wire.Result {
	r.Stats.RefusedHome++
	if r.OnHome != nil {
		r.OnHome(op.Key, true)
	}
	res := wire.Result{Status: wire.ClusterDown}
	if op.Code.Write() || op.Lock != 0 { // a write over several slots begins with reads
		res.Status = wire.NoReplicas
	}
	if r.sites.moving() {
		res.Err = fmt.Sprintf("this command runs in the home site, whose move to %s has not ended: see SITE STATUS",
			r.sites.all.ByID(r.sites.all.Move.To).Name)
		return res
	}
	home := r.sites.all.ByID(r.sites.home).Name
	if len(r.sites.returning) > 0 {
		res.Err = fmt.Sprintf("this command runs in the home site %s, which has restarted, and waits for its other "+
			"nodes or for the writes of the other sites: see SITE STATUS", home)
		return res
	}
	res.Err = fmt.Sprintf("this command runs in the home site %s, which cannot be reached: see SITE STATUS. %s",
		home, r.remedy(op, o))
	return res
}

// remedy names the rule that a refused operation lacks. The key may be in another slot of its command. It does not
// advise against a home rule, which an operator has made for a reason.
func (r *remoteCaller) remedy(op *wire.Op, o *origin) string {
	const advice = "To run it in each site next time, with one winner per site: "
	if o.homeKey || op.Place(r.sites.all.Rules) == ring.AlwaysHome {
		return "A home rule sends it there"
	}
	for _, key := range append(keysOf(op).list, op.Key) {
		if r.sites.all.Rules.PlaceOf(key) != ring.AlwaysHere {
			return fmt.Sprintf("%sshoal site rule %q local", advice, PrefixOf(key))
		}
	}
	return advice + "give its other keys a local rule too"
}

// PrefixOf returns the part of a stored key for which an operator would make a rule: up to its first colon.
func PrefixOf(stored []byte) []byte {
	_, key := ring.DatabaseOf(stored)
	key = key[:min(len(key), maxShownPrefix)]
	if colon := bytes.IndexByte(key, ':'); colon >= 0 {
		return key[:colon+1]
	}
	return key
}

// elsewhere returns an owner in another site for an operation that no owner in this site can serve, or 0. That site
// may lack this one's latest writes, and has other winners for the keys that a rule keeps local.
func (r *remoteCaller) elsewhere(op *wire.Op) ring.NodeID {
	if r.cfg.Strict || !op.Code.Keyed() || op.Place(r.sites.all.Rules) == ring.AlwaysHere {
		return 0
	}
	for i := range r.sites.others {
		if to := r.election.coordinatorAmong(op.Partition, r.sites.others[i].owners[op.Partition], 0); to != 0 {
			return to
		}
	}
	return 0
}

// callRemote sends the request to an owner in another site.
func (p *operation) callRemote(target ring.NodeID) step {
	p.forward.target = target
	return stepRemote
}

func (r *remoteCaller) start(p *operation) step {
	p.timer.hedged = true
	r.out.prolong(p) // it may have waited for a route
	if p.origin.resent > 0 {
		r.out.extend(p, r.weightOfRepeat(p))
	}
	if keepsOrder(p.op) {
		keys := r.sites.followedKeys(p.op)
		keys.flushed = p.origin.flushed
		switch err := r.follower.announce(p.forward.target, p.id, keys, 0); {
		case err != nil && p.op.Code.Write():
			return p.finish(r.corrupt(err))
		case err != nil:
			return p.finish(r.corruptRead(err))
		}
	}
	r.out.sendOp(p.id, p.op, p.origin.deadline, p.forward.target)
	return stepWait
}

// weightOfRepeat returns the bytes for which a request gets time when it travels once more. One that has been late
// would otherwise be late each time, and its copies would delay all others.
func (r *remoteCaller) weightOfRepeat(p *operation) int {
	if p.origin.late {
		return r.slowWeight(p.op)
	}
	return r.cfg.Travel.Weight(p.op)
}

// slowWeight returns the bytes whose usual time a request needs on the slowest link, up to about two minutes.
func (r *remoteCaller) slowWeight(op *wire.Op) int {
	weight := r.cfg.Travel.Weight(op)
	return max(weight, min(weight*wire.SlowestLink, wire.MaxRow))
}

func (r *remoteCaller) onReply(p *operation, from ring.NodeID, it *wire.Message) step {
	switch {
	case it.Kind != wire.MsgResult || from != p.forward.target:
		return stepWait
	case it.Has(wire.FlagRefused): // its site is changing its coordinator, or is no longer home
		return r.again(p)
	case it.Result.Status == wire.TryAgain && it.Result.Err == errLate:
		p.origin.late = true
		return r.again(p)
	}
	if !keepsOrder(p.op) || it.Result.Refused() {
		return p.finish(r.namingSite(from, *it.Result))
	}
	if r.follower.holdResult(p, it.Result) {
		return stepFollow
	}
	return stepConfirm
}

// namingSite adds the site of a peer to a result that only says that a quorum is lacking. The client's own site may
// have all of its nodes.
func (r *remoteCaller) namingSite(peer ring.NodeID, res wire.Result) wire.Result {
	if res.Err == "" && (res.Status == wire.NoReplicas || res.Status == wire.ClusterDown) {
		res.Err = fmt.Sprintf("this command runs in the site %s, where too few owners of its key can serve it: "+
			"see SITE STATUS", r.sites.whole.SiteName(peer))
	}
	return res
}

// maxRemoteTries bounds how often an operation is sent to another site, since each time restarts its deadline.
const maxRemoteTries = 8

const errSlowLink = "the command did not reach the other site in time, because the link is congested or too slow: " +
	"see SITE STATUS for the lag"

// again routes an operation anew that the other site has not run.
func (r *remoteCaller) again(p *operation) step {
	p.origin.resent++
	switch {
	case p.origin.resent >= maxRemoteTries && p.origin.late:
		return p.finish(wire.Result{Status: wire.TryAgain, Err: errSlowLink})
	case p.origin.resent >= maxRemoteTries:
		return p.finish(wire.Result{Status: wire.TryAgain, Err: "no owner in the other site could coordinate the key"})
	}
	p.forward.target = 0
	r.out.prolong(p)
	return stepPark
}

// onDown sends a read again. A write may have been applied.
func (r *remoteCaller) onDown(p *operation, peer ring.NodeID) step {
	switch {
	case peer != p.forward.target:
		return stepWait
	case p.op.Code.Write():
		return r.expire(p)
	}
	return r.again(p)
}

// progress keeps waiting while the link works. A request or its result may be behind megabytes of other writes in the
// network's buffers, and giving up would lose what a pop has removed.
func (r *remoteCaller) progress(p *operation) step {
	patience := linkPatience*r.cfg.Timeout + r.cfg.Travel.Time(r.slowWeight(p.op))
	if r.cfg.Heard != nil && r.now < p.timer.begun+patience && r.cfg.Heard(p.forward.target) {
		r.out.prolong(p)
	}
	return stepWait
}

func (r *remoteCaller) hedge(*operation) {}

func (r *remoteCaller) expire(p *operation) step {
	if p.op.Code.Write() && p.op.Code != types.Watch {
		return p.finish(wire.Result{
			Status: wire.Uncertain,
			Err:    "UNCERTAIN the site that runs this command did not answer; it may or may not be applied",
		})
	}
	return p.finish(wire.Result{Status: wire.ClusterDown, Err: "the site that runs this command did not answer"})
}

// namesLocalKey reports whether this site runs some commands on one of an operation's keys by itself.
func (r *remoteCaller) namesLocalKey(op *wire.Op) bool {
	return !r.sites.namesOnlyHomeKeys(op) && r.siteOwns(op.Partition)
}

// cannotKeep reports whether an operation writes keys that this site reads by itself, and has too few nodes to store.
// A later read quorum here would miss the write.
func (m *Machine) cannotKeep(op *wire.Op) bool {
	return op.Code.Write() && m.Remote.namesLocalKey(op) && !m.View.canWrite(op, m.ring.OwnersOf(op.Partition))
}

// sentHome sends an operation to the home site, keeps it until there is one, or refuses it. It reports false, having
// done nothing, if the operation runs here.
func (m *Machine) sentHome(op *wire.Op, o origin) bool {
	class := m.sites.classOf(op)
	if o.voted || o.homeKey {
		class = types.OnlyHome
	}
	if class == types.Local {
		return false
	}
	switch r := m.Remote.routeOf(op, &o); {
	case o.orphan:
	case r.kind == routeThere && !keepsOrder(op) && m.Remote.namesLocalKey(op):
		op.AtHome = true
		m.reroute(op, o, stepRestart, 0)
	case r.kind == routeThere && m.cannotKeep(op):
		return false // coordinateWrite waits or refuses, as for a local write
	case r.kind == routeThere && m.mustCatchUp(op, &o):
		m.advance(m.begin(op, o), stepCatchUp)
	case r.kind == routeThere:
		m.Stats.SentHome++
		if m.Remote.OnHome != nil {
			m.Remote.OnHome(op.Key, false)
		}
		m.reportSentHome(op)
		p := m.begin(op, o)
		m.advance(p, p.callRemote(r.to.hop()))
	case m.sites.isFar(o.from): // its site decides what to do without a home
		m.out.refuse(o)
	case r.kind == routeWait:
		m.awaitHome(op, o)
	case class == types.PrefersHome && (!m.cfg.Strict || op.Code == types.Drop):
		return false
	default:
		m.deliver(o, m.Remote.refusal(op, &o))
	}
	return true
}

// withoutVote continues a conditional write that has written nothing, and on which this site must not vote. It returns
// stepDecide if the write may be stored without a vote, as a removal may be while the home site cannot be reached.
func (r *remoteCaller) withoutVote(p *operation, needsVote bool) step {
	if needsVote || r.cfg.Strict || r.homeRoute(p.op.Partition, 0).kind != routeNone {
		p.origin.voted = true
		return stepCoordinate
	}
	return stepDecide
}

const errUndeclaredHomeKey = "ERR a script uses an undeclared key with a home rule, but its transaction has locked " +
	"or watched keys in this site, so no command of the script's slot ran: declare the key"

// repeatAtHome discards the run of a script that has used a key with a home rule, and sends the operation to the home
// site. It fails instead if it relies on this site's locks or on watched versions, which the home site does not know.
func (p *operation) repeatAtHome(watches bool) step {
	if p.op.Lock != 0 || watches {
		return p.finish(wire.Result{Status: wire.Failed, Err: errUndeclaredHomeKey})
	}
	p.origin.homeKey = true
	return stepCoordinate
}
