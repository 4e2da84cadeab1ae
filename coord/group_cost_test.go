package coord

import (
	"testing"

	"shoal/internal/script"
	"shoal/internal/wire"
	"shoal/ring"
)

// Under a lease, a forwarded script ends in the tick that received it. It then leaves its frame free for reuse, and
// allocates only for the interpreter and its commands.
func TestAScriptUnderALeaseKeepsNothing(t *testing.T) {
	x := newLeasing(t)
	m, p := x.machines[a], compiled(t, limiter)
	m.Levels.Set(x.ids[b], ring.Level3)
	m.Eval.runner.Rules.Scripts = &script.Evaluator{
		Compile: func([]byte) (*script.Program, error) { return p, nil },
		Limits:  script.Limits{Steps: 1000, Bytes: 1 << 20},
	}
	call := jobOp("eval", limiter)
	call.Slot = ring.SlotOf(call.Key)
	request := []wire.Message{{Kind: wire.MsgOp, ID: 1, Flags: wire.FlagShared, Op: &call, Deadline: x.now + 1000}}
	allocations := testing.AllocsPerRun(100, func() {
		m.Step(x.now, x.ids[b], request)
		if m.Retains() || m.Pending() > 0 {
			t.Fatalf("retains the frame: %t, waiting operations: %d", m.Retains(), m.Pending())
		}
		m.Reset()
	})
	if allocations > 10 {
		t.Errorf("%v allocations per call", allocations)
	}
}

func compiled(t *testing.T, text string) *script.Program {
	p, err := script.Compile([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return p
}
