//go:build unix

package apps

import (
	"context"
	"fmt"
	"slices"

	"shoal/ring"
)

// TargetDatabase is the database that BullMQ uses, unless Config.Plain is set.
const TargetDatabase = 1

// Owners returns the indexes of the nodes that own TargetDatabase, with the preferred coordinator first.
func Owners(ctx context.Context, nodes []Node) ([]int, error) {
	p, err := readPlacement(ctx, nodes)
	if err != nil {
		return nil, err
	}
	return p.target(), nil
}

// placement is the owners of each slot, as indexes of nodes in order of preference.
type placement [][]int

func readPlacement(ctx context.Context, nodes []Node) (placement, error) {
	c := connect(nodes[0], 0)
	defer c.Close()
	//lint:ignore SA1019 SHARDS lists each range with one node only
	ranges, err := c.ClusterSlots(ctx).Result()
	if err != nil {
		return nil, fmt.Errorf("CLUSTER SLOTS: %w", err)
	}
	p := make(placement, ring.Slots)
	for _, r := range ranges {
		var owners []int
		for _, owner := range r.Nodes {
			owners = append(owners, slices.IndexFunc(nodes, func(n Node) bool { return n.Addr == owner.Addr }))
		}
		for slot := r.Start; slot <= r.End; slot++ {
			p[slot] = owners
		}
	}
	if slices.ContainsFunc(p, func(owners []int) bool { return len(owners) != 3 || slices.Contains(owners, -1) }) {
		return nil, fmt.Errorf("CLUSTER SLOTS does not list three known owners for every slot: %v", ranges)
	}
	return p, nil
}

// target returns the owners of BullMQ's database. The other applications choose keys with the same owners, so that one
// fault hits them all.
func (p placement) target() []int { return p[ring.SlotOfDatabase(TargetDatabase)] }

// tag returns a hash tag whose slot has the wanted owners.
func (p placement) tag(name string, wanted func(owners []int) bool) (string, error) {
	for i := range ring.Slots {
		if tag := fmt.Sprintf("{%s%d}", name, i); wanted(p[ring.SlotOf([]byte(tag))]) {
			return tag, nil
		}
	}
	return "", fmt.Errorf("no slot has the owners that %s needs", name)
}
