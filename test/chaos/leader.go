package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"shoal/internal/sleep"
)

// settledLeader returns the index of the node that leads database 0 with all replicas in sync, or -1.
func settledLeader(ctx context.Context, nodes []*node) int {
	return slices.IndexFunc(nodes, func(n *node) bool {
		line := n.client.InfoMap(ctx, "strong").Item("Strong", "strong_db0")
		for _, want := range []string{"serving=1", "settled=1", fmt.Sprint("voters_in_sync=", ownersOf)} {
			if !slices.Contains(strings.Split(line, ","), want) {
				return false
			}
		}
		return true
	})
}

var errNoLeader = errors.New("database 0 has no leader with all replicas in sync")

func awaitSettledLeader(ctx context.Context, nodes []*node) (int, error) {
	for end := time.Now().Add(time.Minute); time.Now().Before(end) && ctx.Err() == nil; sleep.For(ctx, lookEvery) {
		if leader := settledLeader(ctx, nodes); leader >= 0 {
			return leader, nil
		}
	}
	return 0, errNoLeader
}
