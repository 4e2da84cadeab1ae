package main

import (
	"context"
	"errors"
	"fmt"
)

// verifyMixedSizes upgrades one node of an idle cluster. Every node must still count the same keys in database 0,
// although the releases' replies to each other differ in whether they include the other databases.
func (u rollingUpgrade) verifyMixedSizes(next string) error {
	ctx, upgraded := context.Background(), u.nodes[0]
	if err := awaitSettled(u.scenario, u.nodes.clients()...); err != nil {
		return err
	}
	want, err := upgraded.client.DBSize(ctx).Result()
	if err = errors.Join(err, upgraded.stop(false)); err != nil {
		return err
	}
	if err := upgraded.start(next, "--feature-level", fmt.Sprint(u.release.level)); err != nil {
		return err
	}
	if err := upgraded.awaitReady(); err != nil {
		return err
	}
	for _, node := range u.nodes {
		if got, err := node.client.DBSize(ctx).Result(); err != nil || got != want {
			return fmt.Errorf("in a mixed cluster, DBSIZE at %s is %d (%v), want %d", node.Name, got, err, want)
		}
	}
	return nil
}
