package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"shoal/internal/webconsole"
	"shoal/ring"
)

// playground lets the console inject faults into a devCluster. Its actions hold the cluster's lock.
type playground struct {
	cluster *devCluster
	usual   atomic.Pointer[quorums] // what Split has lowered; nil if it has not
}

type quorums struct{ r, w ring.Quorum }

// lowestQuorums let a single node answer reads and writes.
var lowestQuorums = quorums{1, 1}

func (p *playground) index(name string) (int, error) {
	i := slices.IndexFunc(p.cluster.nodes, func(d *devNode) bool { return d.options.Name == name })
	if i < 0 {
		return 0, fmt.Errorf("no node is named %q: the names are n1 to n%d", name, len(p.cluster.nodes))
	}
	return i, nil
}

// Find serves the console from the first node that is running, so that it survives the stop of any.
func (p *playground) Find(name string) (webconsole.Node, error) {
	for _, d := range p.cluster.nodes {
		if n := d.running.Load(); n != nil && (name == "" || name == d.options.Name) {
			return webconsole.Node{Name: d.options.Name, Entrance: n.Entrance()}, nil
		}
	}
	if name == "" {
		return webconsole.Node{}, errNotRunning
	}
	if _, err := p.index(name); err != nil {
		return webconsole.Node{}, err
	}
	return webconsole.Node{}, fmt.Errorf("%s is stopped: start it first", name)
}

func (p *playground) State() webconsole.PlaygroundState {
	c := p.cluster
	st := webconsole.PlaygroundState{Cuts: [][2]string{}, Sides: [][]string{}, QuorumLowered: p.usual.Load() != nil}
	running := c.runningNodes()
	for i, d := range c.nodes {
		st.Nodes = append(st.Nodes,
			webconsole.PlaygroundNode{Name: d.options.Name, Address: d.address, Running: slices.Contains(running, i)})
	}
	for _, cut := range c.network.cutLinks() {
		st.Cuts = append(st.Cuts, [2]string{devName(cut[0]), devName(cut[1])})
	}
	for _, side := range c.network.sides(running) {
		st.Sides = append(st.Sides, devNames(side))
	}
	return st
}

func (p *playground) SetLink(a, b string, cut bool) error {
	i, err := p.index(a)
	if err != nil {
		return err
	}
	j, err := p.index(b)
	if err != nil {
		return err
	}
	if i == j {
		return errors.New("a link needs two different nodes")
	}
	c := p.cluster
	c.mu.Lock()
	defer c.mu.Unlock()
	c.network.edit(func(cuts map[pair]bool) {
		if cut {
			cuts[pairOf(i, j)] = true
		} else {
			delete(cuts, pairOf(i, j))
		}
	})
	if len(c.network.cutLinks()) == 0 {
		return p.restoreQuorums()
	}
	return nil
}

// Split separates the first half of the running nodes from all others, or else the last site if there are sites. It
// waits until the nodes have noticed.
func (p *playground) Split(ctx context.Context) error {
	c := p.cluster
	c.mu.Lock()
	defer c.mu.Unlock()
	running := c.runningNodes()
	if len(running) < 2 {
		return errors.New("a network partition needs two running nodes")
	}
	left, right := running[:len(running)/2], []int(nil)
	for i := range c.nodes {
		if !slices.Contains(left, i) {
			right = append(right, i)
		}
	}
	if c.network.sites != nil { // each has its own quorums
		left, right = c.network.halves()
	} else if st := c.nodes[left[0]].running.Load().Status(); len(left) < max(st.R, st.W) {
		p.usual.CompareAndSwap(nil, &quorums{ring.Quorum(st.R), ring.Quorum(st.W)})
		if err := p.setQuorums(lowestQuorums); err != nil {
			return err
		}
	}
	c.network.separate(left, right)
	for _, side := range c.network.sides(running) {
		for _, i := range side {
			n := c.nodes[i].running.Load()
			awaitCondition(ctx, settleTime, func() bool { return n.Status().Live <= len(side) })
		}
	}
	return nil
}

func (p *playground) HealAll() error {
	p.cluster.mu.Lock()
	defer p.cluster.mu.Unlock()
	p.cluster.network.heal()
	return p.restoreQuorums()
}

func (p *playground) restoreQuorums() error {
	if usual := p.usual.Swap(nil); usual != nil {
		return p.setQuorums(*usual)
	}
	return nil
}

func (p *playground) setQuorums(q quorums) error {
	for _, i := range p.cluster.runningNodes() {
		if err := p.cluster.nodes[i].running.Load().SetQuorums(q.r, q.w); err != nil {
			return fmt.Errorf("the quorums of %s cannot be changed: %w", devName(i), err)
		}
	}
	return nil
}

func (p *playground) Stop(name string) error {
	i, err := p.index(name)
	if err != nil {
		return err
	}
	c := p.cluster
	c.mu.Lock()
	defer c.mu.Unlock()
	if slices.Equal(c.runningNodes(), []int{i}) {
		return fmt.Errorf("%s is the last running node, and the console needs one: start another first", name)
	}
	return c.nodes[i].halt(context.Background())
}

func (p *playground) Start(name string) error {
	i, err := p.index(name)
	if err != nil {
		return err
	}
	c := p.cluster
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.nodes[i].running.Load() != nil {
		return nil
	}
	if err := c.resume(c.nodes[i]); err != nil || p.usual.Load() == nil {
		return err
	}
	return p.setQuorums(lowestQuorums)
}
