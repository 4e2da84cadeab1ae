package sim

import (
	"slices"
	"strconv"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
)

// In some worlds clients write and read two keys of one slot in one operation. Each owner must have the same values
// under both keys after every tick and every crash, and so must every read, because a write is atomic. Of the clients
// that watched the same state of the keys, only one may succeed.
//
// In some of these worlds clients also read single keys, which must bring the other key along, and in some they write
// single keys.
//
// These worlds disable everything that transfers rows one by one: hints, comparisons, and full syncs of several ranges.

var opAppend = types.Named("append")

const pairA, pairB = "{pair}a", "{pair}b"

// pairs is the state of the checker.
type pairs struct {
	w     *World
	sight []map[string][]byte   // by client: the marks of the keys that it saw last
	wrote map[string]*operation // by what it had seen
}

func newPairs(w *World) *pairs {
	q := &pairs{w: w, wrote: map[string]*operation{}}
	for range w.cfg.clients {
		q.sight = append(q.sight, map[string][]byte{})
	}
	return q
}

func (c *Config) shapePairs(r *random) {
	if !c.strict || c.sequence || c.locks || c.counts || c.bulk || c.hints || c.fulls || c.moves > 0 || !r.percent(20) {
		return
	}
	c.pairs, c.owned, c.keys, c.clients = true, false, r.between(2, 3), max(c.clients, 2)
	c.singles = r.percent(50)
	c.appends = c.singles && !c.wild && r.percent(70) // copies come in the order of their dots, as in any connection
	c.contexts, c.expiry, c.ages, c.anything, c.flushes = false, false, false, false, false
	c.vanish, c.compares, c.corruptions, c.disks, c.backups, c.caps = false, 0, 0, false, false, false
	c.entries, c.ranges = 1000, 10
}

// draw makes the next batch of a client.
func (q *pairs) draw(c *client) []*operation {
	r, marks := q.w.rand, q.sight[c.index]
	if q.w.cfg.singles && r.percent(30) {
		one := q.w.newOp(opGet, []string{pairA, pairB}[r.below(2)])
		if q.w.cfg.appends && r.percent(40) {
			one.code, one.any, one.args = opAppend, true, [][]byte{[]byte(one.value)}
		}
		return []*operation{one}
	}
	var g types.Group
	op := q.w.newOp(0, pairA)
	op.any = true
	both := func(code types.Code, args ...string) {
		for _, key := range []string{pairA, pairB} {
			var list [][]byte
			for _, a := range args {
				list = append(list, []byte(a))
			}
			g.Add(code, []byte(key), list)
		}
	}
	switch x := r.below(100); {
	case len(marks) == 2 && x < 60: // EXEC
		g.Unless([]byte(pairA), marks[pairA])
		g.Unless([]byte(pairB), marks[pairB])
		op.token = shownBy(marks[pairA]) + "|" + shownBy(marks[pairB])
		q.sight[c.index] = map[string][]byte{}
		both(opSet, op.value)
	case x < 25:
		op.watches = true
		both(types.Watch)
	case x < 60:
		both(opSet, op.value)
	case x < 70:
		both(opDel)
	default:
		both(opGet)
	}
	op.code, op.args = g.Code, g.Args
	return []*operation{op}
}

// ended checks a reply.
func (q *pairs) ended(op *operation) {
	r := &op.result
	if op.client == nil || op.status != wire.OK || op.partition != q.w.partition(pairA) || !op.any {
		return
	}
	switch {
	case r.Form != types.Raw: // a key had changed
		return
	case op.token != "":
		q.compared(op)
	}
	q.w.stats.pairs++
	a, rest, _ := types.DecodeReply(r.Value)
	b, _, ok := types.DecodeReply(rest)
	if op.watches {
		q.sight[op.client.index] = map[string][]byte{pairA: a.Value, pairB: b.Value}
		return
	}
	if op.token == "" && !op.code.Write() && q.w.mayLackPart(op) {
		return
	}
	if q.w.cfg.appends {
		q.follows(op, a, pairA, b, pairB)
		q.follows(op, b, pairB, a, pairA)
		return
	}
	if !ok || a.Form != b.Form || a.Int != b.Int || string(a.Value) != string(b.Value) {
		q.w.fail("half of a write: op %d answers %+v and %+v", op.id, a, b)
	}
}

