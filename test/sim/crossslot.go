package sim

import (
	"slices"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/resp/plan"
)

// crossSlot is the workload of LMOVE and SMOVE between two slots. Clients add elements, and move them in both
// directions with the steps of plan.CrossSlot. They take no locks, so their steps interleave as they would after every
// lock was lost, and they sometimes abandon a move. It checks that no acknowledged element is lost.
type crossSlot struct {
	w     *World
	sets  bool
	added []*operation // each has its element as its only argument
	moves map[*client]*elementMove
}

// elementMove is a move that is under way.
type elementMove struct {
	steps plan.CrossSlot
	last  *operation
}

// maxMovedElements keeps the collections small, so that moves compete for the same elements.
const maxMovedElements = 6

func shapeCrossSlot(c *Config, r *random) bool {
	c.clients, c.load = r.between(2, 6), min(c.load, 3000)
	return !c.force
}

func startCrossSlot(w *World) workload {
	w.keys = []string{"waiting", "active"}
	return &crossSlot{w: w, sets: w.rand.percent(50), moves: map[*client]*elementMove{}}
}

// newMove returns the steps of a command such as "smove a b member".
func newMove(words ...string) plan.CrossSlot {
	call := make([][]byte, len(words))
	for i, word := range words {
		call[i] = []byte(word)
	}
	steps, errText := plan.NewCrossSlot(types.Named(words[0]).Command(), call)
	if steps == nil {
		panic("sim: " + words[0] + " is not a move: " + errText)
	}
	return steps
}

// next returns the operation of the move's next step, or nil and the reply.
func (m *elementMove) next(w *World) (*operation, wire.Result) {
	var results []wire.Result
	if m.last != nil {
		results = []wire.Result{m.last.result}
	}
	ops, reply := m.steps.Next(results)
	if len(ops) == 0 {
		return nil, reply
	}
	m.last = w.newOp(ops[0].Code, string(ops[0].Key))
	m.last.any, m.last.args = true, ops[0].Args
	return m.last, reply
}

func (x *crossSlot) draw(c *client) []*operation {
	w, r := x.w, x.w.rand
	if m := x.moves[c]; m != nil && m.last.done && !r.percent(5) {
		if op, _ := m.next(w); op != nil {
			return []*operation{op}
		}
	}
	delete(x.moves, c)
	from := r.below(2)
	source, destination := w.keys[from], w.keys[1-from]
	if len(x.added) == 0 || len(x.added) < maxMovedElements && r.percent(10) {
		add := "rpush"
		if x.sets {
			add = "sadd"
		}
		x.added = append(x.added, w.newCommand(add, source, w.nextValue()))
		return x.added[len(x.added)-1:]
	}
	m, sides := &elementMove{}, []string{"left", "right"}
	x.moves[c] = m
	if x.sets {
		m.steps = newMove("smove", source, destination, string(x.added[r.below(len(x.added))].args[0]))
	} else {
		m.steps = newMove("lmove", source, destination, sides[r.below(2)], sides[r.below(2)])
	}
	op, _ := m.next(w)
	return []*operation{op}
}

func (x *crossSlot) ended(op *operation) {
	if op.status != op.result.Status { // the node that ran the move has crashed, so there is no result
		delete(x.moves, op.client)
	}
	if op.code == types.MoveRemove && op.status == wire.OK {
		x.w.stats.moved++
	}
}

// elementsOf lists the elements of a list or set in the healed cluster.
func (w *World) elementsOf(key string, set bool) []string {
	if set {
		return valuesIn(&w.askAny(w.newCommand("smembers", key)).result)
	}
	return valuesIn(&w.askAny(w.newCommand("lrange", key, "0", "-1")).result)
}

func (x *crossSlot) settled() {
	w := x.w
	found := slices.Concat(w.elementsOf(w.keys[0], x.sets), w.elementsOf(w.keys[1], x.sets))
	for _, add := range x.added {
		if add.done && add.status == wire.OK && !slices.Contains(found, string(add.args[0])) {
			w.fail("lost element: %s, which op %d added, is in neither key", add.args[0], add.id)
		}
	}
}
