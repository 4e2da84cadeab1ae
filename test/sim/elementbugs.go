//go:build planted

package sim

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/types"
)

// The planted bugs of collections are injected into the commands.
func init() {
	after := func(code types.Code, b Bug, wrong func(c *types.Call)) {
		cmd := code.Command()
		right := cmd.Run
		cmd.Run = func(c *types.Call) {
			right(c)
			if bug(b) && (len(c.Dots) > 0 || !code.Write()) {
				wrong(c)
			}
		}
	}
	for _, as := range collections {
		after(as.add, CreatedBlank, func(c *types.Call) {
			if c.Row.Visible(c.Now) == nil {
				c.After.Versions = slices.DeleteFunc(slices.Clone(c.After.Versions), func(v causal.Version) bool {
					return !slices.Contains(c.Dots, v.Dot) && !v.IsTTL()
				})
				c.After.Vector = ownVector(c.After)
			}
		})
		after(as.remove, ActorsDropped, func(c *types.Call) {
			c.After = c.After.Flat()
			c.After.Vector = slices.DeleteFunc(slices.Clone(c.After.Vector), func(d causal.Dot) bool {
				return !slices.ContainsFunc(c.After.Versions, func(v causal.Version) bool {
					return v.Dot.Actor == d.Actor
				})
			})
		})
		after(as.add, ElementsWithoutVector, func(c *types.Call) {
			c.After = c.After.Flat()
			c.After.Vector = ownVector(c.After)
		})
		after(as.count, TombstonesCounted, func(c *types.Call) {
			for _, v := range c.Row.Versions {
				if v.Kind == causal.KindTombstone {
					c.Reply.Int++
				}
			}
		})
		after(as.remove, RemovedUnseen, func(c *types.Call) {
			for e := range c.Clock.Entries() {
				c.After.Vector = c.After.Vector.Join(causal.Vector{{Actor: e.Actor, Seq: c.Clock.Max(e.Actor)}})
			}
		})
	}
	after(types.Named("rpush"), PushedInFront, func(c *types.Call) {
		c.Dots = c.Dots[:0]
		types.Named("lpush").Command().Run(c)
	})
	after(opExpire, ExpiryMakesNewer, func(c *types.Call) {
		for i := range c.After.Versions {
			if v := &c.After.Versions[i]; v.Kind.Element() {
				v.HLC = c.Stamp + uint64(i) + 1
			}
		}
		c.Stamp += uint64(len(c.After.Versions)) + 1
	})
}
