package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"
)

// With sites, all clients use one site, where they must get the replies of Redis. Clients in both would not: a write
// reaches the other site later.
const (
	clientSite = "near"
	otherSite  = "far"

	// siteReplicas is the number of replicas in each site, and so the fewest nodes of which one may fail.
	siteReplicas = 3
)

// placement is what decides in which site a command runs.
type placement struct {
	home  string // the name of the home site
	rules siteRules
}

func (p placement) equal(other placement) bool {
	return p.home == other.home && maps.Equal(p.rules, other.rules)
}

// dividesCommands reports whether some commands run in the clients' site, and others in the home site. They then keep
// their order only on the keys that they name.
func (p placement) dividesCommands() bool { return p.home == otherSite && p.rules[""] == "" }

// siteRules holds the place of each prefix.
type siteRules map[string]string

// mixedRules gives the three keys of each type different places, so that commands combine them.
func mixedRules() siteRules {
	rules := siteRules{}
	for _, letter := range types {
		rules[letter+"0"] = "home"
		rules[letter+"2"] = "local"
	}
	return rules
}

// replaceRules changes a cluster's rules from old to those that are wanted.
func replaceRules(at *node, old, wanted siteRules) error {
	changes := siteRules{}
	for prefix := range old {
		changes[prefix] = "none"
	}
	maps.Copy(changes, wanted)
	for _, prefix := range slices.Sorted(maps.Keys(changes)) {
		if changes[prefix] == old[prefix] {
			continue
		}
		if _, err := at.ask(0, "site", "rule", prefix, changes[prefix]); err != nil {
			return err
		}
	}
	return nil
}

// withSites returns an option that adds another site. In half of the seeds, the state strikes that one.
func withSites(home string, rules siteRules) func(*scenario) {
	return func(s *scenario) {
		s.placement = placement{home, rules}
		s.otherNodes = siteReplicas
		s.strikesOtherSite = s.state != nil && randomFor(s.seed, "struck site").IntN(2) == 0
		if s.strikesOtherSite {
			s.otherNodes = s.nodes // which suits the state
		}
	}
}

// placementAt returns the placement that a node knows. It fails while the home site moves.
func placementAt(n *node) (placement, error) {
	reply, err := n.ask(0, "site", "status", "json")
	if err != nil {
		return placement{}, err
	}
	var status struct {
		Home     string
		Rules    []struct{ Prefix, Place string }
		HomeMove *struct{ Awaits []string } `json:"home_move"`
	}
	if err := json.Unmarshal([]byte(reply.Text), &status); err != nil {
		return placement{}, err
	}
	if status.HomeMove != nil {
		return placement{}, fmt.Errorf("%s: the move of the home site awaits %v", n.Name, status.HomeMove.Awaits)
	}
	p := placement{status.Home, siteRules{}}
	for _, rule := range status.Rules {
		p.rules[rule.Prefix] = rule.Place
	}
	return p, nil
}

// place gives the cluster the scenario's home site and rules, and waits until every node knows them.
func (t *trial) place() error {
	first := t.cluster.serving()[0]
	was, err := placementAt(first)
	if err == nil {
		err = replaceRules(first, was.rules, t.placement.rules)
	}
	if err == nil && was.home != t.placement.home {
		_, err = first.ask(0, "site", "home", t.placement.home)
	}
	if err != nil {
		return failf("administration", nil, "%v", err)
	}
	if was.equal(t.placement) {
		return nil
	}
	err = t.eventually("every node knows the home site and the rules", func() error {
		for _, n := range t.cluster.running() {
			known, err := placementAt(n)
			if err != nil {
				return err
			}
			if !known.equal(t.placement) {
				return fmt.Errorf("%s has %+v", n.Name, known)
			}
		}
		return t.cluster.settled()
	})
	t.cluster.changedAt = time.Now()
	return err
}
