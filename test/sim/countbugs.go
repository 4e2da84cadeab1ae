//go:build planted

package sim

import (
	"strconv"

	"shoal/internal/types"
)

// The planted bugs of counters are injected into the commands.
func init() {
	plant := func(code types.Code, b Bug, wrong func(c *types.Call, right func(*types.Call))) {
		cmd := code.Command()
		right := cmd.Run
		cmd.Run = func(c *types.Call) {
			if bug(b) {
				wrong(c, right)
			} else {
				right(c)
			}
		}
	}
	plant(opIncrement, IncrementAsSet, func(c *types.Call, _ func(*types.Call)) {
		by, _ := types.ParseInt(c.Args[0])
		code := c.Code
		c.Code = opGet
		c.Run()
		have, _ := types.ParseInt(c.Reply.Value)
		c.Code, c.Args = opSet, [][]byte{strconv.AppendInt(nil, have+by, 10)}
		c.Run()
		c.Code, c.Replaces, c.ReadsState, c.Reply = code, false, false, types.Reply{Form: types.Int, Int: have + by}
	})
	plant(opDel, CountForgottenByDel, func(c *types.Call, right func(*types.Call)) {
		right(c)
		for i := range c.After.Versions {
			c.After.Versions[i].Payload = nil
		}
	})
	plant(opSet, CountForgottenBySet, func(c *types.Call, right func(*types.Call)) {
		if len(c.Args) == 1 { // a SET with options reads the key
			c.Row.Versions = nil
		}
		right(c)
	})
}
