package strongsim

import (
	"strings"
	"testing"

	"shoal/internal/invariant"
	"shoal/internal/types"
)

// No recover between a command and the simulator may swallow a violation.
func TestAViolationInsideACommandFailsTheSeed(t *testing.T) {
	if !invariant.Enabled {
		t.Skip("the assertions are off")
	}
	get := types.Named("get").Command()
	original := get.Run
	defer func() { get.Run = original }()
	violated := false
	get.Run = func(c *types.Call) {
		if invariant.Enabled {
			violated = true
			invariant.Check(false, "GET never runs")
		}
		original(c)
	}
	for seed := uint64(0); seed < 20 && !violated; seed++ {
		err := run(seed, nil).err
		if violated && (err == nil || !strings.Contains(err.Error(), "invariant violated: GET never runs")) {
			t.Errorf("seed %d: got %v, want the violation", seed, err)
		}
	}
	if !violated {
		t.Error("no assertion ran")
	}
}
