package sim

import (
	"slices"

	"shoal/antientropy"
	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// A real partition seals its actors after eight restarts, and a world has only a few. So in worlds with sealing, owners
// also take new actor IDs several times a second, and horizons follow closely.

// sealingSeeds is added to a seed of any kind to get its world with sealing.
const sealingSeeds = 10 * preferenceSeeds

func hasSealing(seed uint64) bool { return seed >= sealingSeeds }

// variantOf returns how many times preferenceSeeds was added to a seed.
func variantOf(seed uint64) uint64 { return seed % sealingSeeds / preferenceSeeds }

func (c *Config) shapeSealing(r *random, workload string) {
	c.seal = antientropy.SealConfig{
		Every: int64(r.between(10, 100)), Partitions: 2, Surveys: 2, Timeout: 1000, Actors: r.between(1, 3),
		Age: int64(r.between(1, 100)), Patience: 10_000,
	}
	c.renewals = r.between(20, 150)
	if !slices.Contains([]string{"renames", "combining", "queue"}, workload) && !c.bulk {
		c.load = max(c.load, 8000) // in the others, the oracle or the syncs would take too long
	}
	c.syncs, c.every, c.retireAfter = min(c.syncs, 200), min(c.every, 300), min(c.retireAfter, 200)
	if r.percent(50) { // a survey needs all members at once
		c.pause, c.loss = max(c.pause, 2500), min(c.loss, 3)
	}
}

// renewActor gives an owner a new actor ID, usually a coordinator, and schedules the next one. The renewals come in
// bursts, because a survey waits until they are some time ago.
func (w *World) renewActor() {
	if w.now >= w.loadEnds {
		return
	}
	pause := w.rand.between(1, w.cfg.renewals)
	if w.rand.percent(15) {
		pause += w.rand.between(200, 1000)
	}
	w.push(event{at: w.now + int64(pause), kind: evRenew})
	p := w.partition(w.keys[w.rand.below(len(w.keys))])
	for _, n := range w.nodes {
		if n.up && n.disk.ring != nil && (n.Coord.Election.Leads(p) || w.rand.percent(5)) {
			n.later(func(int64) { n.renew(p) })
		}
	}
}

func (n *node) renew(p ring.Partition) {
	if !n.w.cfg.faults && n.Coord.Writing(p) { // as the Sealer does, since an operation might fail
		return
	}
	if r := n.disk.live[p]; r != nil && !r.Syncing && !n.disk.full {
		n.w.trace("RENEW node %d partition %d", n.index, p)
		n.disk.begin(p)
		n.Syncer.Renewed(p)
	}
}

// mangleSealIn changes an answer to a survey of a horizon, if a bug is planted.
func mangleSealIn(msg *wire.Message) {
	if bug(SealedWithoutDots) && msg.Kind == wire.MsgBelowHorizon {
		msg.Clock = &causal.Clock{}
	}
}

// checkSealed checks a clock that a replica is about to adopt. If it raises the horizon for the first time anywhere,
// the replica must have every write of the sealed actors that any member has.
func (o *oracle) checkSealed(d *disk, p ring.Partition, adopted *causal.Clock) {
	horizon := adopted.Horizon()
	if horizon <= o.horizons[p] {
		return
	}
	o.horizons[p] = horizon
	o.w.trace("  SEAL partition %d on node %d below %s", p, d.node, o.name(causal.Dot{Actor: horizon}))
	for _, f := range o.facts {
		if f.op.partition != p || f.dot.Actor >= horizon || d.live[p].Clock.Contains(f.dot) {
			continue
		}
		for _, n := range o.w.members() {
			r, hint := n.disk.live[p], n.disk.live.hints()[f.key]
			if r != nil && r.Clock.Contains(f.dot) || hint.Find(f.dot) != nil {
				o.w.fail("sealed too early: node %d lacks %s, which node %d has", d.node, o.name(f.dot), n.index)
			}
		}
	}
}
