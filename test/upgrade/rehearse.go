package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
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
	if err := errors.Join(c.stop(true), c.start(next), awaitSettled(s.copies, c.clients()...)); err != nil {
		return fmt.Errorf("after kill -9 of the new version: %w", err)
	}
	return errors.Join(data.verify(c[len(c)-1].client), verifyWrites(c[0].client))
}

// rollingScenario is the cluster that is upgraded one node at a time.
var rollingScenario = scenario{name: "three-rolling", nodes: 3, copies: 3}

// upgradeRolling fills a cluster with a release. Under load and one node at a time, it upgrades the cluster with the
// feature level held back, rolls it back, and upgrades it for good.
func upgradeRolling(c cluster, data *dataset, old, next string) error {
	if err := c.bootstrap(old, rollingScenario, data); err != nil {
		return err
	}
	if err := writeAll(c[0].client, data.late); err != nil {
		return err
	}
	for pass, program := range []string{next, old, next} {
		for _, p := range c {
			if p.extra = nil; pass == 0 {
				p.extra = []string{"--feature-level", "2"}
			}
		}
		l := startLoad(c, pass)
		err := roll(c, l, program, program == old, pass, data)
		written, loadErr := l.stop()
		if err = errors.Join(err, loadErr); err != nil {
			return fmt.Errorf("on the way to %s: %w", program, err)
		}
		data.checks = append(data.checks, written...)
		if err := verifyUpgraded(rollingScenario, data, c.clients()); err != nil {
			return fmt.Errorf("with %s: %w", program, err)
		}
		fmt.Printf("    to %s: %d acknowledged writes, %d reconnects\n",
			filepath.Base(program), len(written), l.retries.Load())
	}
	return errors.Join(verifyWrites(c[0].client), verifyNoWayBack(c[0], old))
}

// verifyNoWayBack waits until the cluster has raised its feature level, and checks that a release then refuses the
// node's data directory.
func verifyNoWayBack(p *process, old string) error {
	if err := eventually("the feature level is raised", func() error {
		info, err := p.client.Info(context.Background(), "ring").Result()
		if err == nil && !strings.Contains(info, "\nfeature_level:4") {
			err = errors.New("INFO does not show level 4")
		}
		return err
	}); err != nil {
		return err
	}
	if err := p.stop(false); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	out, _ := exec.CommandContext(ctx, old, p.args...).CombinedOutput()
	if !bytes.Contains(out, []byte("has format 4")) {
		return fmt.Errorf("the release does not refuse a directory of format 4: %s", out)
	}
	return nil
}

// roll replaces the program of one node after the other. While versions are mixed, it adds a user and a function
// through every node, and adds the checks for them to the dataset.
func roll(c cluster, l *load, program string, isRelease bool, pass int, data *dataset) error {
	for i, p := range c {
		if err := l.awaitProgress(); err != nil {
			return err
		}
		if err := p.stop(false); err != nil {
			return err
		}
		if err := errors.Join(l.awaitProgress(), p.start(program)); err != nil {
			return err
		}
		if err := p.awaitReady(); err != nil {
			return err
		}
		if isRelease { // its /readyz does not wait for the node's replicas
			if err := awaitSettled(rollingScenario.copies, c.clients()...); err != nil {
				return err
			}
		}
		for _, through := range c {
			name := fmt.Sprintf("pass%d_step%d_%s", pass, i, through.name)
			library := fmt.Sprintf("#!lua name=%s\nredis.register_function('%[1]s', function() return 1 end)", name)
			additions := []command{words("ACL SETUSER %s on +ping", name), {"FUNCTION", "LOAD", library}}
			if err := writeAll(through.client, additions); err != nil {
				return err
			}
			data.expect("OK", "ACL DRYRUN %s PING", name)
			data.expect(1, "FCALL %s 0", name)
		}
	}
	return l.awaitProgress()
}
