package main

import "time"

// preference is a step that makes a node the preferred one. It permits no error that the cluster's state does not.
type preference struct {
	node int // an index among the running nodes; noNode ends the preference
}

const noNode = -1

// withPreferences begins with a preferred node, and changes the preference between any two steps, also while a client
// watches or waits. The other steps stay what they are without it.
func withPreferences(s *scenario, steps []step) []step {
	r := randomFor(s.seed, "preferences")
	nodes := s.nodes + s.otherNodes
	mixed := []step{preference{r.IntN(nodes)}}
	for _, next := range steps {
		if r.IntN(20) == 0 {
			mixed = append(mixed, preference{noNode + r.IntN(nodes+1)})
		}
		mixed = append(mixed, next)
	}
	return mixed
}

func (p preference) run(t *trial) error {
	if t.change != nil { // the members may be unable to agree, or to store a map
		return nil
	}
	running, name := t.cluster.running(), "none"
	if p.node != noNode {
		name = running[p.node%len(running)].Name
	}
	t.logf(nil, "the preferred node is %s", name)
	if _, err := running[0].ask(0, "ring", "prefer", name); err != nil {
		return failf("administration", nil, "%v", err)
	}
	t.cluster.changedAt, t.cluster.prefers = time.Now(), p.node != noNode
	return nil
}
