package sim

import (
	"strings"
	"testing"

	"shoal/internal/invariant"
	"shoal/internal/types"
)

// No recover between a command and the simulator may swallow a violation. The scripts workload calls SET only from Lua.
func TestAViolationInsideACommandFailsTheSeed(t *testing.T) {
	set := opSet.Command()
	run := set.Run
	defer func() { set.Run = run }()
	set.Run = func(c *types.Call) {
		if invariant.Enabled {
			invariant.Check(false, "SET never runs")
		}
		run(c)
	}
	for _, seed := range []uint64{1, seedBase("scripts"), seedBase("longscripts")} {
		f, _, _ := Run(seed, nil)
		if f == nil || !strings.HasPrefix(f.Check, "invariant violated: SET never runs") {
			t.Errorf("seed %d: got %v, want the violation", seed, f)
		}
	}
}
