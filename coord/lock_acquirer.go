package coord

import (
	"cmp"
	"maps"
	"slices"

	"shoal/internal/runner"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// lockAcquirer takes the locks of this node's clients (wire.OpLock) from the coordinators of their keys.
//
// It asks all of them at once. When one queues the request, it withdraws the requests to nodes with higher IDs, and
// repeats them after the grant. A transaction thus never waits for a node while it keeps locks on a higher one, which
// excludes deadlock.
//
// If a coordinator hands over, disconnects or falls silent before the transaction has all its locks, the transaction
// releases them and starts again. But locks only add isolation. So after electionPatience, and where the election has
// no result, such a coordinator is skipped, and the transaction is counted in Stats.UnlockedTransactions. A node that
// has just started does not know the results yet, so its transactions wait for them.
//
// With several executors, a session is one part of a transaction, and plan.Locks keeps the parts in order.
type lockAcquirer struct {
	*local
	view     *View
	election *Election
	out      *sender
	mail     *lockMail
	ops      *opTable
	remote   *remoteCaller

	sessions map[uint64]*lockSession // by token
	earlier  map[ring.NodeID]bool    // peers that do not know the protocol, on their current connection
	issued   uint64                  // tokens so far
	attempts uint64                  // requests so far; an answer counts only for its own request
	stalled  []uint64                // tokens of the sessions that start again on the next tick
	sweptAt  int64                   // when tick last looked at the sessions
}

// lockSession is one transaction, from OpLock to OpUnlock.
type lockSession struct {
	token    uint64
	client   origin // of the OpLock
	locks    wire.LockSet
	class    types.Class
	atHome   bool         // the targets are in another site, which is home, and all operations go there
	targets  []lockTarget // in ascending order of node ID; nil while the session is stalled
	giveUp   int64        // when it stops starting again; 0: it has not done so yet
	ordered  bool         // see wire.FlagAtHome
	isPart   bool         // see wire.LockPart
	spans    int          // likewise
	waits    bool         // likewise
	holds    bool         // likewise
	acquired bool         // the client has the token
	lacking  bool         // some locks were never granted, or have ended
	broken   bool         // a lock has ended after the client got the token
	renewAt  int64
	usedAt   int64 // when an operation with the token was last seen
	keptAt   int64 // when another part of the transaction was last in use
}

// lockTarget is the locks that a transaction needs from one node.
type lockTarget struct {
	path
	elected bool         // the node was found by the election
	locks   wire.LockSet // in ascending order of slot
	state   targetState
	attempt uint64
	heard   int64 // when the request was sent or last answered
}

type targetState uint8

const (
	targetIdle targetState = iota // not requested, or withdrawn
	targetAsked
	targetQueued
	targetGranted
	targetSkipped
)

// open reports whether the node may have the request in its table.
func (t *lockTarget) open() bool { return t.state != targetIdle && t.state != targetSkipped }

// lock executes an OpLock.
func (a *lockAcquirer) lock(op *wire.Op, o origin) {
	locks, ok := wire.DecodeLocks(op.Args[0])
	if !ok {
		a.reply(o, wire.Result{Status: wire.Failed, Err: "ERR the list of locks cannot be decoded"})
		return
	}
	part := wire.PartOfLocks(op)
	if held := a.sessions[part.Token]; held != nil {
		if !held.broken {
			a.reply(o, wire.Result{Form: types.Int, Int: int64(held.token)})
			return
		}
		a.withdrawAll(held)
	}
	s := &lockSession{
		token: part.Token, isPart: part.Token != 0, spans: part.Spans, waits: part.Waits, holds: part.Holds,
		client: o, locks: locks, class: wire.ClassOfLocks(op),
	}
	if !s.isPart {
		a.issued++
		s.token = wire.LockToken(a.cfg.Self, a.issued, 0)
	}
	if part.Begins {
		a.Stats.LockedTransactions++
	}
	a.sessions[s.token] = s
	a.start(s)
}

// start finds the coordinators of a session's locks and asks them.
func (a *lockAcquirer) start(s *lockSession) {
	s.renewAt, s.lacking = a.now+a.cfg.Timeout/4, false
	s.atHome = a.goesHome(s)
	s.ordered = s.class != types.Local && (s.atHome || !a.sites.away)
	if s.atHome && a.sites.awaitsMove(a.now, a.cfg.Timeout) {
		a.awaitMove(s)
		return
	}
	var target *lockTarget
	current := -1
	for _, l := range s.locks {
		if p := a.ring.PartitionOfSlot(l.Slot); int(p) != current {
			r := a.election.routeOf(p)
			if s.atHome {
				r = a.remote.homeRoute(p, 0)
			}
			if (r.kind == routeWait || r.kind == routeNone && a.view.justStarted()) && a.stall(s) {
				return
			}
			elected := r.to.node != 0
			if !elected {
				r.to.node, _ = a.view.Preferred(p)
			}
			current, target = int(p), s.targetFor(r.to)
			target.elected = target.elected || elected
		}
		target.locks = append(target.locks, l)
	}
	a.progress(s)
}

// goesHome reports whether a transaction takes its locks in another site.
func (a *lockAcquirer) goesHome(s *lockSession) bool {
	if !a.sites.away || s.class == types.Local || len(s.locks) == 0 {
		return false
	}
	return s.class == types.OnlyHome || a.cfg.Strict ||
		a.remote.homeRoute(a.ring.PartitionOfSlot(s.locks[0].Slot), 0).kind != routeNone
}

// awaitMove keeps a session until the home site has moved. The move waits for the locks that the old home site has
// granted, so a transaction must hold none meanwhile.
func (a *lockAcquirer) awaitMove(s *lockSession) {
	switch {
	case !s.waits:
		a.refuse(s)
	case s.holds:
		a.yield(s)
	default:
		s.giveUp, a.stalled = 0, append(a.stalled, s.token)
	}
}

// refuse ends a part that must not wait.
func (a *lockAcquirer) refuse(s *lockSession) {
	a.end(s)
	a.reply(s.client, wire.Result{Form: types.Int})
}

// yield ends a session that waits, and has its transaction release all parts and begin again.
func (a *lockAcquirer) yield(s *lockSession) {
	a.end(s)
	a.stalled = slices.DeleteFunc(a.stalled, func(token uint64) bool { return token == s.token })
	a.reply(s.client, wire.Result{Form: types.Null})
}

// stall releases a session's locks so that it starts again, and reports whether it did. A handover waits for the
// holders of locks, so a part that must not wait for those is refused.
func (a *lockAcquirer) stall(s *lockSession) bool {
	if s.giveUp = cmp.Or(s.giveUp, a.now+electionPatience*a.cfg.Timeout); s.acquired || a.now >= s.giveUp {
		return false
	}
	a.withdrawAll(s)
	s.targets = nil
	if s.waits {
		a.stalled = append(a.stalled, s.token)
	} else {
		a.refuse(s)
	}
	return true
}

// targetFor returns the target for a node, and adds it if it is new. The pointer is valid until the next call.
func (s *lockSession) targetFor(to path) *lockTarget {
	i, found := s.find(to.node)
	if !found {
		s.targets = slices.Insert(s.targets, i, lockTarget{path: to})
	}
	return &s.targets[i]
}

func (s *lockSession) find(node ring.NodeID) (i int, found bool) {
	return slices.BinarySearchFunc(s.targets, node, func(t lockTarget, n ring.NodeID) int {
		return cmp.Compare(t.node, n)
	})
}

// progress sends and withdraws requests, and gives the client its token when no answer is outstanding.
func (a *lockAcquirer) progress(s *lockSession) {
	if s.acquired {
		return
	}
	queued, complete := false, true
	for i := range s.targets {
		t := &s.targets[i]
		if queued && t.open() {
			a.withdraw(s, t, targetIdle)
		} else if !queued && t.state == targetIdle {
			a.ask(s, t)
		}
		if t.state == targetAsked && t.node == a.cfg.Self {
			return // the answer comes within this step, and may make the other requests pointless
		}
		queued = queued || t.state == targetQueued
		complete = complete && (t.state == targetGranted || t.state == targetSkipped)
	}
	if complete {
		s.acquired, s.usedAt = true, a.now
		a.reply(s.client, wire.Result{Form: types.Int, Int: int64(s.token)})
	}
}

func (a *lockAcquirer) ask(s *lockSession, t *lockTarget) {
	if t.node != a.cfg.Self && (!a.view.up[t.hop()] || a.earlier[t.node]) {
		t.state, s.lacking = targetSkipped, true
		return
	}
	a.attempts++
	t.state, t.attempt, t.heard = targetAsked, a.attempts, a.now
	request := wire.Message{Kind: wire.MsgLock, ID: s.token, Digest: t.attempt, Blob: t.locks.Encode()}
	if s.ordered {
		request.Flags = wire.FlagAtHome
	}
	a.mail.send(t.path, request)
}

func (a *lockAcquirer) withdraw(s *lockSession, t *lockTarget, next targetState) {
	a.mail.send(t.path, wire.Message{Kind: wire.MsgUnlock, ID: s.token, Digest: t.attempt})
	t.state = next
}

// lost continues after a node has ended a request, or can no longer be heard.
func (a *lockAcquirer) lost(s *lockSession, t *lockTarget) {
	t.state = targetSkipped
	if !t.elected || !a.stall(s) {
		s.lacking, s.broken = true, s.acquired
		a.progress(s)
	}
}

func (a *lockAcquirer) reply(o origin, r wire.Result) {
	a.out.Done = append(a.out.Done, runner.Done{Token: o.token, Index: o.index, Result: r})
}

// onLocked processes a coordinator's answer.
func (a *lockAcquirer) onLocked(from path, it *wire.Message) {
	s := a.sessions[it.ID]
	if s == nil {
		return
	}
	i, found := s.find(from.node)
	if !found || !s.targets[i].open() {
		return
	}
	t := &s.targets[i]
	switch attempt, state := it.LockAnswered(); {
	case it.Has(wire.FlagRefused):
		t.elected = false
		if from.via == 0 {
			a.earlier[from.node] = true
		}
		a.lost(s, t)
	case attempt != t.attempt:
	case state == wire.LockGranted:
		t.state, t.heard = targetGranted, a.now
		a.progress(s)
	case t.state == targetGranted && state != wire.LockUnknown: // overtaken by the grant
	case state == wire.LockQueued && !s.waits && !s.acquired:
		a.refuse(s)
	case state == wire.LockQueued:
		t.state, t.heard = targetQueued, a.now
		a.progress(s)
	case state == wire.LockBusy:
		a.end(s)
		a.reply(s.client, wire.Result{Status: wire.TryAgain, Err: errLocked})
	default:
		a.lost(s, t)
	}
}

// use records that an operation with a token is being sent, and returns the elected coordinator that holds its
// lock. If there is none, or the link to it is broken, the operation is routed like any other: the node that relays the
// lock messages need not own its partition.
func (a *lockAcquirer) use(op *wire.Op) (holder ring.NodeID, ok bool) {
	if op.Lock == 0 {
		return 0, false
	}
	s := a.sessions[op.Lock]
	if s == nil {
		return 0, false
	}
	s.usedAt = a.now
	if s.atHome { // by way of this site's coordinator, like any other operation
		op.AtHome = true
		return 0, false
	}
	if ignoresLocks(op) {
		return 0, false
	}
	for i := range s.targets {
		t := &s.targets[i]
		_, locked := slices.BinarySearchFunc(t.locks, op.Slot, func(l wire.Lock, slot ring.Slot) int {
			return cmp.Compare(l.Slot, slot)
		})
		if locked && t.state == targetGranted && t.elected {
			return t.node, t.via == 0 || a.view.up[t.node]
		}
		if locked {
			preferred, _ := a.view.Preferred(op.Partition)
			s.lacking = s.lacking || t.node != preferred
			return 0, false
		}
	}
	s.lacking = s.lacking || op.Code.Write() // a read of another key, as by RANDOMKEY, needs no lock
	return 0, false
}

// unlock executes an OpUnlock.
func (a *lockAcquirer) unlock(op *wire.Op, o origin) {
	if s := a.sessions[op.Lock]; s != nil && s.acquired {
		a.end(s)
	}
	a.reply(o, wire.Result{Form: types.OK})
}

func (a *lockAcquirer) withdrawAll(s *lockSession) {
	for i := range s.targets {
		if t := &s.targets[i]; t.open() {
			a.withdraw(s, t, targetIdle)
		}
	}
}

func (a *lockAcquirer) end(s *lockSession) {
	a.withdrawAll(s)
	if s.acquired && s.lacking {
		a.Stats.UnlockedTransactions++
	}
	delete(a.sessions, s.token)
}

// each calls f with every session, in a deterministic order. f may end its session.
func (a *lockAcquirer) each(f func(s *lockSession)) {
	for _, token := range slices.Sorted(maps.Keys(a.sessions)) {
		f(a.sessions[token])
	}
}

func (a *lockAcquirer) tick() {
	stalled := a.stalled
	a.stalled = nil
	for _, token := range stalled {
		a.start(a.sessions[token])
	}
	if len(a.sessions) == 0 || a.now < a.sweptAt+a.cfg.Timeout/16 {
		return
	}
	for p := a.ops.first(); p != nil; p = p.newer {
		// An operation without its lock may be waiting for a transaction that waits for this one.
		if s := a.sessions[p.op.Lock]; s != nil && !s.lacking {
			s.usedAt = a.now
		}
	}
	a.reportUse()
	a.sweptAt = a.now
	spans := a.cfg.lockSpans()
	a.each(func(s *lockSession) {
		switch {
		case !s.acquired && s.spans != spans: // it waits in another order than new transactions do
			a.yield(s)
		case s.acquired && a.now >= max(s.usedAt, s.keptAt)+a.cfg.Timeout: // such as a client that reads no replies
			s.lacking = true
			a.end(s)
		case a.now >= s.renewAt:
			a.renew(s)
		}
	})
}

// reportUse keeps all parts of a transaction alive while one of them waits or is used.
func (a *lockAcquirer) reportUse() {
	a.each(func(s *lockSession) {
		if s.isPart && (!s.acquired || s.usedAt >= a.sweptAt) {
			a.keep(s.token)
			a.out.LocksInUse = append(a.out.LocksInUse, s.token)
		}
	})
}

// keep notes that a part of a transaction is in use.
func (a *lockAcquirer) keep(token uint64) {
	for i := range ring.MaxSpans {
		if s := a.sessions[wire.IDAt(token, ring.SpanAt(i, ring.MaxSpans).First())]; s != nil {
			s.keptAt = a.now
		}
	}
}

// KeepLocks takes the LocksInUse of the node's other executors.
func (m *Machine) KeepLocks(now int64, tokens []uint64) {
	m.View.at(now)
	for _, token := range tokens {
		m.acquirer.keep(token)
	}
}

// renew keeps a transaction's requests alive, and gives up on nodes that have not answered for a Timeout.
func (a *lockAcquirer) renew(s *lockSession) {
	s.renewAt = a.now + a.cfg.Timeout/4
	for i := 0; i < len(s.targets); i++ { // lost may remove the targets
		switch t := &s.targets[i]; {
		case !t.open():
		case a.mail.overdue(t.path, t.heard+a.cfg.Timeout):
			a.withdraw(s, t, targetSkipped)
			a.lost(s, t)
		case t.state != targetAsked: // a renewal could overtake a large request
			a.mail.send(t.path, wire.Message{Kind: wire.MsgLock, ID: s.token, Digest: t.attempt})
		}
	}
}

// paused gives back the time for which this node could not read answers or run its clients.
func (a *lockAcquirer) paused(ms int64) {
	a.each(func(s *lockSession) {
		s.usedAt += ms
		s.keptAt += ms
		for i := range s.targets {
			s.targets[i].heard += ms
		}
	})
}

// disconnected also concerns the sessions that have yet to ask an elected coordinator, because it may have a successor.
func (a *lockAcquirer) disconnected(peer ring.NodeID) {
	delete(a.earlier, peer)
	a.each(func(s *lockSession) {
		for i := 0; i < len(s.targets); i++ { // lost may remove the targets
			if t := &s.targets[i]; t.hop() == peer && (t.open() || t.state == targetIdle && t.elected) {
				a.lost(s, t)
			}
		}
	})
}
