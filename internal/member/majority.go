package member

import (
	"fmt"
	"slices"
	"strings"

	"shoal/ring"
)

// CheckMajority returns an error, with the remedy, unless enough members are live to agree on the next ring map.
func CheckMajority(m *ring.Map, live func(ring.NodeID) bool) error {
	var missing []string
	for _, x := range m.Members {
		if !live(x.ID) {
			missing = append(missing, x.Name)
		}
	}
	all := len(m.Members)
	if 2*len(missing) < all {
		return nil
	}
	slices.Sort(missing)
	return fmt.Errorf("only %d of %d members can be reached, and a change of the ring map needs a majority: start or "+
		`reconnect the others or, if they are lost for good, run "shoal ring force %s" at a member`,
		all-len(missing), all, strings.Join(missing, " "))
}
