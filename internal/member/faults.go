package member

import (
	"shoal/internal/causal"
	"shoal/internal/wire"
)

// A page that cannot be loaded ends the code that reads it with a panic: see causal.Try. The state machines handle that
// where they can do better than to give up. This file is the boundary for all other places, so that no corrupt row can
// stop the node through work that would come up again after each start.
//
// A background state machine that is cut short has at worst lost some messages, which it must expect anyway, and the
// store reports a corrupt row as unreadable from then on. Raft cannot go on after a step that is half done, so a fault
// that package strong does not handle is left to the driver.

// eachPart calls f for all state machines but the coordinator, which has its own boundary.
func (m *Member) eachPart(f func(i int, part wire.Part)) {
	for next := 0; next < len(m.parts); {
		fault := causal.Try(func() {
			for ; next < len(m.parts); next++ {
				f(next, m.parts[next])
			}
		})
		if fault == nil {
			return
		}
		if m.parts[next] == wire.Part(m.Strong) || m.Abandoned == nil {
			panic(causal.PageFault{Err: fault})
		}
		m.Abandoned(fault)
		next++
	}
}
