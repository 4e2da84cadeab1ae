package main

import (
	"errors"
	"math/rand/v2"
	"slices"
	"syscall"
	"time"

	"shoal/test/resptest"
)

// state takes the cluster out of its healthy state, and describes the result.
type state func(t *trial, victim *node, r *rand.Rand) (*change, error)

// change is a state of the cluster, from its beginning to its end.
type change struct {
	errors      []string     // prefixes that any command may get
	refusesData bool         // writes that add data may get -MISCONF
	beside      func() error // runs beside the steps; it must not use the nodes' control connections
	end         func() error // restores the cluster
	verify      func() error // further checks, once the cluster has settled

	mayLackQuorum func() bool // reports whether -NOREPLICAS and -CLUSTERDOWN are permitted by now; nil: never

	done chan struct{} // closed when beside has returned
	err  error         // of beside
}

// inFlight are the errors of commands that meet a change of their coordinator.
var inFlight = []string{"TRYAGAIN", "UNCERTAIN"}

// beginState and endState are the steps between which the cluster is in the scenario's state.
type (
	beginState struct {
		victim int
		random uint64
	}
	endState struct{}
)

func (b beginState) run(t *trial) error {
	if err := (liftMemoryLimit{}).run(t); err != nil {
		return err
	}
	members := inSite(t.cluster.members(), t.strikesOtherSite)
	c, err := t.state(t, members[b.victim%len(members)], randomFor(b.random, "state"))
	if err != nil {
		return err
	}
	t.change, c.done = c, make(chan struct{})
	go func() {
		defer close(c.done)
		if c.beside != nil {
			c.err = c.beside()
		}
	}()
	return nil
}

func (endState) run(t *trial) error {
	c := t.change
	if c == nil {
		return nil
	}
	if err := (liftMemoryLimit{}).run(t); err != nil {
		return err
	}
	if err := t.awaitChange(); err != nil {
		return err
	}
	t.logf(nil, "the cluster recovers")
	if c.end != nil {
		if err := c.end(); err != nil {
			return err
		}
	}
	if err := t.eventually("the ring settles", t.cluster.settled); err != nil {
		return err
	}
	if c.verify != nil {
		if err := c.verify(); err != nil {
			return err
		}
	}
	// A blocked command is repeated now and then, so it may have met the change. Such a reply belongs to this state.
	if t.blocked != nil && t.clients[t.blocked.client].shoal.HasInput() {
		if err := t.unblock(); err != nil {
			return err
		}
	}
	t.change, t.cluster.changedAt = nil, time.Now()
	return nil
}

// awaitChange waits for the work that runs beside the steps.
func (t *trial) awaitChange() error {
	if t.change == nil {
		return nil
	}
	<-t.change.done
	return t.change.err
}

// permits reports whether the cluster's state permits an error for a command, transaction or script, and counts it.
func (t *trial) permits(prefix string, calls []call) bool {
	grows := slices.ContainsFunc(calls, t.grows)
	var permitted bool
	switch {
	case prefix == "OOM":
		permitted = t.memoryLimited && grows
	case t.change == nil:
	case prefix == "MISCONF":
		permitted = t.change.refusesData && grows
	case prefix == "NOREPLICAS" || prefix == "CLUSTERDOWN":
		permitted = t.change.mayLackQuorum != nil && t.change.mayLackQuorum()
	default:
		permitted = slices.Contains(t.change.errors, prefix)
	}
	if permitted {
		t.counts["permitted: "+prefix]++
	}
	return permitted
}

// mayRefuseGrowth reports whether the cluster may be out of space.
func (t *trial) mayRefuseGrowth() bool {
	return t.memoryLimited || t.change != nil && t.change.refusesData
}

// grows reports whether a call may add data. All others must work without free space.
func (t *trial) grows(c call) bool { return c.name() == "eval" || t.commands.has(c, "denyoom") }

// closeNode moves the clients of a node to other nodes.
func (t *trial) closeNode(n *node) error {
	n.open.Store(false)
	n.disconnect()
	for i, c := range t.clients {
		if c.node != n {
			continue
		}
		if _, err := t.ready(i); err != nil {
			return err
		}
	}
	return nil
}

// terminate stops a node cleanly.
func terminate(n *node) error {
	if err := n.Signal(syscall.SIGTERM); err != nil {
		return err
	}
	select {
	case <-n.Exited:
		return nil
	case <-time.After(resptest.Patience):
		return failf("stop", nil, "%s does not stop after SIGTERM", n.Name)
	}
}

// kill kills a node while no command runs. It first waits for the copies that no client has waited for, because the
// replies of a coordinator that lacks one may be stale.
func (t *trial) kill(n *node) error {
	if err := t.closeNode(n); err != nil {
		return err
	}
	if err := t.eventually("the replicas converge", t.cluster.converged); err != nil {
		return err
	}
	t.logf(nil, "%s is killed", n.Name)
	n.Kill()
	return nil
}

func nodeDown(t *trial, victim *node, _ *rand.Rand) (*change, error) {
	return &change{errors: inFlight, end: victim.launch}, t.kill(victim)
}

// restarting restarts a node while commands run. A strong database keeps its guarantees even if the node is killed
// with its clients, whereas a merging one needs a clean stop.
func restarting(t *trial, victim *node, r *rand.Rand) (*change, error) {
	delay := time.Duration(r.IntN(50_000)) * time.Microsecond
	if t.strong && r.IntN(2) == 0 {
		t.logf(nil, "%s is killed in %v, and restarts", victim.Name, delay)
		return &change{errors: append([]string{brokenConnection}, inFlight...), beside: func() error {
			time.Sleep(delay)
			victim.open.Store(false)
			victim.Kill()
			return victim.launch()
		}}, nil
	}
	t.logf(nil, "%s restarts", victim.Name)
	return &change{errors: inFlight, beside: func() error {
		time.Sleep(delay)
		if err := terminate(victim); err != nil {
			return err
		}
		return victim.launch()
	}}, t.closeNode(victim)
}

// joining adds a node to the site of the victim.
func joining(t *trial, victim *node, _ *rand.Rand) (*change, error) {
	n, err := t.cluster.addNode(victim.far)
	if err != nil {
		return nil, err
	}
	t.logf(nil, "%s joins", n.Name)
	return &change{errors: []string{"TRYAGAIN"}, beside: n.launch}, nil
}

func leaving(t *trial, victim *node, _ *rand.Rand) (*change, error) {
	if err := t.closeNode(victim); err != nil {
		return nil, err
	}
	t.logf(nil, "%s leaves", victim.Name)
	_, err := t.cluster.serving()[0].ask(0, "ring", "leave", victim.Name)
	return &change{errors: []string{"TRYAGAIN"}, verify: func() error {
		err := t.cluster.healthy()
		t.cluster.remove(victim)
		return errors.Join(err, t.eventually("the ring settles", t.cluster.settled))
	}}, err
}
