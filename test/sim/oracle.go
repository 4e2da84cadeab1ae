package sim

import (
	"fmt"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// set is a set of facts by number.
type set []uint64

func (s set) has(i int) bool { return i/64 < len(s) && s[i/64]&(1<<(i%64)) != 0 }

func (s *set) add(i int) {
	for len(*s) <= i/64 {
		*s = append(*s, 0)
	}
	(*s)[i/64] |= 1 << (i % 64)
}

func (s *set) join(o set) {
	for len(*s) < len(o) {
		*s = append(*s, 0)
	}
	for i, x := range o {
		(*s)[i] |= x
	}
}

func (s set) meets(o set) bool {
	for i := range min(len(s), len(o)) {
		if s[i]&o[i] != 0 {
			return true
		}
	}
	return false
}

// each calls f for the members in order.
func (s set) each(f func(int)) {
	for i, x := range s {
		for b := 0; x != 0; b++ {
			if x&1 != 0 {
				f(i*64 + b)
			}
			x >>= 1
		}
	}
}

// fact is one version that was written: known from the moment its coordinator stores or proposes it.
type fact struct {
	n         int
	dot       causal.Dot
	key       string // "" for a flush
	op        *operation
	kind      causal.Kind
	flush     bool
	expires   bool
	expiry    int64 // unix ms, 0: none
	isTTL     bool  // it is a TTL version
	reach     causal.Reach
	value     string
	hlc       uint64
	at        int64  // when it was written
	since     uint64 // of an element: see seeElement
	seen      set    // every fact that it had seen, and all that those had seen
	acked     bool
	ackedAt   int64
	shown     bool // a read with R owners has returned it
	shownAt   int64
	shownIn   int  // the site of that read
	killed    bool // a delete, a flush or a version that can expire has seen it
	collected bool
	forgotten bool          // a node has collected it with a mortal row; others may still have it
	void      bool          // declared to exist nowhere
	withdrawn bool          // by the operation itself, so it was never acknowledged
	lost      int           // crashes that destroyed a copy of it
	lostIn    [4]int        // the same by site
	goneFrom  [4]bool       // by site: the loss of a majority has left it no copy
	broken    set           // nodes that had it durably, may have reported that, and lost or restored their disk
	dropped   *causal.Clock // by a flush
	dead      bool          // the final check has found it gone
	want      int           // copies that were promised

	proposed bool // it was sent to a vote before it was stored
	stored   bool // by any node
	accepted bool // another owner stored it before its coordinator did
	voided   bool // a proposal that its coordinator has given up, because every owner refused it

	lineage
	heritage
	shedding
	succession
}

// gone reports whether the fact itself is the absence of a value.
func (f *fact) gone() bool { return f.flush || f.kind == causal.KindTombstone }

// oracle records the history of a world without compression. A write has seen the versions that it found, and all that
// those had seen. The oracle never consults vectors or clocks, except in flush.
type oracle struct {
	w          *World
	facts      []*fact
	allFlushes []*fact
	endings    map[string]*fact   // by key: the newest TTL version
	expires    map[string][]*fact // by key: the versions that EXPIRE wrote for a counter or a collection
	ttlCleared map[string]uint64  // by key: the HLC of the newest write that leaves it without a TTL in Redis
	evictions  map[string][]*fact // by key: the evictions that began a generation
	byDot      map[causal.Dot]*fact
	byValue    map[string][]*fact
	// beside holds, by context, the facts that rows held besides the listed siblings when that context was made.
	beside   map[string]set
	horizons map[ring.Partition]causal.Actor // the highest so far
	hiding   map[string][]causal.Vector      // by key: the vectors of the rows in beside
	maps     map[uint64][]byte

	numbers      map[string]bool   // keys with increments, of which a plain read returns no single version
	counterBegan map[string]uint64 // by key: the HLC of the newest increment that found no value
}

func newOracle(w *World) *oracle {
	return &oracle{
		w: w, byDot: map[causal.Dot]*fact{}, endings: map[string]*fact{}, byValue: map[string][]*fact{},
		beside: map[string]set{}, hiding: map[string][]causal.Vector{}, horizons: map[ring.Partition]causal.Actor{},
		expires: map[string][]*fact{}, ttlCleared: map[string]uint64{}, evictions: map[string][]*fact{},
		maps: map[uint64][]byte{}, numbers: map[string]bool{}, counterBegan: map[string]uint64{},
	}
}

func (o *oracle) closure(f *fact, into *set) {
	into.join(f.seen)
	into.add(f.n)
}

// flushes returns the flushes that a replica has applied. A flush has seen all that it dropped.
func (o *oracle) flushes(r *replica) (out []*fact) {
	if r.Flushed.IsZero() {
		return nil
	}
	for _, f := range o.allFlushes { // its log entry may be trimmed
		if r.Clock.Contains(f.dot) && r.Flushed.Covers(f.dropped) {
			out = append(out, f)
		}
	}
	return out
}

// looked records the versions of a row other than live values. A client that gets the row's vector as a context has
// seen those too.
func (o *oracle) looked(d *disk, p ring.Partition, key string, row causal.Row) {
	if !o.w.cfg.contexts || len(row.Vector) == 0 {
		return
	}
	flushes := o.flushes(d.live[p])
	hidden := slices.ContainsFunc(row.Versions, func(v causal.Version) bool {
		return v.Kind == causal.KindTombstone || v.Expiry != 0
	})
	if !hidden && len(flushes) == 0 {
		return
	}
	name := contextName(key, causal.Context{Vector: row.Vector})
	s, known := o.beside[name]
	if !known {
		o.hiding[key] = append(o.hiding[key], slices.Clone(row.Vector))
	}
	for i := range row.Versions {
		if v := &row.Versions[i]; v.Kind == causal.KindTombstone || v.Expiry != 0 {
			if f := o.byDot[v.Dot]; f != nil {
				o.closure(f, &s)
			}
		}
	}
	for _, f := range flushes {
		o.closure(f, &s)
	}
	o.beside[name] = s
}

func contextName(key string, ctx causal.Context) string {
	return key + "\x00" + string(ctx.Append(nil))
}

// contextSeen returns the facts that a context from VGET has seen.
func (o *oracle) contextSeen(key string, context []byte, listed []types.Sibling) set {
	var s set
	for i := range listed {
		if f := o.byDot[listed[i].Dot]; f != nil {
			o.closure(f, &s)
		}
	}
	if len(context) <= 16 {
		return s
	}
	ctx, err := causal.DecodeContext(context[:len(context)-16])
	if err != nil {
		return s
	}
	vector := ctx.Vector.Join(ctx.Dots) // those of a counter
	hidden, stored := o.beside[contextName(key, causal.Context{Vector: vector})]
	s.join(hidden)
	if !stored && o.w.cfg.fulls {
		// A node whose disk is full answers the merge of several owners' rows, which no disk has held.
		for _, part := range o.hiding[key] {
			if vector.CoversAll(part) {
				s.join(o.beside[contextName(key, causal.Context{Vector: part})])
			}
		}
	}
	return s
}

// put is called with every row that a node stores.
func (o *oracle) put(d *disk, p ring.Partition, key []byte, before, after causal.Row, dots []causal.Dot) {
	r := d.live[p]
	before, after = before.Unpacked(), after.Unpacked()
	for _, dot := range dots {
		op := o.w.nodes[d.node].opOf(key)
		f := o.byDot[dot]
		if v := after.Find(dot); f == nil && v != nil && v.Kind == causal.KindTombstone && v.Origin != nil {
			o.noteBurial(d, p, string(key), v, after)
		} else if dot.Actor == r.ActorID && (f == nil || !f.proposed && op != nil && f.op != op) {
			o.create(d, r, op, string(key), dot, before, after)
		}
	}
	o.noteStored(d, after)
	o.checkVersions(d, string(key), after)
	o.checkRow(d, r, string(key), before, after)
	o.checkTTL(d, string(key), after)
}

// create records a new version from the coordinator's own store.
func (o *oracle) create(
	d *disk, r *replica, op *operation, key string, dot causal.Dot, before, after causal.Row,
) {
	v := after.Find(dot)
	if op == nil || v == nil {
		o.w.fail("invention: node %d stores its own new dot %s of key %s outside of an operation",
			d.node, o.name(dot), key)
		return
	}
	if f := o.byDot[dot]; f != nil {
		o.w.fail("dot issued twice: %s of op %d (%s) and again by op %d on node %d",
			o.name(dot), f.op.id, f.value, op.id, d.node)
		return
	}
	f := &fact{
		n: len(o.facts), dot: dot, key: key, op: op, kind: v.Kind, value: string(v.Payload), hlc: v.HLC,
		expires: v.Expiry != 0, expiry: v.Expiry, at: o.w.now,
	}
	o.endElements(f, v)
	o.noteHeld(f, after)
	o.noteTTL(f, before, after)
	for _, x := range o.flushes(r) {
		o.closure(x, &f.seen)
	}
	o.checkNotYetDropped(f, op.partition)
	beside := 0
	for i := range after.Versions {
		if x := &after.Versions[i]; x.Dot != dot && !x.IsTTL() && !x.IsEviction() { // these survive any write
			beside++
		}
	}
	switch {
	case v.Kind.Element(), op.collection != nil:
		o.seeElement(f, before, after)
	case v.Kind == causal.KindCount: // there may be a string beside it
		o.seeReplaced(f, before, after)
	case op.code == types.EndCollection:
		o.seeEnded(f, after)
	case op.code == opKeep:
		f.seen.join(op.seen)
	case op.code == opExpire, op.code == opPersist, (op.any || op.conditional()) && beside > 0:
		o.seeSame(f, before, after, v)
	case op.code == opVSet, op.code == opVDel:
		f.seen.join(op.seen)
		o.checkDiscarded(d, f, before, after)
	default:
		for i := range before.Versions {
			if x := o.byDot[before.Versions[i].Dot]; x != nil && after.Find(x.dot) == nil { // when elements end stays
				o.closure(x, &f.seen)
			}
		}
	}
	o.noteLineage(d, f, v, before, after)
	o.noteHeritage(d, r, f, v, before)
	// The write was withdrawn after a lost vote.
	if x := op.newest(key); x != nil && f.gone() && !f.isTTL && (beside > 0 || op.token != "") && !x.gone() {
		f.withdrawn, x.withdrawn = true, true
	}
	o.add(f)
	o.w.nodes[d.node].fresh = append(o.w.nodes[d.node].fresh, dot)
	if as := op.collection; as != nil && as.renews && op.code == as.add && f.kind.Element() {
		o.checkRenewed(f, before)
		return
	}
	if f.isTTL { // any write may have to close or replace the TTL version of a collection
		return
	}
	wrote := op.values()
	again := op.code == opSet && len(wrote) == 2 && f.seen.has(wrote[0].n) // a retry over unseen versions
	if len(wrote) > 1 && op.code != opExpire && op.code != opPersist && !again && !op.any && !op.conditional() {
		o.w.fail("one operation, two dots: op %d made %d", op.id, len(op.facts))
	}
}

// seeSame records what a TTL change has seen. It replaces only versions with the same value, and all TTL versions but
// the newest. A deadline in the past deletes all versions. Expired elements are removed, or they would get the new TTL.
func (o *oracle) seeSame(f *fact, before, after causal.Row, v *causal.Version) {
	for i := range before.Versions {
		b := &before.Versions[i]
		if after.Find(b.Dot) != nil {
			continue
		}
		outdated := b.IsTTL() &&
			slices.ContainsFunc(after.Versions, func(x causal.Version) bool { return x.IsTTL() && x.HLC >= b.HLC })
		over := b.Kind.Element() && !b.Live(o.w.latestClock())
		same := string(b.Payload) == string(v.Payload) && b.Kind == v.Kind
		if outdated || over || same || v.Kind == causal.KindTombstone {
			if x := o.byDot[b.Dot]; x != nil {
				o.closure(x, &f.seen)
			}
		}
	}
}

// flush records a range tombstone. It has seen the dots of its clock, which is an exact set (package causal tests
// clocks against explicit sets). flush checks that some replica has processed each of them.
func (o *oracle) flush(d *disk, p ring.Partition, dot causal.Dot, dropped *causal.Clock) {
	if f := o.byDot[dot]; f != nil {
		o.checkDropped(d, f, dropped)
		return
	}
	f := &fact{
		n: len(o.facts), dot: dot, op: o.w.flushing, flush: true, kind: causal.KindTombstone, dropped: dropped,
		at: o.w.now,
	}
	if f.op == nil || d.live[p].ActorID != dot.Actor {
		o.w.fail("invention: node %d stores a flush that nobody asked for", d.node)
		return
	}
	for _, x := range o.facts {
		if dropped.Contains(x.dot) {
			o.closure(x, &f.seen)
			// An owner may lose dots after it has reported its clock.
			if x.lost == 0 && !o.processedSomewhere(p, x.dot) {
				o.w.fail("flush drops the unseen: %s, which no owner has processed", o.name(x.dot))
			}
		}
	}
	o.add(f)
}

// checkDropped checks that a flush drops only versions that it had seen, wherever it arrives.
func (o *oracle) checkDropped(d *disk, f *fact, dropped *causal.Clock) {
	for _, x := range o.facts {
		if x != f && dropped.Contains(x.dot) && !f.seen.has(x.n) {
			o.w.fail("flush drops the unseen: %s (%s) on node %d, flush %s of op %d had not seen it",
				o.name(x.dot), x.value, d.node, o.name(f.dot), f.op.id)
		}
	}
}

// checkNotYetDropped checks that no flush drops a later write.
func (o *oracle) checkNotYetDropped(f *fact, p ring.Partition) {
	for _, n := range o.w.nodes {
		if r := n.disk.live[p]; r != nil && r.Flushed.Contains(f.dot) {
			o.w.fail("flush drops the unseen: %s is new, and node %d drops it already", o.name(f.dot), n.index)
		}
	}
}

func (o *oracle) processedSomewhere(p ring.Partition, dot causal.Dot) bool {
	for _, n := range o.w.nodes {
		if r := n.disk.live[p]; r != nil && r.Clock.Contains(dot) {
			return true
		}
	}
	return false
}

func (o *oracle) add(f *fact) {
	f.want = o.w.promised(f.op.partition)
	o.facts = append(o.facts, f)
	o.byDot[f.dot] = f
	o.numbers[f.key] = o.numbers[f.key] || f.kind == causal.KindCount || f.kind == causal.KindOverCounts ||
		f.op.code == opIncrement
	if f.flush {
		o.allFlushes = append(o.allFlushes, f)
	}
	if f.value != "" {
		o.byValue[f.value] = append(o.byValue[f.value], f)
	}
	f.op.facts = append(f.op.facts, f)
	if f.op.done && f.op.status != wire.OK && f.op.status != wire.Uncertain {
		o.w.fail("written after a refusal: op %d was answered with status %d and wrote %s",
			f.op.id, f.op.status, o.name(f.dot))
	}
	if f.gone() || f.expires {
		f.seen.each(func(i int) { o.facts[i].killed = true })
	}
	if o.w.verbose != nil {
		o.w.trace("  fact %d: %s op %d key %s value %q seen %v",
			f.n, o.name(f.dot), f.op.id, f.key, f.value, f.seen.list())
	}
}

// collect records that a tombstone and the facts that it had seen are gone for good, because every owner has it
// durably.
func (o *oracle) collect(f *fact) {
	f.collected = true
	f.seen.each(func(i int) { o.facts[i].collected = true })
}

func (s set) list() (out []int) {
	s.each(func(i int) { out = append(out, i) })
	return out
}

// name formats a dot as its actor's node, the actor's number, and the seq.
func (o *oracle) name(d causal.Dot) string {
	if l, ok := o.w.actors[d.Actor]; ok {
		return fmt.Sprintf("%c%d:%d", 'A'+l.node, l.n, d.Seq)
	}
	return fmt.Sprintf("?%x:%d", uint64(d.Actor), d.Seq)
}

func (o *oracle) names(c causal.Row) string {
	s := "{"
	for i := range c.Versions {
		s += o.name(c.Versions[i].Dot)
		if c.Versions[i].Kind == causal.KindTombstone {
			s += "†"
		}
		s += " "
	}
	s += "|"
	if h := c.Vector.Horizon(); h != 0 {
		s += " <" + o.name(causal.Dot{Actor: h})
	}
	for _, d := range c.Vector.Dots() {
		s += " " + o.name(d)
	}
	return s + "}"
}
