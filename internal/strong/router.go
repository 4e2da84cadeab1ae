package strong

import (
	"bytes"
	"slices"

	"shoal/internal/binread"
	"shoal/internal/wire"
	"shoal/ring"
)

// route is the way to a database's leader.
type route struct {
	leader ring.NodeID // 0: none is known
	via    ring.NodeID // the leader itself, or a replica that hears it
	term   uint64
}

// router takes requests to the leaders, and ends those that are late.
type router struct {
	*env
	routes   [ring.Databases]route
	requests []*request // all in progress, and some that have ended
	lastID   uint64
	askAt    [ring.Databases]int64 // for a new term, at the earliest
	renewAt  int64                 // see renewTolerances
	tickedAt int64
}

// retryAfter is the pause, in ms, before a request that a peer has returned is forwarded again.
const retryAfter = 3

// findRoute returns the route to the leader of the highest term. own is this node's advert. A leader of a term up to
// silent has stopped answering this node's replica, so it is believed only if another replica still hears it.
func (r *router) findRoute(db int, own *advert, silent uint64) (best route) {
	if own.leader == r.cfg.Self {
		best = route{r.cfg.Self, r.cfg.Self, own.term}
	}
	for _, p := range r.peers {
		a := &p.adverts[db]
		if a.generation != own.generation || a.leader == 0 || a.leader == r.cfg.Self {
			continue
		}
		direct := a.leader == p.id
		if direct && a.term > silent && a.term >= best.term || !direct && a.term > best.term {
			best = route{a.leader, p.id, a.term}
		}
	}
	return best
}

// add takes a new request.
func (r *router) add(x *request) {
	x.results, x.arrived = make([]wire.Result, len(x.ops)), r.now
	if len(r.requests) >= r.cfg.MaxPending {
		r.requests = slices.DeleteFunc(r.requests, hasEnded)
	}
	if len(r.requests) >= r.cfg.MaxPending {
		r.fail(x, wire.Result{Status: wire.TryAgain, Err: "too many operations in flight"})
		return
	}
	r.requests = append(r.requests, x)
	ready := func() {
		r.waiting[x.db] = append(r.waiting[x.db], x)
		r.touch(x.db)
	}
	if x.from == 0 || r.loader == nil || !r.loader.Await(r.now, x.ops, ready) {
		ready()
	}
}

// dispatch passes the waiting requests of a database to the local replica, which may be nil, or to a peer. A peer's
// request is passed on only to the leader itself, and only in the term that its sender meant. Otherwise a delayed write
// could take effect after later ones of the same client.
func (r *router) dispatch(db int, local *replica) {
	to, waiting := r.routes[db], r.waiting[db]
	left := waiting[:0]
	for _, x := range waiting {
		r.notePause(x)
		r.prepareAttempt(x, to.term)
		switch {
		case x.ended:
		case x.paused && x.writes():
			r.fail(x, wire.Result{Status: wire.TryAgain, Err: "this node was paused before it could run the command"})
		case x.from != 0 && (x.term != to.term || to.via != to.leader || to.leader == 0):
			r.end(x)
		case r.modes[db].Mode == ring.Merging:
			r.fail(x, wire.Result{Status: wire.TryAgain, Err: "the mode of the database has just changed"})
		case x.attempts.tolerance != 0 && r.now < x.retryAt:
			left = append(left, x)
		case to.leader == r.cfg.Self:
			local.lead.enqueue(x)
		case to.leader == 0 || r.now < x.retryAt || x.deadline-r.now <= r.transit(x.db):
			left = append(left, x)
		default:
			r.forward(x, to, local)
		}
	}
	clear(waiting[len(left):])
	r.waiting[db] = left
}

// transit is by how much the receiver's deadline is earlier than the sender's, so that its refusal arrives in time.
func (r *router) transit(db int) int64 { return r.timeout(db) / 10 }

func (r *router) forward(x *request, to route, local *replica) {
	f := forwarded{id: x.token, to: to.via, request: x, term: to.term} // a relay keeps the ID, for the log
	if x.from == 0 {
		r.lastID++
		f.id = r.lastID
	}
	if local != nil {
		f.log = &local.disk.state
	}
	r.forwarded.add(f)
	x.next, x.inDoubt = len(x.ops), true
	size := 0
	for i := x.done; i < len(x.ops); i++ {
		size += x.ops[i].Size() + 12 + 2*len(x.ops[i].Args)
	}
	b := newMessage(msgRequest, x.db, r.modes[x.db].Generation, size)
	b = appendNumbers(b, f.id, to.term, uint64(x.deadline-r.now-r.transit(x.db)))
	r.send(to.via, wire.AppendOps(b, x.ops[x.done:]))
	r.stats.Forwarded++
	r.stats.Relayed += bit(x.from != 0)
}

