package sim

import (
	"fmt"
	"slices"
	"strings"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// sequence checks sequential clients. Each key has one client, which moves from node to node and waits for each reply,
// while links are cut and nodes pause, die and restart. Under strict quorums (R+W > N, 2W > N), each reply must be one
// that Redis could give: no read goes back in time, a value that an acknowledged write replaced never reappears, and
// the replies of DEL, EXPIRE and PERSIST are right.
//
// Only an unanswered write leaves a doubt: it may take effect at any later time, until an acknowledged write has seen
// it. The oracle knows when that happens, so one lost reply does not weaken the check for long.
type sequence struct {
	w    *World
	keys map[string]*keyHistory
}

// keyHistory is what a key's client knows about it.
type keyHistory struct {
	may    []keyState   // what the key may be
	open   []*operation // writes without an answer
	last   []*fact      // of the newest acknowledged write
	hidden set          // superseded facts: an acknowledged write had seen them, or was answered later
}

// keyState is the state of a key as plain commands see it. The zero keyState is a missing key.
type keyState struct {
	value string
	ends  bool // it has an expiry
}

func (p keyState) there() bool { return p.value != "" }

func (p keyState) String() string {
	switch {
	case !p.there():
		return "nothing"
	case p.ends:
		return p.value + " with an end"
	}
	return p.value
}

func newSequence(w *World) *sequence {
	s := &sequence{w: w, keys: map[string]*keyHistory{}}
	for _, key := range w.keys {
		s.keys[key] = &keyHistory{may: []keyState{{}}}
	}
	return s
}

// possible returns the states that the key may have at present.
func (s *keyHistory) possible() []keyState {
	out := slices.Clone(s.may)
	for _, op := range s.open {
		for _, f := range op.facts {
			p := keyState{f.value, f.expires}
			if f.gone() {
				p = keyState{}
			} else if f.kind.Element() {
				p.value = op.collection.entry(f)
			}
			if !s.hidden.has(f.n) && !slices.Contains(out, p) {
				out = append(out, p)
			}
		}
	}
	return out
}

// unanswered records a write whose client will never learn its outcome.
func (q *sequence) unanswered(op *operation) {
	if op.code.Write() {
		q.keys[op.key].open = append(q.keys[op.key].open, op)
	}
}

// ended checks a reply.
func (q *sequence) ended(op *operation) {
	if op.status != wire.OK {
		if op.status == wire.Uncertain {
			q.unanswered(op)
		}
		return
	}
	s := q.keys[op.key]
	was := s.possible()
	left := answers(op, was)
	if len(left) == 0 {
		q.w.fail("goes back: %s op %d of %s answers %s, the key can only be %v",
			codeName(op.code), op.id, op.key, answer(op), was)
		return
	}
	if op.code == opVGet {
		q.listed(op, s)
	}
	s.may = left
	if len(op.facts) == 0 {
		return
	}
	for _, f := range s.last {
		s.hidden.add(f.n)
	}
	for _, f := range op.facts {
		s.hidden.join(f.seen)
	}
	s.last = op.facts
}

// listed checks that no value is a sibling of the one that replaced it, where a later GET might find it.
func (q *sequence) listed(op *operation, s *keyHistory) {
	for _, x := range op.siblings {
		if f := q.w.oracle.byDot[x.Dot]; f != nil && s.hidden.has(f.n) {
			q.w.fail("not replaced: VGET op %d of %s lists %s (%s), after which a write was acknowledged",
				op.id, op.key, q.w.oracle.name(f.dot), f.value)
		}
	}
}

// answers returns the states that the key may have after an operation with this reply, given its possible states
// before. It returns none if the reply is impossible.
func answers(op *operation, before []keyState) (after []keyState) {
	r := &op.result
	add := func(p keyState) {
		if !slices.Contains(after, p) {
			after = append(after, p)
		}
	}
	for _, p := range before {
		if as := op.collection; as != nil {
			switch op.code {
			case as.show:
				if list := as.shown(reply(r)); strings.Join(list, " ") == p.value {
					add(p)
				}
			case as.add: // the coordinator counts new elements by its own row
				add(keyState{value: string(op.args[0]) + "=" + op.value})
			case as.remove:
				if p.there() == (r.Int == 1) {
					add(keyState{})
				}
			}
			continue
		}
		switch op.code {
		case opGet:
			if r.Found() == p.there() && string(r.Value) == p.value {
				add(p)
			}
		case opVGet:
			if (len(op.siblings) > 0) == p.there() {
				add(p)
			}
		case opTTL:
			if p.there() == (r.Int != -2) && p.ends == (r.Int >= 0) {
				add(p)
			}
		case opSet:
			add(keyState{op.value, op.keep && p.ends})
		case opDel:
			if p.there() == (r.Int == 1) {
				add(keyState{})
			}
		case opExpire:
			switch {
			case p.there() != (r.Int == 1):
			case !p.there() || op.ttl < 0:
				add(keyState{})
			default:
				add(keyState{p.value, true})
			}
		case opPersist:
			if p.ends == (r.Int == 1) {
				add(keyState{p.value, false})
			}
		}
	}
	return after
}

// answer formats an operation's reply.
func answer(op *operation) string {
	r := &op.result
	switch op.code {
	case opGet, types.Named("hgetall"):
		return fmt.Sprintf("%q", r.Value)
	case opVGet:
		var list []string
		for _, x := range op.siblings {
			list = append(list, string(x.Value))
		}
		return fmt.Sprint(list)
	}
	return fmt.Sprint(r.Int)
}

// drawSequential draws an operation that is typical of applications.
func (w *World) drawSequential(key string) *operation {
	if w.cfg.elements {
		return w.drawField(key)
	}
	switch x := w.rand.below(100); {
	case x < 30:
		return w.newOp(opSet, key)
	case x < 35:
		op := w.newOp(opSet, key)
		op.keep = true
		return op
	case x < 50:
		return w.newOp(opDel, key)
	case x < 60:
		op := w.newOp(opExpire, key)
		op.ttl = 1_000_000
		if w.rand.percent(15) {
			op.ttl = -5000
		}
		return op
	case x < 65:
		return w.newOp(opPersist, key)
	case x < 70:
		return w.newOp(opVGet, key)
	case x < 75:
		return w.newOp(opTTL, key)
	}
	return w.newOp(opGet, key)
}

// drawField draws an operation on a hash of one field, whose values replace each other as those of a key do.
func (w *World) drawField(key string) *operation {
	as := w.collectionAt(key)
	switch x := w.rand.below(100); {
	case x < 40:
		op := w.onCollection(as.add, key)
		return op.with(as.put("f", op.value))
	case x < 50:
		return w.onCollection(as.remove, key).with([]string{"f"})
	case x < 55:
		return w.newOp(opDel, key)
	}
	return w.showAll(key)
}

// shapeSequence runs sequential clients on a few keys, under routine faults that lose no data.
func (c *Config) shapeSequence(r *random) {
	if !c.faults || !r.percent(15) {
		return
	}
	*c = Config{
		sequence: true, faults: true, strict: true, owned: true, kills: true, cuts: true,
		n: 3, r: 2, w: 2, q: c.q, members: 3, keys: r.between(1, 4), clients: 4, latency: r.between(1, 10),
		entries: c.entries,
		every:   c.every, gcEvery: c.gcEvery, retireAfter: c.retireAfter, hedge: c.hedge, syncs: c.syncs,
		timeout: c.timeout,
		load:    int64(r.between(2000, 5000)), pause: r.between(100, 1000), storm: calm, skew: r.between(0, 500),
		ranges:  1,
		hintMax: c.hintMax, hintLate: c.hintLate,
	}
	switch r.below(8) {
	case 0, 1:
		c.n, c.r, c.w, c.members = 5, 3, 3, 5
	case 2:
		c.members = 5
	case 3: // hints are stored too, while one node at a time is paused and all others are up
		c.members, c.strict, c.kills, c.cuts = 5, false, false, false
	}
	c.elements = r.percent(30)
}

// routineFault injects a fault that a sequential client may meet. It cuts one link in one or both directions while
// everything else is healthy, pauses a node, or restarts it.
func (w *World) routineFault(n *node) {
	if !w.cfg.strict {
		if !slices.ContainsFunc(w.nodes, func(x *node) bool {
			return w.now < x.frozen+settles || x.disk.lacksSpace() || x.Full()
		}) {
			w.freeze(n, int64(w.rand.between(20, 4000)))
		}
		return
	}
	switch x := w.rand.below(100); {
	case x < 50:
		peer := w.nodes[w.rand.below(len(w.nodes))]
		if peer != n {
			w.cutLink(n, peer, w.now+int64(w.rand.between(50, 2500)), w.rand.below(3))
			w.stats.cuts++
		}
	case x < 70:
		w.freeze(n, int64(w.rand.between(20, 2500)))
	case x < 90 && n.up:
		w.stop(n, nil)
		w.stats.kills++
	default:
		w.stall(n)
	}
}

// settles is the time, in ms, that a node needs to reconnect after a pause.
const settles = 1000

// freeze pauses a node, as SIGSTOP does: its clock and the network continue, but it does nothing. Peers that wait long
// enough declare it down.
func (w *World) freeze(n *node, ms int64) {
	if !n.up {
		return
	}
	w.trace("FREEZE node %d for %d ms", n.index, ms)
	n.frozen = w.now + ms
	if bug(LeaseIgnoresSuspend) {
		n.slept += ms
	}
	for _, peer := range w.nodes {
		if peer != n && ms > 1000 {
			w.disconnect(peer, n, int(ms))
		}
	}
}
