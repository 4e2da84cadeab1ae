package main

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// restricted reports whether a client logs in as the restricted user, in a scenario with ACLs.
func restricted(client int) bool { return client%2 == 1 }

// permissionChange is an episode that gives the restricted user other keys and commands.
func permissionChange(g *generator) {
	rules := []string{"+@all"}
	for i := range 3 {
		if access := one(g.Rand, "~", "~", "~", "%R~", "%W~", ""); access != "" {
			rules = append(rules, access+"?"+strconv.Itoa(i)+"*")
		}
	}
	for range g.IntN(3) {
		rules = append(rules, one(g.Rand, "-@write", "-@dangerous", "-@scripting", "-@blocking", "-@keyspace",
			"-"+one(g.Rand, g.forms...).name))
	}
	g.add(setPermissions{rules})
}

// setPermissions is a step that changes the restricted user, and waits until every node knows.
type setPermissions struct{ rules []string }

func (t *trial) user() string { return "user" + strconv.FormatUint(t.seed, 10) }

func (s setPermissions) run(t *trial) error {
	if t.change != nil {
		return nil // a node that is down or full may learn of the change much later
	}
	if err := t.unblock(); err != nil {
		return err
	}
	t.logf(nil, "the clients with odd numbers have the permissions %s", strings.Join(s.rules, " "))
	t.userVersion++
	marker := "&version" + strconv.Itoa(t.userVersion) + "."
	command := slices.Concat([]string{"acl", "setuser", t.user(), "on", "nopass", "resetkeys", "resetchannels", marker},
		s.rules)
	if _, err := ask(t.oracle, command...); err != nil {
		return fmt.Errorf("redis-server: %w", err)
	}
	nodes := t.cluster.serving()
	if _, err := nodes[t.userVersion%len(nodes)].ask(t.database, command...); err != nil {
		return failf("permissions", nil, "%v", err)
	}
	return t.eventually("every node has the new permissions", func() error {
		for _, n := range t.cluster.running() {
			user, err := n.ask(t.database, "acl", "getuser", t.user())
			if err != nil || !strings.Contains(user.String(), marker) {
				return fmt.Errorf("%s has %s, %v", n.Name, user, err)
			}
		}
		return nil
	})
}
