package sim

import (
	"slices"
	"strconv"
	"strings"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
)

// fieldTTLs is the workload of hash field expiry. Each field is written once, gets a TTL, and is then left to expire,
// persisted or taken. It checks that:
//   - a field that was written with a TTL is never read after its deadline;
//   - in the end, a field with an acknowledged TTL or removal is absent, even if an HPERSIST raced with the removal;
//   - a field whose TTL was removed in time survives;
//   - every replica has reclaimed its expired fields;
//   - where conditional writes have one winner, HGETDEL gives a value to one client.
type fieldTTLs struct {
	w       *World
	fields  []*timedField
	byOp    map[*operation]*timedField
	byName  map[string]*timedField
	oneWins bool
}

type timedField struct {
	name     string
	written  bool  // the write was acknowledged
	deadline int64 // that a command has tried to set
	inValue  bool  // the deadline was written with the value
	timed    bool  // the deadline was acknowledged

	mayPersist, persisted bool
	mayBeTaken            bool
	taker                 *operation
}

const (
	timedHash = "{t}hash"
	// anchor is written with every field that may be persisted. A hash whose fields all seem expired is replaced by
	// the next write, whatever TTL changes that replica has missed.
	anchor = "anchor"
)

func shapeFields(c *Config, r *random) bool {
	c.jumps, c.load = 0, min(c.load, 3000)
	if r.percent(35) {
		return shapeScripts(c, r)
	}
	return !c.force
}

func startFields(w *World) workload {
	w.keys = []string{timedHash}
	c := &w.cfg
	return &fieldTTLs{
		w: w, byOp: map[*operation]*timedField{}, byName: map[string]*timedField{},
		oneWins: c.strict && !c.hints && !c.fulls && c.moves == 0 && c.corruptions == 0 && !c.disks && !c.backups,
	}
}

func (t *fieldTTLs) draw(*client) []*operation {
	w, r := t.w, t.w.rand
	deadline := epochMs + w.now + int64(r.between(100, 1200))
	at := strconv.FormatInt(deadline, 10)
	if len(t.fields) == 0 || r.percent(20) {
		f := &timedField{name: w.nextValue()}
		t.fields, t.byName[f.name] = append(t.fields, f), f
		if f.inValue = r.percent(30); f.inValue {
			f.deadline = deadline
			return t.on(f, "hsetex", "pxat", at, "fields", "1", f.name, f.name)
		}
		return t.on(f, "hset", anchor, "x", f.name, f.name)
	}
	f := t.fields[max(0, len(t.fields)-1-r.below(4))]
	switch x := r.below(10); {
	case !f.written || x < 2:
		return []*operation{w.newCommand("hkeys", timedHash)}
	case f.deadline == 0:
		f.deadline = deadline
		return t.on(f, "hpexpireat", at, "fields", "1", f.name)
	case x < 5 && f.timed && !f.inValue:
		f.mayPersist = true
		return t.on(f, "hpersist", "fields", "1", f.name)
	case x < 6 || f.mayBeTaken:
		f.mayBeTaken = true
		return t.on(f, "hgetdel", "fields", "1", f.name)
	}
	return nil
}

func (t *fieldTTLs) on(f *timedField, command string, args ...string) []*operation {
	op := t.w.newCommand(command, append([]string{timedHash}, args...)...)
	t.byOp[op] = f
	return []*operation{op}
}

func (t *fieldTTLs) ended(op *operation) {
	cmd, f := op.code.Command(), t.byOp[op]
	if op.status != wire.OK {
		return
	}
	if op.code == types.Reclaim {
		t.w.stats.reclaimed += int(op.result.Int)
		return
	}
	changed := strings.HasSuffix(string(resp2(&op.result)), ":1\r\n")
	switch cmd.Name {
	case "hkeys":
		for _, name := range valuesIn(&op.result) {
			if f := t.byName[name]; f.inValue && epochMs+op.begun > f.deadline+t.w.mostBehind() {
				t.w.fail("expired field returned: op %d reads %s", op.id, name)
			}
		}
	case "hset", "hsetex":
		f.written, f.timed = true, f.inValue
	case "hpexpireat":
		f.timed = changed
	case "hpersist":
		f.persisted = f.persisted || changed
	case "hgetdel":
		if len(valuesIn(&op.result)) == 0 {
			return
		}
		if f.taker != nil && t.oneWins {
			t.w.fail("two winners: op %d and op %d both take %s", f.taker.id, op.id, f.name)
		}
		f.taker = op
	}
}

// mostBehind returns by how many ms a clock may be behind. Some worlds have one beyond the bound.
func (w *World) mostBehind() int64 {
	most := int64(causal.SkewBound)
	for _, n := range w.nodes {
		most = max(most, -n.offset)
	}
	return most
}

// reclaimBound is how many ms after the last deadline a healed cluster may still store an expired field.
const reclaimBound = 20_000

func (t *fieldTTLs) settled() {
	w := t.w
	w.advance(w.now + 1200 + 2*causal.SkewBound)
	for limit := w.now + reclaimBound; w.broken == nil && t.unreclaimed() != nil; w.advance(w.now + 200) {
		if w.now > limit {
			w.fail("not reclaimed: node %d keeps an expired field", t.unreclaimed().index)
		}
	}
	left := valuesIn(&w.askAny(w.newCommand("hkeys", timedHash)).result)
	for _, f := range t.fields {
		switch present := slices.Contains(left, f.name); {
		case present && f.taker != nil:
			w.fail("removed field returned: %s, which op %d took", f.name, f.taker.id)
		case present && f.timed && !f.mayPersist:
			w.fail("expired field returned: %s outlives its TTL", f.name)
		case !present && !f.mayBeTaken && (f.persisted || f.written && f.deadline == 0):
			w.fail("lost field: %s has no TTL, and is gone", f.name)
		}
	}
}

// unreclaimed returns an owner that stores an expired field, or nil. Owners whose clocks are all skewed must keep it.
func (t *fieldTTLs) unreclaimed() *node {
	owners := t.w.ownersOf(timedHash)
	if !slices.ContainsFunc(owners, func(n *node) bool { return !n.skewed() }) {
		return nil
	}
	for _, n := range owners {
		row := n.disk.live[t.w.partition(timedHash)].rows[timedHash]
		if row.Deadlines().AnyBy(epochMs + t.w.now) {
			return n
		}
	}
	return nil
}

// reclaim runs the writes that the garbage collector has asked for, as the executor does.
func (n *node) reclaim() {
	list := n.Collector.Reclaims()
	if bug(FieldReclaimedUnsynced) && n.w.rand.percent(2) {
		args := types.ReclaimArgs(n.wall() - 2*causal.SkewBound)
		list = append(list, wire.Op{Code: types.Reclaim, Key: []byte(n.w.keys[0]), Args: args})
	}
	for _, x := range append(list, n.earlyClearings()...) {
		if x.Code == types.EndCollection {
			n.w.oracle.checkEnd(n.disk, string(x.Key))
		}
		op := n.w.newOp(x.Code, string(x.Key))
		op.any, op.args, op.node, op.begun = true, x.Args, n.index, n.w.now
		n.w.trace("node %d reclaims: op %d code %d key %s", n.index, op.id, op.code&^types.Writes, op.key)
		n.take(input{kind: evClient, ops: []*operation{op}})
	}
}
