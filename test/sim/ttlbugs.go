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

// The planted bugs of hash field TTLs.
func init() {
	persist, take := types.Named("hpersist").Command(), types.Named("hgetdel").Command()
	rightPersist, rightTake := persist.Run, take.Run
	persist.Run = func(c *types.Call) {
		rightPersist(c)
		if bug(FieldTTLRewritesValue) && len(c.Dots) > 0 {
			reply, args := c.Reply, c.Args
			c.Dots, c.Args = c.Dots[:0], [][]byte{args[2], args[2]}
			types.Named("hset").Command().Run(c)
			c.Reply, c.Args, c.Renews = reply, args, false
		}
	}
	take.Run = func(c *types.Call) {
		rightTake(c)
		c.Conditional = c.Conditional && !bug(FieldTakenWithoutVote)
	}
}
