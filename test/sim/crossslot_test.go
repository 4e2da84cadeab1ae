package sim

import (
	"slices"
	"testing"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/resp/plan"
)

// removesFirst is a planted bug: a move that removes its element before it adds it.
type removesFirst struct {
	plan.CrossSlot
	add []wire.Op
}

func (m *removesFirst) Next(results []wire.Result) ([]wire.Op, wire.Result) {
	if add := m.add; add != nil {
		m.add = nil
		return add, wire.Result{}
	}
	ops, reply := m.CrossSlot.Next(results)
	if len(ops) > 0 && ops[0].Code != types.MoveRead && ops[0].Code != types.MoveRemove {
		m.add = ops
		return m.CrossSlot.Next(make([]wire.Result, 1))
	}
	return ops, reply
}

// moveCrash is a crash during a move. The client is connected to node 0.
type moveCrash struct {
	set          bool
	node, step   int
	delay        int64 // ms after the step was sent; if negative, the crash follows its result
	removesFirst bool
}

// run returns the move's reply, which is Uncertain if its node crashed, and the copies of the element in each key.
func (x moveCrash) run(t *testing.T) (reply wire.Result, inSource, inDestination int) {
	h := newHistory(t, func(c *Config) { c.q = 4 })
	h.verbose, h.keys = nil, []string{"waiting", "active"}
	add, m := "rpush", &elementMove{steps: newMove("rpoplpush", "waiting", "active")}
	if x.set {
		add, m.steps = "sadd", newMove("smove", "waiting", "active", "v1")
	}
	if x.removesFirst {
		m.steps = &removesFirst{CrossSlot: m.steps}
	}
	h.finish(0, h.newCommand(add, "waiting", "v1"))
	for step := 0; h.nodes[0].up; step++ {
		var op *operation
		if op, reply = m.next(h.World); op == nil {
			break
		}
		reply.Status = wire.Uncertain
		h.start(0, op)
		if step == x.step && x.delay >= 0 {
			h.advance(h.now + x.delay)
			h.crash(x.node, false)
			h.heap.drop(evBoot)
		}
		for limit := h.now + 3000; !op.done && h.nodes[0].up && h.now < limit; {
			h.advance(h.now + 1)
		}
		if step == x.step && x.delay < 0 {
			h.crash(x.node, false)
			h.heap.drop(evBoot)
		}
	}
	h.bootAgain(h.nodes[x.node])
	h.advance(h.now + 1500)
	inSource, inDestination = len(h.elementsOf("waiting", x.set)), len(h.elementsOf("active", x.set))
	h.holds()
	return reply, inSource, inDestination
}

func moveCrashes() (all []moveCrash) {
	for _, set := range []bool{false, true} {
		for node := range 3 {
			for step := range 3 {
				for delay := int64(-1); delay < 4; delay++ {
					all = append(all, moveCrash{set: set, node: node, step: step, delay: delay})
				}
			}
		}
	}
	return all
}

func TestACrashDuringAMoveLosesNoElement(t *testing.T) {
	outcomes := map[string]int{}
	for _, x := range moveCrashes() {
		switch reply, source, destination := x.run(t); {
		case source+destination == 0 || source > 1 || destination > 1,
			reply.Status == wire.OK && (source != 0 || destination != 1),
			reply.Refused() && (source != 1 || destination != 0):
			t.Errorf("%+v: reply %+v, %d in the source and %d in the destination", x, reply, source, destination)
		case reply.Status == wire.OK:
			outcomes["moved"]++
		case source+destination == 2:
			outcomes["duplicated"]++
		case source == 1:
			outcomes["not moved"]++
		}
	}
	if len(outcomes) != 3 {
		t.Errorf("the crashes do not reach every outcome: %v", outcomes)
	}
}

func TestACrashLosesAnElementThatIsRemovedFirst(t *testing.T) {
	loses := func(x moveCrash) bool {
		x.removesFirst = true
		_, source, destination := x.run(t)
		return source+destination == 0
	}
	if !slices.ContainsFunc(moveCrashes(), loses) {
		t.Error("the planted bug was not found")
	}
}
