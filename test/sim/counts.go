package sim

import (
	"slices"
	"strconv"
	"strings"

	"shoal/internal/causal"
	"shoal/internal/types"
)

// In some worlds keys are counters, and most writes increment them. The expected value follows from the oracle's record
// of what each write had seen: the newest SET plus every increment that no SET or DEL had seen.

var opIncrement = types.Named("incrby")

func (c *Config) shapeCounts(r *random) {
	if c.sequence || c.locks || !r.percent(30) {
		return
	}
	c.counts = true
	c.expiry = c.expiry && c.jumps == 0 // it never comes
	c.contexts, c.anything, c.flushes, c.ages, c.bulk, c.vanish = false, false, false, false, false, false
	if !c.faults || r.percent(40) {
		return
	}
	c.keys, c.clients, c.owned = r.between(1, 2), r.between(2, 4), false
	if r.percent(50) { // a deletion is collected while counts that it had seen are in flight
		c.cuts, c.kills, c.wild, c.late, c.load = true, true, true, r.between(0, 6), max(c.load, 3000)
		c.gcEvery, c.syncs, c.every = int64(r.between(20, 100)), int64(r.between(20, 200)), int64(r.between(50, 300))
	}
}

func (w *World) drawCounting(key string) *operation {
	switch x := w.rand.below(100); {
	case x < 55:
		op := w.newOp(opIncrement, key)
		op.by = int64(w.rand.between(1, 9)) - 3
		op.value = ""
		return op
	case x < 65:
		return w.newOp(opSet, key)
	case x < 77:
		return w.newOp(opDel, key)
	case x < 85 && w.cfg.expiry: // it never comes
		op := w.newOp(opExpire, key)
		op.ttl = 1_000_000
		return op
	}
	return w.newOp(opGet, key)
}

// number returns a value that no other operation writes, and that no increments add up to.
func (op *operation) number() string { return strconv.Itoa(op.id * 1_000_000) }

// counted returns the reply to a plain read of the row before any TTL has ended. It reads at the start of the
// simulation, because a count whose increments were all removed counts as expired since just after time 0.
func counted(row causal.Row) (string, bool) {
	c := types.Call{Code: opGet, Rules: &types.Rules{}, Snapshot: types.Snapshot{Row: row, Now: epochMs}}
	c.Run()
	return string(c.Reply.Value), c.Reply.Form != types.Null
}

// sameCounts reports whether all owners read the same value. A deletion lowers a count without being a live version.
func (o *oracle) sameCounts(key string) bool {
	values := map[string]bool{}
	for _, n := range o.w.ownersOf(key) {
		if r := n.disk.live[o.w.partition(key)]; r != nil {
			value, _ := counted(r.View(r.rows[key]))
			values[value] = true
		}
	}
	return len(values) <= 1
}

// checkCounts checks that every key has the value that its history implies, once replicas are equal.
func (o *oracle) checkCounts() {
	for _, key := range o.w.keys {
		want := o.count(key)
		for _, n := range o.w.ownersOf(key) {
			r := n.disk.live[o.w.partition(key)]
			row := r.View(r.rows[key])
			if got, _ := counted(row); got != want {
				o.w.fail("MISCOUNTED: key %s is %q on node %d, by its history it is %q: %s",
					key, got, n.index, want, o.names(row))
			}
		}
	}
}

// count returns the expected value of a key. An unacknowledged write counts if any trace of it remains.
func (o *oracle) count(key string) string {
	var there, over set
	row := o.w.ownersOf(key)[0].disk.live[o.w.partition(key)].rows[key]
	for i := range row.Versions {
		o.closure(o.byDot[row.Versions[i].Dot], &there)
	}
	for _, f := range o.facts {
		if f.key == key && (f.op.plain() || f.buries) && (f.acked || f.collected || there.has(f.n)) {
			over.join(f.seen)
		}
	}
	sum, found, base := int64(0), false, (*fact)(nil)
	there.each(func(i int) {
		switch f := o.facts[i]; {
		case over.has(i) || f.gone():
		case o.overruled(f) && row.Find(f.dot) == nil: // a merge has dropped the copy
		case f.op.code == opExpire && f.kind == causal.KindCount: // at level 2 it keeps the key alive
			v := row.Find(f.dot)
			found = found || v != nil && v.Flags&1 == 0
		case f.op.code == opIncrement:
			sum, found = sum+f.op.by, true
		case base == nil || f.newerValue(base):
			base = f
		}
	})
	if base != nil {
		text, _ := counted(causal.Row{Versions: []causal.Version{{Kind: base.kind, Payload: []byte(base.value)}}})
		n, _ := strconv.ParseInt(text, 10, 64)
		sum, found = sum+n, true
	}
	if !found {
		return ""
	}
	return strconv.FormatInt(sum, 10)
}

// counts checks that, without faults, counters return the same numbers as in Redis.
func (m *model) counts(op *operation) {
	have, there := m.numbers[op.key]
	r := &op.result
	switch op.code {
	case opGet:
		if r.Found() != there || there && string(r.Value) != strconv.FormatInt(have, 10) {
			m.w.fail("not Redis: GET op %d of %s answers %v %q instead of %d", op.id, op.key, r.Found(), r.Value, have)
		}
	case opSet:
		m.numbers[op.key], _ = strconv.ParseInt(op.value, 10, 64)
	case opDel:
		delete(m.numbers, op.key)
		if (r.Int == 1) != there {
			m.w.fail("not Redis: DEL op %d of %s answers %d", op.id, op.key, r.Int)
		}
	case opExpire:
		if (r.Int == 1) != there {
			m.w.fail("not Redis: EXPIRE op %d of %s answers %d", op.id, op.key, r.Int)
		}
	case opIncrement:
		// A coordinator that has space again uses its own row until it has synced the missed writes. Its increments are
		// still counted correctly.
		m.numbers[op.key] = have + op.by
		if r.Int != have+op.by && !m.w.cfg.fulls {
			m.w.fail("not Redis: INCRBY op %d of %s answers %d instead of %d", op.id, op.key, r.Int, have+op.by)
		}
	}
}

// seeReplaced records that an increment has seen the versions that it replaces.
func (o *oracle) seeReplaced(f *fact, before, after causal.Row) {
	for i := range before.Versions {
		if x := o.byDot[before.Versions[i].Dot]; x != nil && after.Find(x.dot) == nil {
			o.closure(x, &f.seen)
		}
	}
}

// withoutSeenCounts returns the row with deletions that record no counts.
func withoutSeenCounts(row causal.Row) causal.Row {
	row.Versions = slices.Clone(row.Versions)
	for i := range row.Versions {
		if v := &row.Versions[i]; v.Kind == causal.KindTombstone {
			v.Payload = nil
		}
	}
	return row
}

// counting reports whether a command adds to a number.
func counting(code types.Code) bool {
	return strings.Contains(code.Command().Name, "incr") || strings.Contains(code.Command().Name, "decr")
}
