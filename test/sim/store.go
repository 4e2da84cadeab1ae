package sim

import (
	"maps"
	"slices"

	"shoal/antientropy"
	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// replica is one partition replica in memory.
type replica struct {
	causal.Replica
	rows      map[string]causal.Row
	corrupted map[string]bool     // rows that cannot be read
	log       []wire.LogEntry     // by dot
	shown     map[string]deadWait // dead rows reported since they were put: see Dead
}

func newReplica(actor causal.Actor) *replica {
	return &replica{
		Replica: causal.Replica{ActorID: actor}, rows: map[string]causal.Row{}, corrupted: map[string]bool{},
		shown: map[string]deadWait{},
	}
}

func (r *replica) clone() *replica {
	c := &replica{
		Replica: r.Replica, rows: make(map[string]causal.Row, len(r.rows)), corrupted: maps.Clone(r.corrupted),
		log: slices.Clone(r.log), shown: map[string]deadWait{},
	}
	c.Clock, c.Flushed = r.Clock.Clone(), r.Flushed.Clone()
	for k, v := range r.rows { // order-free: a copy
		c.rows[k] = v
	}
	return c
}

func (r *replica) record(e wire.LogEntry) {
	i, found := slices.BinarySearchFunc(r.log, e.Dot,
		func(x wire.LogEntry, d causal.Dot) int { return x.Dot.Compare(d) })
	if !found {
		r.log = slices.Insert(r.log, i, e)
	}
}

// state is the part of a disk that a crash may roll back.
type state []*replica // by partition, nil where there is none; the last: see hints

func (s state) clone() state {
	out := make(state, len(s))
	for i, r := range s {
		if r != nil {
			out[i] = r.clone()
		}
	}
	return out
}

// change is one call of the store, to be repeated on another layer.
type change struct {
	kind      changeKind
	tick      int
	partition ring.Partition
	slot      ring.Slot
	key       string
	row       causal.Row
	wrote     causal.Row // the delta of the put, if a log would store one
	dots      []causal.Dot
	clock     *causal.Clock
	actor     causal.Actor
	watermark causal.Vector
	flushed   *causal.Clock
	on        bool
	learner   causal.Learner
}

type changeKind uint8

const (
	changePut changeKind = iota
	changeMark
	changeFlush
	changeAdopt
	changeCollect
	changeActor
	changeCorrupt
	changeHint
	changeTrim
	changeFullSync
	changeLearner
	changeDrop
)

func (s state) apply(c *change) {
	if c.kind == changeHint {
		s.applyHint(c)
		return
	}
	r := s[c.partition]
	if c.kind == changeDrop {
		s[c.partition] = nil
		return
	}
	if c.kind == changeLearner {
		if r == nil {
			r = newReplica(c.actor)
			s[c.partition] = r
		}
		r.Learner, r.Syncing = c.learner, c.learner != causal.NoLearner
		if c.actor != 0 {
			r.ActorID, r.Seq = c.actor, 0
		}
		return
	}
	if c.kind == changeActor || c.kind == changeFullSync {
		if r == nil {
			r = newReplica(c.actor)
			s[c.partition] = r
		}
		if c.kind == changeFullSync {
			r.Syncing, r.Learner = c.on, causal.NoLearner
		}
		r.ActorID, r.Seq = c.actor, 0
		return
	}
	if c.kind != changeMark {
		delete(r.shown, c.key)
	}
	switch c.kind {
	case changePut:
		r.rows[c.key] = c.row
		delete(r.corrupted, c.key)
	case changeCollect:
		delete(r.rows, c.key)
		if !c.row.Empty() {
			r.rows[c.key] = c.row
		}
		r.raiseWatermark(c.watermark)
	case changeCorrupt:
		delete(r.rows, c.key)
		r.corrupted[c.key] = true
	case changeAdopt:
		r.Clock.Union(c.clock)
		if c.flushed != nil {
			clear(r.shown)
			r.Flushed.Union(c.flushed)
		}
		r.raiseWatermark(c.watermark)
	case changeTrim:
		r.raiseWatermark(c.watermark)
	case changeFlush:
		clear(r.shown)
		r.Flush(c.clock)
		r.record(wire.LogEntry{Dot: c.dots[0], Dropped: c.clock})
	}
	for _, d := range c.dots {
		r.Clock.Add(d)
		if c.kind != changeFlush {
			r.record(wire.LogEntry{Dot: d, Slot: c.slot, Key: []byte(c.key), Change: c.wrote})
		}
	}
}

// raiseWatermark raises the GC watermark. The log returns no entry at or below it.
func (r *replica) raiseWatermark(to causal.Vector) {
	if len(to) == 0 {
		return
	}
	r.log = slices.DeleteFunc(r.log, func(e wire.LogEntry) bool { return to.Covers(e.Dot) })
	if !bug(WatermarkIgnored) && !bug(WatermarkNotRaised) {
		r.Watermark = r.Watermark.Join(to)
	}
}

// disk is a node's store: the current state, the synced state, and the changes between them.
type disk struct {
	hosted  map[ring.Partition]int64 // since when a replica has had no position
	w       *World
	node    int
	live    state
	synced  state
	tail    []change // applied to live, not to synced
	tick    int
	apart   bool // the current puts are in separate ticks, for a planted bug
	always  bool // sync at the end of each tick
	flushed bool // a flush in this tick: see coord.Store
	// These are durable at once, whatever the setting.
	ring     *ring.Map
	acceptor ring.AcceptorState
	full     bool // no room
	left     int  // changes that still fit

	last lastPut

	short    wire.DiskSpace // while there is room
	suspect  bool           // a tail may have been lost and not synced back, or a replica took a full sync
	replaces bool           // the node was made to replace another one
	untold   bool           // ... which the member that gave it the map did not know

	ranges    int                              // ranges requested; an occasional one is not ready
	lastClock map[ring.Partition]*causal.Clock // of a full sync's last range, for a planted bug
}

func (d *disk) do(c change) {
	d.room(c.kind)
	if d.w.cfg.reuses {
		c.row, c.wrote, c.watermark = owned(c.row), owned(c.wrote), slices.Clone(c.watermark)
	}
	c.tick = d.tick
	if d.apart {
		d.tick++
	}
	d.live.apply(&c)
	d.tail = append(d.tail, c)
}

func (d *disk) endTick() {
	d.tick++
	if d.always || d.flushed {
		d.sync()
		d.flushed = false
	}
}

// sweepFlushed removes the rows that flushes have emptied, as the engine does in the background.
func (d *disk) sweepFlushed() {
	if d.full {
		return
	}
	for p, r := range d.live {
		if r == nil || r.Flushed.IsZero() {
			continue
		}
		for _, key := range d.w.keys {
			row, ok := r.rows[key]
			if view := r.View(row); ok && len(view.Versions) == 0 && r.Flushed.CoversVector(view.Vector) {
				d.do(change{kind: changeCollect, partition: ring.Partition(p), key: key})
			}
		}
	}
}

func (d *disk) sync() {
	for i := range d.tail {
		d.synced.apply(&d.tail[i])
	}
	clear(d.tail)
	d.tail = d.tail[:0]
}

// afterLoss returns the state that remains if only the first ticks of the tail reached the disk.
func (d *disk) afterLoss(keep int) state {
	s := d.synced.clone()
	for i := range d.tail {
		if d.tail[i].tick >= keep {
			break
		}
		s.apply(&d.tail[i])
	}
	return s
}

func (d *disk) lose(left state) {
	d.synced, d.live = left, left.clone()
	d.tail = d.tail[:0]
}

// begin durably gives a partition's replica a new actor ID.
func (d *disk) begin(p ring.Partition) { d.beginAs(p, d.w.newActorID(d.node)) }

func (d *disk) beginAs(p ring.Partition, actor causal.Actor) {
	if r := d.live[p]; r != nil && bug(ActorReused) {
		return
	}
	d.do(change{kind: changeActor, partition: p, actor: actor})
	d.sync()
}

// The following methods implement member.Store.

// TailMayBeLost reports whether the last acknowledged writes may be missing.
func (d *disk) TailMayBeLost() bool { return d.suspect }

// KeepMap stores a ring map.
func (d *disk) KeepMap(r *ring.Map) bool {
	d.w.nodes[d.node].forgets(LeaseEndsWithMap)
	d.ring = r
	return true
}

// KeepAcceptor stores the node's promises and accepted values.
func (d *disk) KeepAcceptor(s *ring.AcceptorState) bool {
	d.acceptor = *s
	d.w.accepted(d.w.nodes[d.node], s)
	return true
}

func (d *disk) Touch([]wire.Ref) {}

func (d *disk) Replica(p ring.Partition) *causal.Replica {
	r := d.live[p]
	if r == nil {
		return nil
	}
	return &r.Replica
}

// checkSlot checks a Ref. This store finds a row by its key alone, but a node's would use another row.
func (d *disk) checkSlot(ref wire.Ref) {
	if slot := ring.SlotOf(ref.Key); ref.Slot != slot {
		d.w.fail("wrong slot: node %d uses key %s in slot %d instead of %d", d.node, ref.Key, ref.Slot, slot)
	}
}

func (d *disk) Row(ref wire.Ref) (causal.Row, error) {
	d.checkSlot(ref)
	r := d.live[ref.Partition]
	if r.corrupted[string(ref.Key)] {
		return causal.Row{}, errCorrupt
	}
	row := r.View(r.rows[string(ref.Key)])
	d.w.oracle.looked(d, ref.Partition, string(ref.Key), row)
	return d.lend(row), nil
}

// Look returns a collection or string in the large form, in worlds where all of them are large.
func (d *disk) Look(ref wire.Ref) (causal.Row, error) {
	if row, ok := d.w.nodes[d.node].unvalidatedRow(ref); ok {
		return row, nil
	}
	row, err := d.Row(ref)
	if d.w.cfg.grown {
		row = withText(row.ToLarge(1))
	}
	return d.w.nodes[d.node].staleRow(ref, row), err
}

func (d *disk) Put(ref wire.Ref, row causal.Row, dots []causal.Dot) {
	d.checkSlot(ref)
	r := d.live[ref.Partition]
	if d.w.cfg.later && d.node == 0 {
		laterFlags(row, r.ActorID, dots)
	}
	row, dots = mangleCopies(&r.Replica, row, dots)
	row = mangleEvictions(&r.Replica, row, dots)
	row = d.mangleContext(ref, row, dots)
	before := r.View(r.rows[string(ref.Key)])
	if row.Vector.Horizon() > before.Vector.Horizon() && len(dots) > 0 && dots[0].Actor == r.ActorID {
		d.w.stats.sealedWrites++
	}
	wrote, differs := row.DeltaTo(r.rows[string(ref.Key)].ToLarge(1))
	if !differs {
		wrote = causal.Row{}
	} else if wrote.IsPatch() {
		d.w.stats.patches++
	}
	flat := !row.HasTrees() && !d.w.cfg.grown
	row = row.Flat()
	d.last = lastPut{ref, r.rows[string(ref.Key)], row, dots, flat && len(dots) > 0 && !r.corrupted[string(ref.Key)]}
	d.do(change{
		kind: changePut, wrote: wrote, partition: ref.Partition, slot: ref.Slot, key: string(ref.Key), row: row,
		dots: slices.Clone(dots),
	})
	d.w.oracle.put(d, ref.Partition, ref.Key, before, r.View(row), dots)
	d.w.nodes[d.node].forgets(LeaseNotHonored)
	if f := d.w.nodes[d.node].front; f != nil && !bug(WaitersNotToldOfWrites) {
		f.waiters.Changed(ref.Key)
	}
	d.w.oracle.checkRestored(d, r, string(ref.Key), before, r.View(row), dots)
}

// Together needs no extra work, because a whole tick is atomic: see afterLoss.
func (d *disk) Together(f func()) {
	d.apart = bug(GroupStoredInTwoTicks)
	f()
	d.apart = false
}

func (d *disk) Mark(ref wire.Ref, dots []causal.Dot) {
	d.w.oracle.marked(d, dots)
	d.do(change{
		kind: changeMark, partition: ref.Partition, slot: ref.Slot, key: string(ref.Key), dots: slices.Clone(dots),
	})
}

func (d *disk) Flush(p ring.Partition, dot causal.Dot, dropped *causal.Clock) {
	c := dropped.Clone()
	d.flushed = true
	d.do(change{kind: changeFlush, partition: p, dots: []causal.Dot{dot}, clock: &c})
	d.w.oracle.flush(d, p, dot, &c)
	d.w.nodes[d.node].forgets(LeaseNotHonored)
}

func (d *disk) AdoptClock(p ring.Partition, c *causal.Clock) {
	d.w.oracle.checkSealed(d, p, c)
	clock := c.Clone()
	d.do(change{kind: changeAdopt, partition: p, clock: &clock})
}

func (d *disk) Log(p ring.Partition, lacks *causal.Clock, fn func(wire.LogEntry) bool) error {
	for _, e := range d.live[p].log {
		if compactLogs {
			e.Change = causal.Row{} // entries that have left the engine's segments have none
		}
		if !lacks.Contains(e.Dot) && !d.compacted(p, e) && !fn(e) {
			return nil
		}
	}
	return nil
}

// compactLogs lets all worlds compact their logs, as the engine does when an owner is down for long.
var compactLogs bool

// compacted reports whether an entry is omitted because its actor has written the key again. The engine waits for
// thousands of entries, but the simulator compacts at once.
func (d *disk) compacted(p ring.Partition, e wire.LogEntry) bool {
	return compactLogs && e.Dropped == nil && slices.ContainsFunc(d.live[p].log, func(x wire.LogEntry) bool {
		return x.Dot.Actor == e.Dot.Actor && x.Dot.Seq > e.Dot.Seq && x.Dropped == nil && string(x.Key) == string(e.Key)
	})
}

func (d *disk) Renew(p ring.Partition) error {
	d.begin(p)
	return nil
}

func (d *disk) EndDurably() error {
	d.sync()
	return nil
}

var errCorrupt = causal.ErrUnreadable

// Walk visits the rows as they are when it begins.
func (d *disk) Walk(p ring.Partition, _ bool) antientropy.Walk {
	w := &walk{d: d, r: d.live[p]}
	for _, key := range d.w.keys {
		if d.w.partition(key) == p {
			w.keys = append(w.keys, key)
		}
	}
	return w
}

type walk struct {
	d    *disk
	r    *replica
	keys []string
}

func (w *walk) Next(limit int, fn func(ring.Slot, []byte, causal.Row, error)) bool {
	for ; limit > 0 && len(w.keys) > 0; limit-- {
		key := []byte(w.keys[0])
		row, ok := w.r.rows[w.keys[0]]
		row = w.r.View(row)
		if bug(VectorNotHashed) || bug(RetireIgnoresVectors) {
			row = causal.Row{Versions: row.Versions}
		}
		if w.r.corrupted[w.keys[0]] {
			fn(ring.SlotOf(key), key, causal.Row{}, errCorrupt)
		} else if ok {
			fn(ring.SlotOf(key), key, w.d.stored(row), nil)
		}
		w.keys = w.keys[1:]
	}
	return len(w.keys) == 0
}

func (d *disk) Count(p ring.Partition, now int64) int64 {
	n := int64(0)
	r := d.live[p]
	for _, row := range r.rows { // order-free: a count
		if r.View(row).LiveCount(now) > 0 {
			n++
		}
	}
	return n
}

func (d *disk) CountSlot(ring.Slot, int64) int64 { return 0 }

func (d *disk) CountDatabase(ring.Partition, int, int64) (keys, expires, left int64) { return 0, 0, 0 }
