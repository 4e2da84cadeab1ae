//go:build planted

package sim

import "shoal/internal/types"

// Some planted bugs of streams are injected into XADD.
func init() {
	cmd := types.Named("xadd").Command()
	right := cmd.Run
	cmd.Run = func(c *types.Call) {
		if bug(StreamLaneShared) || bug(SitesShareLane) {
			c.Lane = 0
		}
		right(c)
		if bug(XAddSkipsQuorumRead) && len(c.Dots) > 0 {
			c.ReadsState = false
		}
	}
}
