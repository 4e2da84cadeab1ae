package main

import (
	"encoding/json"
	"fmt"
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
	home string // the name of the home site
	rule string // the place of all keys, or noRule
}

const noRule = "none"

// withSites returns an option that adds another site. In half of the seeds, the state strikes that one.
func withSites(home, rule string) func(*scenario) {
	return func(s *scenario) {
		s.placement = placement{home, rule}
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
		Rules    []struct{ Place string }
		HomeMove *struct{ Awaits []string } `json:"home_move"`
	}
	if err := json.Unmarshal([]byte(reply.Text), &status); err != nil {
		return placement{}, err
	}
	if status.HomeMove != nil {
		return placement{}, fmt.Errorf("%s: the move of the home site awaits %v", n.Name, status.HomeMove.Awaits)
	}
	p := placement{status.Home, noRule}
	if len(status.Rules) > 0 {
		p.rule = status.Rules[0].Place
	}
	return p, nil
}

// place gives the cluster the scenario's home site and rule, and waits until every node knows them.
func (t *trial) place() error {
	first := t.cluster.serving()[0]
	was, err := placementAt(first)
	if err == nil && was.rule != t.placement.rule {
		_, err = first.ask(0, "site", "rule", "", t.placement.rule)
	}
	if err == nil && was.home != t.placement.home {
		_, err = first.ask(0, "site", "home", t.placement.home)
	}
	if err != nil {
		return failf("administration", nil, "%v", err)
	}
	if was == t.placement {
		return nil
	}
	err = t.eventually("every node knows the home site and the rule", func() error {
		for _, n := range t.cluster.running() {
			known, err := placementAt(n)
			if err != nil {
				return err
			}
			if known != t.placement {
				return fmt.Errorf("%s has %+v", n.Name, known)
			}
		}
		return t.cluster.settled()
	})
	t.cluster.changedAt = time.Now()
	return err
}
