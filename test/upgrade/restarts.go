package main

import (
	"context"
	"errors"
	"fmt"
)

// oldRestarts is more than the restarts that are sealed at a time.
const oldRestarts = 12

// agedKeys are keys that a release has written between many restarts. The new version seals those restarts, and its
// writes then fold what the release has stored for each.
type agedKeys struct {
	nodes    cluster
	scenario scenario
	written  int
}

func (a *agedKeys) write() error {
	a.written++
	return writeAll(a.nodes[0].client, []command{
		words("SET {aged}string %d", a.written),
		words("INCR {aged}count"),
		words("HSET {aged}hash field%d 1", a.written),
		words("RPUSH {aged}list %d", a.written),
		words("XADD {aged}stream * n %d", a.written),
	})
}

// restartOften restarts all nodes with a release, and writes before each restart.
func (a *agedKeys) restartOften(old string) error {
	for range oldRestarts {
		if err := a.write(); err != nil {
			return err
		}
		if err := a.nodes.stop(false); err != nil {
			return err
		}
		if err := a.nodes.start(old); err != nil {
			return err
		}
		if err := awaitSettled(a.scenario, a.nodes.clients()...); err != nil {
			return err
		}
	}
	if listed, err := a.listsRestarts(); err != nil || !listed {
		return fmt.Errorf("the release's causal context does not list its restarts (error: %v)", err)
	}
	return nil
}

// listsRestarts reports whether the string's causal context is long enough to have an actor for each old restart.
func (a *agedKeys) listsRestarts() (bool, error) {
	const actorBytes = 8
	reply, err := a.nodes[0].client.Do(context.Background(), "VGET", "{aged}string").Slice()
	if err != nil {
		return false, err
	}
	return len(fmt.Sprint(reply[0])) >= oldRestarts*actorBytes, nil
}

// verifySealed writes until the string's causal context has shrunk, and then reads the keys on every node.
func (a *agedKeys) verifySealed() error {
	err := eventually("the release's restarts are sealed", func() error {
		if err := a.write(); err != nil {
			return err
		}
		listed, err := a.listsRestarts()
		if listed {
			return errors.New("the causal context still lists them")
		}
		return err
	})
	if err != nil {
		return err
	}
	if err := a.write(); err != nil {
		return err
	}
	want := fmt.Sprint(a.written)
	for _, c := range a.nodes.clients() {
		if err := checkAll(c, []check{
			{words("GET {aged}string"), want}, {words("GET {aged}count"), want}, {words("HLEN {aged}hash"), want},
			{words("LLEN {aged}list"), want}, {words("XLEN {aged}stream"), want},
		}); err != nil {
			return err
		}
	}
	return nil
}
