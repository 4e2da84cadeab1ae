package main

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"
)

// corruptFile flips bits in the tables of a stopped node. After a repair, the cluster must do without any other node.
func corruptFile(t *trial, victim *node, r *rand.Rand) (*change, error) {
	if err := (checkpoint{}).run(t); err != nil {
		return nil, err
	}
	if err := t.kill(victim); err != nil {
		return nil, err
	}
	t.spoiled = true
	tables, _ := filepath.Glob(filepath.Join(victim.disk, "data", "*", "*.sst")) // the pattern is valid
	for _, table := range tables {
		if err := t.flipBit(table, r); err != nil {
			return nil, err
		}
	}
	others := inSite(t.cluster.running(), victim.far)
	before, err := fullSyncs(others)
	if err != nil {
		return nil, err
	}
	c := &change{errors: append([]string{brokenConnection, corruptCopy}, inFlight...)}
	// If a corrupt block held log entries that the other owners lack, they do a full sync, and serve nothing meanwhile.
	c.mayLackQuorum = func() bool {
		now, err := fullSyncs(others)
		return err == nil && now > before
	}
	c.verify = func() error {
		t.logf(nil, "%s verifies its rows", victim.Name)
		err := t.eventually("the corruption is repaired", func() error {
			if _, err := victim.ask(0, "cluster", "repair"); err != nil {
				return err
			}
			if err := poll(t.ctx, t.patience/4, t.cluster.converged); err != nil {
				return err
			}
			t.pause(holesLoggedWithin)
			if err := poll(t.ctx, t.patience/4, victim.hasNoHoles); err != nil {
				return err
			}
			return poll(t.ctx, t.patience/4, t.cluster.allInSync)
		})
		if err != nil {
			return err
		}
		other := one(r, others...)
		if err := t.kill(other); err != nil {
			return err
		}
		if err := t.compareContents(t.cluster.running()...); err != nil {
			return err
		}
		if err := other.launch(); err != nil {
			return err
		}
		return t.eventually("the ring settles", t.cluster.settled)
	}
	return c, victim.launch()
}

// fullSyncs counts the full syncs that some nodes have begun.
func fullSyncs(nodes []*node) (int, error) {
	running, err := sumOver(nodes, "repair_filling") // first, so that one that ends meanwhile is not missed
	if err != nil {
		return 0, err
	}
	finished, err := sumOver(nodes, "repair_filled")
	return running + finished, err
}

const holesLoggedWithin = 1500 * time.Millisecond

// hasNoHoles fails while the node's log says that it is restoring the keys of a corrupt block. Its digests agree before
// that ends, but it takes no key of the block for absent until it has heard from every other owner.
func (n *node) hasNoHoles() error {
	log, err := os.ReadFile(n.Log)
	if err != nil {
		return err
	}
	last := func(text string) int { return bytes.LastIndex(log, []byte(text)) }
	if last("has made keys unreadable") > max(last("no keys are unreadable"), last("opening the data directory")) {
		return fmt.Errorf("%s is still restoring the keys of a corrupt block", n.Name)
	}
	return nil
}

// flipBit flips one bit of a table that holds keys of this seed: next to one of them, or anywhere.
func (t *trial) flipBit(table string, r *rand.Rand) error {
	data, err := os.ReadFile(table)
	if err != nil {
		return err
	}
	tag := []byte("{" + tagStem(t.seed))
	if !bytes.Contains(data, tag) {
		return nil
	}
	at := r.IntN(len(data) * 9 / 10)
	if next := bytes.Index(data[at:], tag); next >= 0 && r.IntN(2) == 0 {
		at += next
	}
	data[at] ^= 1 << r.IntN(8)
	t.logf(nil, "a bit of %s is flipped, in byte %d of %d", filepath.Base(table), at, len(data))
	t.counts["flipped bits"]++
	return os.WriteFile(table, data, 0o644)
}
