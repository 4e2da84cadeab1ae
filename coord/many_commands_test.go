package coord

import (
	"testing"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// Many short commands are few bytes, but take long to evaluate.
func TestTheDeadlineGrowsWithTheNumberOfCommands(t *testing.T) {
	x := newCluster(t)
	x.machines[d].cfg.Travel = wire.Travel{Free: 1000, PerMs: 1, PerArg: 100}
	x.held[[2]int{d, a}], x.held[[2]int{d, b}], x.held[[2]int{d, c}] = true, true, true
	var chain types.Chain
	for range 30 {
		chain.Add(types.Named("incr"), nil)
	}
	many := op("incr")
	many.Code, many.Args = chain.Code, chain.Args
	id := x.begin(d, many)
	x.wait(3500)
	x.expectOpen(id)
	x.wait(1000)
	x.ends(id, wire.Uncertain)
}
