package sim

import (
	"cmp"
	"slices"

	"shoal/coord"
	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// scans is the workload of SCAN. Some clients write and delete keys, while others iterate over the keyspace in small
// pages and change nodes between pages. It checks that a complete iteration returns every key that existed throughout,
// and no key that was deleted before it began.
type scans struct {
	w       *World
	running [scanners]*scan
}

const scanners = 2 // the first clients; the others write

var opType = types.Named("type")

// scan is one iteration over the keyspace.
type scan struct {
	client  *client // nil for the final iteration
	begun   int64
	cursor  ring.Cursor
	at      *node           // the node that is asked for a page, nil between pages
	unsure  []string        // keys about which the owners disagreed, and which are still to be read
	listed  map[string]bool // keys in the pages
	found   map[string]bool // keys returned to the client
	excused map[string]bool // keys whose read may have had fewer than R owners
}

func shapeScan(c *Config, r *random) bool {
	c.keys, c.clients, c.load = r.between(5, 12), scanners+r.between(1, 2), min(c.load, 4000)
	return c.r+c.w > c.n && !c.force
}

func startScan(w *World) workload {
	w.numberKeys()
	return &scans{w: w}
}

func (s *scans) begin(c *client) *scan {
	return &scan{
		client: c, begun: s.w.now, listed: map[string]bool{}, found: map[string]bool{}, excused: map[string]bool{},
	}
}

func (s *scans) draw(c *client) []*operation {
	w := s.w
	if c.index >= scanners {
		return []*operation{w.newOp([]types.Code{opSet, opDel}[w.rand.below(2)], w.keys[w.rand.below(len(w.keys))])}
	}
	x := s.running[c.index]
	if x == nil || x.complete() {
		x = s.begin(c)
		s.running[c.index] = x
	}
	if len(x.unsure) > 0 {
		return []*operation{s.read(x)}
	}
	c.waiting++
	s.askPage(x, w.nodes[c.node])
	return nil
}

func (x *scan) complete() bool { return x.cursor == ring.CursorEnd && len(x.unsure) == 0 }

func (s *scans) askPage(x *scan, n *node) {
	w := s.w
	x.at = n
	n.later(func(now int64) {
		p := n.disk.ring.PartitionOfSlot(x.cursor.Slot())
		w.token++
		n.front.pages[w.token] = func(page coord.Page) { s.takePage(x, p, page) }
		n.front.lister.List(now, w.token, 0, p, x.cursor, w.rand.between(1, 5))
	})
}

func (s *scans) takePage(x *scan, p ring.Partition, page coord.Page) {
	w, n := s.w, x.at
	x.at = nil
	if x.client != nil {
		w.released(x.client)
	}
	w.hash(uint64(page.Status), uint64(page.Next), uint64(len(page.Keys)))
	if w.verbose != nil {
		w.trace("  node %d lists partition %d from %x: %+v", n.index, p, x.cursor, page)
	}
	if page.Status != wire.OK {
		if x.client == nil || !w.cfg.faults && !w.cfg.fulls && w.cfg.moves == 0 {
			w.fail("error without a fault: node %d answers SCAN with status %d", n.index, page.Status)
		}
		return
	}
	for _, k := range page.Keys {
		x.listed[string(k.Name)] = true
		if k.Sure {
			x.found[string(k.Name)] = true
		} else {
			x.unsure = append(x.unsure, string(k.Name))
		}
	}
	x.cursor = max(x.cursor, page.Next)
	if page.Done {
		_, last := n.disk.ring.SlotRange(p)
		x.cursor = ring.CursorAt(last + 1)
	}
	s.check(x)
}

// read decides with TYPE whether a key exists about which the owners disagreed, as package resp does.
//
// Known limit: without strict quorums, this read may be answered by fewer than R owners. It can then miss a key that
// the page had listed, and SCAN omits that key without an error (seed 4000000005178). The check excuses only this case.
func (s *scans) read(x *scan) *operation {
	op := s.w.newOp(opType, x.unsure[0])
	op.any = true
	before := s.sloppyReads()
	op.then = func() {
		if op.status == wire.OK {
			x.found[op.key], x.unsure = string(op.result.Value) != "none", x.unsure[1:]
			x.excused[op.key] = s.sloppyReads() != before
			s.check(x)
		}
	}
	return op
}

// sloppyReads counts the reads that fewer than R owners have answered.
func (s *scans) sloppyReads() (sum uint64) {
	for _, n := range s.w.nodes {
		sum += n.Coord.Stats.SloppyReads
	}
	return sum
}

func (s *scans) ended(*operation) {}

// crashed lets the clients go on that were waiting for a page of a node that has stopped.
func (s *scans) crashed(n *node) {
	for _, x := range s.running {
		if x != nil && x.at == n {
			x.at = nil
			s.w.released(x.client)
		}
	}
}

// check compares a complete iteration with the oracle's history.
func (s *scans) check(x *scan) {
	w, cfg := s.w, &s.w.cfg
	if !x.complete() {
		return
	}
	w.stats.scans++
	exact := cfg.quorumReads() || x.client == nil
	hints := !exact && (cfg.members > cfg.n || cfg.moves > 0) // a write that only a hint holds may be listed late
	var replaced set
	for _, f := range w.oracle.facts {
		if !f.acked || f.ackedAt >= x.begun {
			continue
		}
		replaced.join(f.seen)
		if !f.gone() && !f.killed && !hints && !x.found[f.key] && (exact || !x.excused[f.key]) {
			w.fail("missed by SCAN: key %s has existed since op %d (in a page: %t)", f.key, f.op.id, x.listed[f.key])
		}
	}
	for _, key := range w.keys {
		possible := func(f *fact) bool { return f.key == key && !f.gone() && (!exact || !replaced.has(f.n)) }
		if x.found[key] && !slices.ContainsFunc(w.oracle.facts, possible) {
			w.fail("deleted key in SCAN: %s had no value when the iteration began, or since", key)
		}
	}
}

// settled runs one more iteration, which must not meet an error.
func (s *scans) settled() {
	w := s.w
	x, all := s.begin(nil), w.members()
	for limit := w.now + 30_000; !x.complete() && w.broken == nil; w.advance(w.now + 5) {
		switch {
		case w.now > limit:
			w.fail("endless SCAN: an iteration of a healed cluster is at cursor %x after 30 s", x.cursor)
		case len(x.unsure) > 0:
			w.askAny(s.read(x))
		case x.at == nil:
			s.askPage(x, all[w.rand.below(len(all))])
		}
	}
}

// List implements coord.ListStore. Like the engine, it sometimes has to sort its rows first.
func (d *disk) List(
	p ring.Partition, from ring.Cursor, limit, _ int, now int64, fn func(ring.Cursor, []byte, causal.Kind),
) (next ring.Cursor, done bool, err error) {
	if d.w.rand.percent(5) {
		return from, false, nil
	}
	cursor := func(key string) ring.Cursor { return ring.CursorOf(ring.SlotOf([]byte(key)), []byte(key)) }
	r := d.live[p]
	keys := slices.DeleteFunc(slices.Clone(d.w.keys), func(key string) bool {
		_, stored := r.rows[key]
		return !stored && !r.corrupted[key] || cursor(key) < from
	})
	slices.SortFunc(keys, func(a, b string) int { return cmp.Compare(cursor(a), cursor(b)) })
	for i, key := range keys {
		if i == limit {
			return cursor(key), false, nil
		}
		if r.corrupted[key] {
			fn(cursor(key), []byte(key), causal.KindTombstone)
		} else if v := r.View(r.rows[key]).Visible(now); v != nil {
			fn(cursor(key), []byte(key), v.Kind)
		}
	}
	return from, true, nil
}
