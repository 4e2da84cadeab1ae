//go:build planted

package sim

import (
	"bytes"

	"shoal/internal/types"
)

// Planted is the planted bug that is switched on. Worlds that run at the same time share it.
var Planted Bug

func plantedBug() Bug { return Planted }

func bug(b Bug) bool { return b == Planted }

// With HintsVote planted, conditional writes do not declare themselves as such.
func init() {
	for _, cmd := range types.Commands {
		if run := cmd.Run; run != nil && cmd.Code.Write() {
			cmd.Run = func(c *types.Call) {
				run(c)
				c.Conditional = c.Conditional && !bug(HintsVote)
			}
		}
	}
}

func init() {
	cmd := opSet.Command().For(bytes.Fields([]byte("set key new ifeq old")))
	run := cmd.Run
	cmd.Run = func(c *types.Call) {
		run(c)
		c.Swaps = c.Swaps && !bug(SwapNotVotedOn)
	}
}
