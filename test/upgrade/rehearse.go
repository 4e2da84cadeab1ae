package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"time"

	"shoal/ring"
)

// upgradeStopped fills a cluster with a release, stops all nodes, and starts the new program on their directories.
func upgradeStopped(c cluster, s scenario, data *dataset, old, next string) error {
	if err := c.fillAndStop(old, s, data); err != nil {
		return err
	}
	if err := c.start(next); err != nil {
		return err
	}
	if err := verifyUpgraded(s, data, c.clients()); err != nil {
		return err
	}
	if err := errors.Join(c.stop(true), c.start(next), awaitSettled(s, c.clients()...)); err != nil {
		return fmt.Errorf("after kill -9 of the new version: %w", err)
	}
	return errors.Join(data.verify(c[len(c)-1].client), data.verifyWrites(c[0].client))
}

// rollingUpgrade is a cluster that is upgraded one node at a time, under load.
type rollingUpgrade struct {
	nodes    cluster
	release  release
	scenario scenario
	data     *dataset
}

// pass replaces the program of all nodes.
type pass struct {
	number  int
	program string
	flags   []string
	level   ring.Level // of the cluster afterwards
	// earlyReady: the program's /readyz does not wait for the node's replicas. That of 0.3.0 leaves out the strong
	// ones.
	earlyReady bool
}

// run fills the cluster with the release, upgrades it with the feature level held back, rolls it back, and upgrades it
// for good.
func (u rollingUpgrade) run(old, next string) error {
	first, held := u.nodes[0].client, u.release.level
	if err := u.nodes.bootstrap(old, u.scenario, u.data); err != nil {
		return err
	}
	if err := writeAll(first, u.data.late); err != nil {
		return err
	}
	aged := agedKeys{nodes: u.nodes, scenario: u.scenario}
	if !u.scenario.standalone {
		if err := aged.restartOften(old); err != nil {
			return err
		}
	}
	if err := u.verifyMixedSizes(next); err != nil {
		return err
	}
	for _, p := range []pass{
		{number: 0, program: next, level: held, flags: []string{"--feature-level", fmt.Sprint(held)}},
		{number: 1, program: old, level: held, earlyReady: true},
		{number: 2, program: next, level: ring.LatestLevel},
	} {
		if err := u.passUnderLoad(p); err != nil {
			return fmt.Errorf("pass %d, to %s: %w", p.number+1, p.program, err)
		}
	}
	if !u.scenario.standalone {
		if err := aged.verifySealed(); err != nil {
			return err
		}
	}
	if err := u.data.verifyWrites(first); err != nil {
		return err
	}
	return verifyNoWayBack(u.nodes, old)
}

func (u rollingUpgrade) passUnderLoad(p pass) error {
	var contended []int
	if u.release.level >= ring.Level3 { // with an earlier release, a restart can give a key two coordinators
		contended = u.scenario.databases()
	}
	l, err := startLoad(u.nodes, p.number, contended)
	if err != nil {
		return err
	}
	err = u.roll(p, l)
	written, loadErr := l.stop()
	if err = errors.Join(err, loadErr); err != nil {
		return err
	}
	u.data.checks = append(u.data.checks, written...)
	if err := verifyUpgraded(u.scenario, u.data, u.nodes.clients()); err != nil {
		return err
	}
	fmt.Printf("    to %s: %d acknowledged writes, %d reconnects\n",
		filepath.Base(p.program), len(written), l.retries.Load())
	for _, x := range l.contests {
		if err := x.verify(); err != nil {
			return fmt.Errorf("%s: %w", x.name, err)
		}
		fmt.Printf("      %s: %s\n", x.name, x.summary())
	}
	return nil
}

// roll replaces the program of one node after the other, and lets the load run before and after every step.
func (u rollingUpgrade) roll(p pass, l *load) error {
	for step, node := range u.nodes {
		if err := l.awaitProgress(); err != nil {
			return err
		}
		if err := node.stop(false); err != nil {
			return err
		}
		if err := errors.Join(l.awaitProgress(), node.start(p.program, p.flags...)); err != nil {
			return err
		}
		if err := node.awaitReady(); err != nil {
			return err
		}
		if p.earlyReady {
			if err := u.awaitRolledBack(node, p); err != nil {
				return err
			}
		}
		if err := u.extendCatalog(fmt.Sprintf("pass%d_step%d", p.number, step)); err != nil {
			return err
		}
	}
	if p.level >= ring.Level3 { // below that, the program may lack the field
		if err := awaitInfo("feature_level", len(u.nodes)*int(p.level), u.nodes.clients()...); err != nil {
			return err
		}
	}
	return l.awaitProgress()
}

// awaitRolledBack waits until a node has caught up on a release, with the manual's remedy for a fault of 0.3.0: its
// Raft leader can queue hundreds of appends that a restarted follower ignores, and spends a second on each. The leader
// drops that queue when the connection ends.
func (u rollingUpgrade) awaitRolledBack(node *process, p pass) error {
	err := awaitSettled(u.scenario, u.nodes.clients()...)
	if !errors.Is(err, errVotersLag) || u.release.level != ring.Level3 {
		return err
	}
	fmt.Printf("    restarting %s once more: %v\n", node.Name, err)
	if err := node.stop(false); err != nil {
		return err
	}
	if err := node.start(p.program, p.flags...); err != nil {
		return err
	}
	return awaitSettled(u.scenario, u.nodes.clients()...)
}

// extendCatalog adds a user and a function through every node, and adds the checks for them to the dataset.
func (u rollingUpgrade) extendCatalog(prefix string) error {
	for _, through := range u.nodes {
		name := prefix + "_" + through.Name
		library := fmt.Sprintf("#!lua name=%s\nredis.register_function('%[1]s', function() return 1 end)", name)
		additions := []command{words("ACL SETUSER %s on +ping", name), {"FUNCTION", "LOAD", library}}
		if err := writeAll(through.client, additions); err != nil {
			return err
		}
		u.data.expect("OK", "ACL DRYRUN %s PING", name)
		u.data.expect(1, "FCALL %s 0", name)
	}
	return nil
}

// verifyNoWayBack checks that a release can neither open a data directory of an upgraded cluster, nor join it.
func verifyNoWayBack(c cluster, old string) error {
	p := c[0]
	if err := p.stop(false); err != nil {
		return err
	}
	join := []string{
		"serve", "--name", "newcomer", "--listen", p.Addr, "--dir", p.Data + "-newcomer", "--join", c[1].Peer,
	}
	return errors.Join(
		wantRefusal(old, p.args, fmt.Sprint("has format ", ring.LatestLevel)),
		wantRefusal(old, join, fmt.Sprint("the cluster stores data at feature level ", ring.LatestLevel)))
}

// wantRefusal runs a program, which must exit with a message.
func wantRefusal(program string, args []string, message string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	out, err := exec.CommandContext(ctx, program, args...).CombinedOutput()
	if err == nil || ctx.Err() != nil || !bytes.Contains(out, []byte(message)) {
		return fmt.Errorf("the release does not exit with %q: %s", message, out)
	}
	return nil
}