// maxBudget bounds, in ms, the time that a peer may give a request.
const maxBudget = 3_600_000

func (r *router) onRequest(from *peer, db int, generation uint64, body *binread.Reader) {
	x := &request{db: db, from: from.id, token: body.Uvarint(), term: body.Uvarint()}
	x.deadline = r.now + int64(min(body.Uvarint(), maxBudget))
	var err error
	if x.ops, err = wire.DecodeOps(bytes.Clone(body.Rest())); err != nil || body.Failed() {
		return
	}
	for i := range x.ops {
		if of, ok := x.ops[i].Database(); !ok || of != db {
			return
		}
	}
	if generation != r.modes[db].Generation || len(x.ops) == 0 {
		r.end(x)
		return
	}
	if slices.ContainsFunc(x.ops, blocks) {
		from.blockingUntil[db] = r.now + blockingLingers
	}
	allowListings(x.ops)
	r.add(x)
}

func (r *router) onResults(from ring.NodeID, body *binread.Reader) {
	if f := r.forwarded.find(body.Uvarint()); f != nil && f.to == from && body.More() {
		r.answer(f, bytes.Clone(body.Rest()))
	}
}

func (r *router) onWait(from ring.NodeID, body *binread.Reader) {
	if f := r.forwarded.find(body.Uvarint()); f != nil && f.to == from {
		r.extend(f.request, r.now+int64(min(body.Uvarint(), maxBudget))+r.transit(f.request.db))
	}
}

// down ends what depends on the connection to a peer. A write that was forwarded there may have arrived.
func (r *router) down(peer ring.NodeID) {
	for _, x := range r.requests {
		if x.from == peer && !x.ended {
			x.ended = true // its ID means nothing on the next connection
		}
	}
	for i := range r.forwarded {
		switch f := &r.forwarded[i]; {
		case f.to != peer || f.ended():
		case !f.request.writes():
			r.answer(f, nil)
		case f.log != nil:
			f.to = 0
		default:
			r.abandon(f.request)
		}
	}
}

// tick ends the requests whose outcome is in the log, and those that have reached their deadline.
func (r *router) tick() {
	for i := range r.forwarded {
		r.pursue(&r.forwarded[i])
	}
	stalled := r.now-r.tickedAt > nearTiming.silence
	for _, x := range r.requests {
		r.notePause(x)
		if x.deadline-r.now < r.timeout(x.db)/2 && r.deservesTime(x, stalled) {
			r.extend(x, r.now+r.timeout(x.db))
		}
		if r.now >= x.deadline+x.attempts.tolerance && !x.running { // a silent leader cannot extend the deadline
			r.abandon(x)
		}
	}
	r.tickedAt = r.now
	r.requests = slices.DeleteFunc(r.requests, hasEnded)
	r.forwarded = slices.DeleteFunc(r.forwarded, func(f forwarded) bool { return f.ended() })
	r.renewTolerances()
	for db := range r.waiting {
		if len(r.waiting[db]) > 0 {
			r.touch(db)
		}
	}
}

// notePause marks a local client's request if this node was just paused for two timeouts. The client has probably
// gone on at another node, so a write may still get its result, but must not start now.
func (r *router) notePause(x *request) {
	x.paused = x.paused || x.from == 0 && r.now-max(r.tickedAt, x.arrived) > 2*r.cfg.Timeout
}

// patience bounds, in ms, for how long deservesTime keeps a request.
const patience = 30_000

// deservesTime reports whether a request may outlast its deadline.
func (r *router) deservesTime(x *request, stalled bool) bool {
	switch {
	case x.ended || r.now-x.arrived >= patience || r.health.Stopping:
		return false
	case stalled && x.from == 0: // the answer may be waiting to be read
		return true
	case r.now < r.slowUntil || x.encoding:
		return true
	}
	// The client of a blocking pop expects to wait, and -UNCERTAIN could drop the element that it has taken.
	return x.inDoubt && slices.ContainsFunc(x.ops[x.done:x.next], blockingWrite)
}

func blocks(op wire.Op) bool {
	command := op.Code.Command()
	return command != nil && command.Wait != nil
}

func blockingWrite(op wire.Op) bool { return op.Code.Write() && blocks(op) }
