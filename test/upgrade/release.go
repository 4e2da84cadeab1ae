package main

import "fmt"

// release is a commit that users may be running.
type release struct {
	commit string
	// rolling releases can share a cluster with the current version, and have all data types, users and functions.
	rolling bool
}

var releases = []release{{commit: "d751565"}, {commit: "a190762", rolling: true}}

// scenario is how a cluster was run and stopped before its upgrade.
type scenario struct {
	name   string
	nodes  int
	copies int
	killed bool // with SIGKILL instead of SIGTERM
	// restamped: after the stop, the marker file was added by hand and a190762 failed to start on the directory.
	restamped bool
}

// scenarios are the upgrades of a release with all nodes stopped. With three nodes, the last one misses the last
// writes. It gets them after the upgrade: from the other owners' logs, and with two copies also from hints.
func (r release) scenarios() []scenario {
	all := []scenario{
		{name: "one-stopped", nodes: 1, copies: 3},
		{name: "one-killed", nodes: 1, copies: 3, killed: true},
		{name: "three-stopped", nodes: 3, copies: 3},
		{name: "three-killed", nodes: 3, copies: 2, killed: true},
	}
	if !r.rolling {
		all = append(all, scenario{name: "one-restamped", nodes: 1, copies: 3, restamped: true})
	}
	return all
}

func (s scenario) leavesHints() bool { return s.copies < s.nodes }

// address is where node i, counted from 0, listens.
type address struct{ name, client, peer, http string }

// goldenPort is the first client port of the clusters whose data directories are in testdata.
const goldenPort = 11100

func addressOf(firstPort, i int) address {
	at := func(port int) string { return fmt.Sprint("127.0.0.1:", port) }
	return address{fmt.Sprint("n", i+1), at(firstPort + i), at(firstPort + 10000 + i), at(firstPort + 10 + i)}
}
