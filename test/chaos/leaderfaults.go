package main

import (
	"errors"
	"time"
)

// leaderFault is a fault of chaos standalone.
type leaderFault struct {
	name string
	aim  func(f *fleet, leader, follower int) appFault
}

const (
	leaderKilled = "kill -9 the leader"
	leaderPaused = "pause the leader"
	allKilled    = "kill -9 all nodes"
)

// outageTargets is how soon after a fault every remaining node should acknowledge writes again.
var outageTargets = map[string]time.Duration{leaderKilled: 500 * time.Millisecond, leaderPaused: 2 * time.Second}

// leaderFaults is one round of faults. The most common failures appear twice.
var leaderFaults = []leaderFault{
	{leaderKilled, killLeader},
	{leaderKilled, killLeader},
	{leaderPaused, pauseLeader},
	{leaderPaused, pauseLeader},
	{"kill -9 a follower", func(f *fleet, _, follower int) appFault { return f.killOf(follower) }},
	{"pause a follower", func(f *fleet, _, follower int) appFault { return f.pauseOf(follower) }},
	{allKilled, func(f *fleet, _, _ int) appFault { return f.killOf(f.up()...) }},
	{"isolate the leader", func(f *fleet, leader, _ int) appFault { return f.isolationOf(leader, true) }},
	{"isolate a follower", func(f *fleet, _, follower int) appFault { return f.isolationOf(follower, true) }},
	{"drop what the leader is sent", func(f *fleet, leader, _ int) appFault { return f.isolationOf(leader, false) }},
	{"cut one link of the leader", func(f *fleet, leader, follower int) appFault {
		return cutOf("", f.net.Cut, f.net.Heal, direction{leader, follower}, direction{follower, leader})
	}},
	{"reset one link of the leader", func(f *fleet, leader, follower int) appFault {
		return cutOf("", f.net.Reject, f.net.Admit, direction{leader, follower}, direction{follower, leader})
	}},
}

func killLeader(f *fleet, leader, _ int) appFault  { return f.killOf(leader) }
func pauseLeader(f *fleet, leader, _ int) appFault { return f.pauseOf(leader) }

func (f *fleet) killOf(nodes ...int) appFault {
	kill := func() error {
		for _, i := range nodes {
			f.kill(i)
		}
		return nil
	}
	start := func() (err error) {
		for _, i := range nodes {
			err = errors.Join(err, f.start(i))
		}
		return err
	}
	return appFault{out: nodes, begin: kill, end: start}
}

func (f *fleet) pauseOf(node int) appFault {
	return appFault{out: []int{node},
		begin: func() error { f.stop(node); return nil }, end: func() error { f.cont(node); return nil }}
}

// isolationOf drops all that the other nodes send to one, and optionally what it sends to them.
func (f *fleet) isolationOf(node int, bothWays bool) appFault {
	var directions []direction
	for other := range f.nodes {
		if other == node {
			continue
		}
		directions = append(directions, direction{other, node})
		if bothWays {
			directions = append(directions, direction{node, other})
		}
	}
	fault := cutOf("", f.net.Cut, f.net.Heal, directions...)
	fault.out = []int{node}
	return fault
}
