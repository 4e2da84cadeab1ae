package main

import (
	"fmt"

	"shoal/ring"
)

// release is a commit that users may be running.
type release struct {
	commit string
	level  ring.Level // the highest that it supports, which is also the format of its data directories
}

var releases = []release{{"d751565", 1}, {"a190762", ring.Level2}, {"1f4fdb19", ring.Level3}}

// rolling reports whether the release can share a cluster with the current version. Such a release has all data types,
// users and functions.
func (r release) rolling() bool { return r.level >= ring.Level2 }

// scenario is how a cluster was run and stopped before its upgrade.
type scenario struct {
	name   string
	nodes  int
	copies int
	killed bool // with SIGKILL instead of SIGTERM
	// restamped: after the stop, the marker file was added by hand and a190762 failed to start on the directory.
	restamped  bool
	standalone bool
	switched   bool // switchedDB was made strong with STRONG ON
}

const switchedDB = 2

// scenarios are the upgrades of a release with all nodes stopped. With three nodes, the last one misses the last
// writes. It gets them after the upgrade: from the other owners' logs, and with two copies also from hints.
func (r release) scenarios() []scenario {
	strong := r.level >= ring.Level3
	all := []scenario{
		{name: "one-stopped", nodes: 1, copies: 3, switched: strong},
		{name: "one-killed", nodes: 1, copies: 3, switched: strong, killed: true},
		{name: "three-stopped", nodes: 3, copies: 3, switched: strong},
		{name: "three-killed", nodes: 3, copies: 2, switched: strong, killed: true},
	}
	if strong {
		all = append(all, scenario{name: "standalone-one-stopped", nodes: 1, copies: 3, standalone: true},
			scenario{name: "standalone-three-killed", nodes: 3, copies: 3, standalone: true, killed: true})
	}
	if !r.rolling() {
		all = append(all, scenario{name: "one-restamped", nodes: 1, copies: 3, restamped: true})
	}
	return all
}

// rollingScenarios are the clusters of a release that are upgraded one node at a time.
func (r release) rollingScenarios() (all []scenario) {
	if r.rolling() {
		all = append(all, scenario{name: "three-rolling", nodes: 3, copies: 3, switched: r.level >= ring.Level3})
	}
	if r.level >= ring.Level3 {
		all = append(all, scenario{name: "standalone-three-rolling", nodes: 3, copies: 3, standalone: true})
	}
	return all
}

// backupScenarios are the clusters of which a release takes a backup.
func (r release) backupScenarios() []scenario {
	if r.level < ring.Level3 {
		return nil
	}
	return []scenario{
		{name: "backup-three", nodes: 3, copies: 3, switched: true},
		{name: "backup-standalone-one", nodes: 1, copies: 3, standalone: true},
	}
}

func (s scenario) leavesHints() bool { return s.copies < s.nodes }

func (s scenario) strongDatabases() int {
	switch {
	case s.standalone:
		return 16
	case s.switched:
		return 1
	}
	return 0
}

// databases returns those that hold the dataset.
func (s scenario) databases() []int {
	if s.switched {
		return []int{0, switchedDB}
	}
	return []int{0}
}

// address is where node i, counted from 0, listens.
type address struct{ name, client, peer, http string }

// goldenPort is the first client port of the clusters whose data directories are in testdata.
const goldenPort = 11100

func addressOf(firstPort, i int) address {
	at := func(port int) string { return fmt.Sprint("127.0.0.1:", port) }
	return address{fmt.Sprint("n", i+1), at(firstPort + i), at(firstPort + 10000 + i), at(firstPort + 10 + i)}
}
