package sim

import (
	"cmp"
	"slices"

	"shoal/ring"
)

// In some worlds an operator keeps preferring a node, another one or none, beside whatever else happens. That moves no
// data, so a world without faults and moves keeps all its checks: no client may notice.

// preferenceSeeds is added to a seed, of the default clients or of a workload, to give its world such an operator. The
// seeds below it keep their histories.
const preferenceSeeds = 1000 * workloadSeeds

func hasPreferences(seed uint64) bool { return variantOf(seed) == 1 }

// shapePreferences draws how often the preference changes: from several times per handover to once or twice in a run.
func (c *Config) shapePreferences(r *random) {
	c.prefers = r.between(20, 300)
	if r.percent(50) {
		c.prefers = r.between(300, 3000)
	}
	if c.level == levelOff || c.level == levelStaysAt3 {
		c.level = levelOn
	}
	// Every release that knows preferences holds elections. Only faults excuse what two coordinators do.
	c.noElection = c.noElection && c.faults
	if c.rivals && !c.kills { // its checks need every write in reach of every node, and large ones from one coordinator
		c.storm, c.bulk = calm, false
	}
}

// planPreference schedules the operator's next command.
func (w *World) planPreference() {
	if w.cfg.prefers > 0 {
		w.push(event{at: w.now + int64(w.rand.between(1, w.cfg.prefers)), kind: evPrefer})
	}
}

// changePreference runs RING PREFER on a random node. The ring refuses it below feature level 4, and for a node that is
// being removed.
func (w *World) changePreference() {
	if w.healing {
		return
	}
	w.planPreference()
	at := w.nodes[w.rand.below(len(w.nodes))]
	if !at.up || at.disk.ring == nil || at.Proposing() {
		return
	}
	m := at.disk.ring
	if _, set := m.Preferred(); set && w.rand.percent(35) {
		w.propose(at, m.WithoutPreferred(), "PREFER NONE")
		return
	}
	if next, err := m.WithPreferred(m.Members[w.rand.below(len(m.Members))].ID); err == nil {
		w.stats.preferences++
		w.propose(at, next, "PREFER")
	}
}

// watchHandover returns a function that reports whether a preference has kept a key's first owner from being its
// coordinator at any time since this call. A plain read asks the first owner, and so misses the coordinator's locks.
func (w *World) watchHandover(key string) func() bool {
	if w.cfg.prefers == 0 {
		return func() bool { return false }
	}
	m, owners := w.newest(), w.ownersOf(key)
	unaware := slices.ContainsFunc(w.nodes, func(n *node) bool {
		return n.up && n.disk.ring != nil && n.disk.ring.Epoch < m.Epoch
	})
	begun := unaware || len(owners) == 0 || !owners[0].up || !owners[0].Coord.Election.Leads(w.partition(key))
	return func() bool { return begun || w.newest().Epoch != m.Epoch }
}

// rivals returns the owners of a key, beginning with the two whose link the adversary breaks. Those stay the same when
// preferences reorder the owners, because a second broken link would isolate a node.
func (w *World) rivals(key string) []*node {
	owners := w.ownersOf(key)
	if w.cfg.prefers > 0 {
		slices.SortFunc(owners, func(a, b *node) int { return cmp.Compare(a.id, b.id) })
	}
	return owners
}

// checkPreference proves that a map's preferred member is the first owner of all its partitions.
func (w *World) checkPreference(m *ring.Map) {
	x, set := m.Preferred()
	if !set {
		return
	}
	for p := range ring.Partition(m.Q) {
		if at := m.Position(p, x.ID); at > 0 {
			w.fail("not preferred: map %d prefers %s, which has position %d in partition %d", m.Epoch, x.Name, at, p)
		}
	}
}
