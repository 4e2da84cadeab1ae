//go:build planted

package sim

import (
	"shoal/internal/types"
	"shoal/ring"
)

// The planted bugs of TTL registers make one command write what it writes at feature level 2.
func init() {
	atLevel2 := func(code types.Code, b Bug) {
		cmd := code.Command()
		right := cmd.Run
		cmd.Run = func(c *types.Call) {
			if bug(b) {
				defer func(level ring.Level) { c.Rules.Level = level }(c.Rules.Level)
				c.Rules.Level = ring.Level2
			}
			right(c)
		}
	}
	atLevel2(opExpire, TTLMissesNewerElements)
	atLevel2(opIncrement, CountMissesTTL)
}
