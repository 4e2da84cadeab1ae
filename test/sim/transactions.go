package sim

import (
	"slices"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// transactions is the workload of WATCH. Each client watches two keys and then writes one of them. Plain reads and
// writes come in between. It checks that:
//   - there is no write skew: of any two transactions that commit, one has seen the write of the other;
//   - a transaction whose EXEC returned null has written nothing, or has withdrawn it;
//   - a rival of a committed transaction is stored nowhere, unless another owner accepted it in its vote.
type transactions struct {
	w         *World
	hashes    bool        // the keys are hashes, which may be replicated by deltas, instead of strings
	marks     [][2][]byte // by client: the replies to its WATCH
	watching  []bool      // by client
	seen      map[*operation]set
	committed []*operation
	uncertain []*operation
}

var watchedKeys = [2]string{"{watch}a", "{watch}b"}

// shapeWatch requires strict majority quorums: otherwise each side of a network partition may commit.
func shapeWatch(c *Config, r *random) bool {
	c.clients, c.cuts, c.load = r.between(3, 5), c.faults, min(c.load, 4000)
	c.focusOnRivals(r)
	return c.strict && 2*c.w > c.n && c.members > 1 && !c.force
}

func startWatch(w *World) workload {
	w.keys = watchedKeys[:]
	n := w.cfg.clients
	return &transactions{
		w: w, hashes: w.rand.percent(40), marks: make([][2][]byte, n), watching: make([]bool, n),
		seen: map[*operation]set{},
	}
}

func (t *transactions) draw(c *client) []*operation {
	if r := t.w.rand; !t.hashes && r.percent(25) {
		return []*operation{t.w.newOp([]types.Code{opGet, opGet, opGet, opSet}[r.below(4)], watchedKeys[r.below(2)])}
	}
	var g types.Group
	op := t.w.newOp(0, watchedKeys[0])
	op.any, op.watches = true, !t.watching[c.index]
	for i, key := range watchedKeys {
		if op.watches {
			g.Add(types.Watch, []byte(key), nil)
		} else {
			g.Unless([]byte(key), t.marks[c.index][i])
		}
	}
	if !op.watches {
		if key := []byte(watchedKeys[t.w.rand.below(2)]); t.hashes {
			g.Add(types.Named("hset"), key, [][]byte{{byte('a' + t.w.rand.below(3))}, []byte(op.value)})
		} else {
			g.Add(opSet, key, [][]byte{[]byte(op.value)})
		}
		op.token = op.value // the oracle expects that it may be withdrawn
		t.seen[op], t.watching[c.index] = t.seenBy(t.marks[c.index]), false
	}
	op.code, op.args = g.Code, g.Args
	return []*operation{op}
}

// seenBy returns the writes that a client has seen by WATCH: those that the vectors of its marks cover.
func (t *transactions) seenBy(marks [2][]byte) (seen set) {
	for i, mark := range marks {
		m, _ := types.DecodeMark(mark)
		for _, f := range t.w.oracle.facts {
			if f.key == watchedKeys[i] && m.Vector.Covers(f.dot) {
				t.w.oracle.closure(f, &seen)
			}
		}
	}
	return seen
}

func (t *transactions) ended(op *operation) {
	_, exec := t.seen[op]
	switch {
	case exec && op.status == wire.Uncertain:
		t.uncertain = append(t.uncertain, op)
	case exec && op.result.Form != types.Raw && len(op.facts) > 0 && !op.facts[0].withdrawn:
		t.w.fail("refused and written: transaction op %d wrote %s", op.id, t.w.oracle.name(op.facts[0].dot))
	}
	if op.client == nil || !op.any || op.status != wire.OK || op.result.Form != types.Raw { // null: a key changed
		return
	}
	if op.watches {
		rest := op.result
		t.marks[op.client.index] = [2][]byte{slices.Clone(rest.CutReply().Value), slices.Clone(rest.CutReply().Value)}
		t.watching[op.client.index] = true
		return
	}
	if len(op.facts) == 0 {
		t.w.fail("acknowledged, not written: transaction op %d wrote nothing", op.id)
		return
	}
	for _, other := range t.committed {
		if !t.seen[op].has(other.facts[0].n) && !t.seen[other].has(op.facts[0].n) {
			t.w.fail("write skew: op %d wrote %s and op %d wrote %s, and neither had seen the other",
				other.id, other.facts[0].key, op.id, op.facts[0].key)
		}
	}
	t.committed = append(t.committed, op)
	t.w.stats.commits++
}

func (t *transactions) settled() {
	for _, loser := range t.uncertain {
		if len(loser.facts) == 0 || !loser.facts[0].stored || loser.facts[0].accepted {
			continue
		}
		for _, winner := range t.committed {
			lost, won := loser.facts[0], winner.facts[0]
			if lost.key == won.key && !t.seen[loser].has(won.n) && !t.seen[winner].has(lost.n) {
				t.w.fail("loser stored: no other owner accepted op %d, a rival of op %d", loser.id, winner.id)
			}
		}
	}
}