// compared checks transactions with WATCH. It cannot judge two clients that saw no value, because the keys may have
// been missing twice. If W is not a majority, each side of a network partition may write.
func (q *pairs) compared(op *operation) {
	if op.token == "|" || 2*q.w.cfg.w <= q.w.cfg.n {
		return
	}
	if was := q.wrote[op.token]; was != nil {
		q.w.fail("both had seen the same: op %d and op %d were told that they wrote", was.id, op.id)
	}
	q.wrote[op.token] = op
}

// shownBy names the live versions of a key from its mark. It is empty for a missing key.
func shownBy(mark []byte) string {
	m, _ := types.DecodeMark(mark)
	if m.Flags&types.MarkExists == 0 {
		return ""
	}
	return strconv.FormatUint(m.State, 16)
}

// follows checks that a client that sees a value sees nothing older under the other key than what was written there
// together with that value, or with one of its predecessors.
func (q *pairs) follows(op *operation, one types.Reply, key string, other types.Reply, otherKey string) {
	if one.Form != types.Bulk {
		return
	}
	for _, f := range q.w.oracle.byValue[string(one.Value)] {
		if f.key != key {
			continue
		}
		past := slices.Clone(f.seen)
		past.add(f.n)
		past.each(func(i int) {
			x := q.w.oracle.facts[i].op.newest(otherKey)
			if x == nil || x.withdrawn {
				return
			}
			removed := func(y *fact) bool { return y.key == otherKey && y.gone() && !x.seen.has(y.n) }
			if other.Form != types.Bulk && !x.gone() && !slices.ContainsFunc(q.w.oracle.facts, removed) {
				q.w.fail("half of a write: op %d answers %q, and nothing of %s", op.id, one.Value, otherKey)
			}
			for _, y := range q.w.oracle.byValue[string(other.Value)] {
				if other.Form == types.Bulk && y.key == otherKey && x.seen.has(y.n) {
					q.w.fail("half of a write: op %d answers %q, and %q that is older", op.id, one.Value, other.Value)
				}
			}
		})
	}
}

// checkPair checks that a node has the same values under both keys after a tick.
func (w *World) checkPair(n *node) {
	r := n.disk.live[w.partition(pairA)]
	if r != nil && w.cfg.sites > 0 {
		w.notePartAtHome(n, r)
	}
	if r == nil || r.Syncing || w.ending || w.cfg.appends {
		return
	}
	a, b := valuesOf(r, pairA), valuesOf(r, pairB)
	// A row that a command has fetched from another site comes alone. Readers notice that it is ahead of the clock. But
	// if no owner has the rest, the command overwrites its values under the first key only.
	if w.cfg.sites > 0 && !r.Clock.CoversVector(r.rows[pairA].Vector) {
		for _, value := range a {
			if !slices.Contains(b, value) && !slices.Contains(w.sites.cameAlone, value) {
				w.sites.cameAlone = append(w.sites.cameAlone, value)
			}
		}
		return
	}
	b = slices.DeleteFunc(b, func(value string) bool {
		return slices.Contains(w.sites.cameAlone, value) && !slices.Contains(a, value)
	})
	if !slices.Equal(a, b) {
		w.fail("half of a write: node %d has %q and %q", n.index, a, b)
	}
}

func valuesOf(r *replica, key string) (list []string) {
	for _, v := range r.View(r.rows[key]).Versions {
		if v.Kind != causal.KindTombstone {
			list = append(list, string(v.Payload))
		}
	}
	return list
}
