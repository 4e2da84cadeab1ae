//go:build linux

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"shoal/test/launch"
)

// setup is a way to run shoal and to connect its clients, in the suite valkey.
type setup struct {
	name       string // for -setups
	title      string
	nodes      int
	standalone bool
	prefers    bool     // the clients' node is the preferred one
	spread     bool     // the clients use all nodes instead of one
	commands   []string // the names of the stockCommands that it measures; nil: all
}

var commonCommands = []string{"set", "get", "hset", "incr", "limiter"}

var setups = []setup{
	{name: "default", title: "Default", nodes: 3},
	{name: "preferred", title: "Preferred node", nodes: 3, prefers: true, commands: commonCommands},
	{name: "standalone", title: "`--standalone`", nodes: 3, standalone: true, prefers: true,
		commands: []string{"set", "get"}},
	{name: "spread", title: "Clients at all nodes", nodes: 3, spread: true, commands: commonCommands},
	{name: "five", title: "Five nodes", nodes: 5, commands: commonCommands},
}

// errNoPreference is returned for a set-up that needs RING PREFER from a build without it.
var errNoPreference = errors.New("it has no RING PREFER")

// system returns the set-up as a system: with the build of -before if name is earlier, and otherwise with this one.
func (u setup) system(name string) system {
	s := system{name: name, nodes: u.nodes, fsync: "everysec", start: u.start}
	if u.standalone {
		s.more = []string{"--standalone"}
	}
	return s
}

// start bootstraps the nodes together, and leaves the addresses that clients use in the cluster.
func (u setup) start(ctx context.Context, l *launcher, s system, c *cluster) error {
	flags := append([]string{"--appendfsync", s.fsync}, s.more...)
	nodes, err := c.StartCluster(ctx, l.programOf(s), s.nodes, flags...)
	if err != nil {
		return err
	}
	c.profiled, c.addrs = l.http, addrsOf(nodes[:1])
	if u.spread {
		c.addrs = addrsOf(nodes)
	}
	if u.prefers {
		err = prefer(ctx, nodes[0])
	}
	switch {
	case !u.standalone:
		return err
	case errors.Is(err, errNoPreference): // the clients go to the leader, which comes to the same
		return c.useLeader(ctx, nodes)
	case err != nil:
		return err
	}
	return c.useLeader(ctx, nodes[:1])
}

// prefer makes a node the preferred one.
func prefer(ctx context.Context, n *launch.Process) error {
	_, err := n.Ask(ctx, "RING", "PREFER", n.Name)
	if err != nil && strings.Contains(err.Error(), "unknown subcommand") {
		return errNoPreference
	}
	return err
}

// useLeader waits until one of the nodes leads a settled database 0, and sends the clients there.
func (c *cluster) useLeader(ctx context.Context, nodes []*launch.Process) error {
	return nodes[0].Await(ctx, "sees database 0 settled under the expected leader", func() error {
		reply, err := nodes[0].Ask(ctx, "STRONG", "STATUS", "JSON")
		if err != nil {
			return err
		}
		var status struct {
			Databases []struct {
				Leader  string
				Settled bool
			}
		}
		if err := json.Unmarshal([]byte(reply.Text), &status); err != nil || len(status.Databases) == 0 {
			return fmt.Errorf("the status is %s", reply.Text)
		}
		db := status.Databases[0]
		at := slices.IndexFunc(nodes, func(n *launch.Process) bool { return n.Name == db.Leader })
		if at < 0 || !db.Settled {
			return fmt.Errorf("it has %+v", db)
		}
		c.addrs = addrsOf(nodes[at : at+1])
		return nil
	})
}
