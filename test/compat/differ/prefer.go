package main

import "time"

// preference is a step that makes a node the preferred one. It permits no error that the cluster's state does not.
type preference struct {
	node int // an index among the serving nodes; noNode ends the preference
}

const noNode = -1

// changePreference is an episode in which an operator changes the preferred node between the steps of clients.
func changePreference(g *generator) { g.add(preference{g.IntN(g.nodes+1) + noNode}) }

func (p preference) run(t *trial) error {
	if t.change != nil { // the members may be unable to agree, or to store a map
		return nil
	}
	serving, name := t.cluster.serving(), "none"
	if p.node != noNode {
		name = serving[p.node%len(serving)].Name
	}
	t.logf(nil, "the preferred node is %s", name)
	if _, err := serving[0].ask(0, "ring", "prefer", name); err != nil {
		return failf("administration", nil, "%v", err)
	}
	t.cluster.changedAt, t.cluster.prefers = time.Now(), p.node != noNode
	return nil
}
