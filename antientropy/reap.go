package antientropy

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// Remains is where deleted rows lie; see Store for the rules.
type Remains interface {
	Clocks
	Look(ref wire.Ref) (causal.Row, error)
	// Collect replaces a row by what is left of it (the zero Container: the row goes), without logging a dot, and raises
	// the replica's horizon over `over` in the same step.
	Collect(ref wire.Ref, left causal.Row, over causal.Vector)
	// Trim raises the replica's horizon over `to` and forgets the log entries at or below it, in one step.
	Trim(p ring.Partition, to causal.Vector)
	// Logged is how many log entries the partition has.
	Logged(p ring.Partition) int
	// Dead calls fn with rows that can be reaped of something (causal.Row.Due) at expired (unix ms): with each
	// when that has come to be, when it was written since, when stable covers the dot that fn answered, which the row
	// waits for, and when expired reaches the time that it answered. Who answers neither reaps the row. Up to limit
	// rows are looked at; more reports whether there are others. fn must not write; the row is valid during the call.
	Dead(p ring.Partition, expired int64, stable causal.Vector, limit int, fn DeadRow) (more bool)
	// Waiting is how many rows wait for a dot, about.
	Waiting(p ring.Partition) int
	// Recheck lets Dead show all dead rows of a partition again, whatever they wait for.
	Recheck(p ring.Partition)
	// Dying counts the rows, of all partitions, that were found to be dead or to expire at some time. It only grows.
	Dying() uint64
}

// DeadRow says until when a dead row is to be left alone; see Remains.Dead.
type DeadRow = func(slot ring.Slot, key []byte, row causal.Row) (waitsFor causal.Dot, until int64)

// GCConfig is in milliseconds and counts.
type GCConfig struct {
	Self       ring.NodeID
	Every      int64 // look this often at a partition in which something waits; at others ever less: see quietMost
	Partitions int   // looked at in one Tick
	Rows       int   // looked at in one Tick, and more when more die: see Tick
}

// GCStats counts since the machine was made, but for Waiting.
type GCStats struct {
	Collected uint64 // rows that went or lost tombstones
	Trimmed   uint64 // log entries forgotten
	Blocked   uint64 // times that a row could not be reaped yet
}

// Collector forgets what every owner of a partition holds durably: tombstones, expired versions, rows without a version,
// and log entries. A row is reaped when its whole vector is stable (see PeerClocks.Stable), not its dots alone: a dot that
// only the vector names may be of a version that some owner still has to take in, and the row is what will drop it. A
// row whose versions are all mortal has nothing to drop when they have ended: it goes then, whoever is away, and the
// horizon stays.
//
// It is not safe for concurrent use.
type Collector struct {
	cfg    GCConfig
	store  Remains
	puller *Syncer
	ring   *ring.Map
	rows   int    // looked at in one Tick
	dying  uint64 // as of the last Tick
	owed   int    // rows that must be looked at however little there is to be done: see Tick
	turns  []turn // by partition
	next   int
	trims  int   // where trimming goes on
	off    bool  // this node's clock cannot be trusted, or has not been compared yet
	drift  int64 // see Drift
	found  []found
	tells  bool       // see Tell
	ended  []wire.Ref // see Ended
	behind bool       // see Busy
	Stats  GCStats
}

// turn is when a partition is looked at, and what its rows wait for in vain.
type turn struct {
	due     int64
	trim    int64 // when the log is trimmed next
	told    int64 // what had expired by then was told
	quiet   uint
	blocked causal.Vector // what the vectors of rows that could not be reaped name above the bases of the own clock
	since   int64         // when blocked began
	// what blocked was when all rows were to be looked at again, until they are: the Retirer waits for an actor that
	// blocks without a break
	rechecked causal.Vector
	more      bool         // there was no room in it for some
	closing   causal.Actor // one that rows wait to see closed, 0: none; see hinted
}

type found struct {
	slot ring.Slot
	key  []byte
	over causal.Vector // nil: nobody needs to hear of it
}

// NewCollector makes a reaper without a ring map. The puller tells it of the other owners' clocks, and is told when it
// waits for one. Until ClockOff says that this node's clock is right nothing has expired for it.
func NewCollector(cfg GCConfig, store Remains, puller *Syncer) *Collector {
	return &Collector{cfg: cfg, store: store, puller: puller, rows: cfg.Rows, off: true}
}

// Pace makes each Tick do only share parts in of of its full work.
func (m *Collector) Pace(share, of int) { m.rows = max(1, m.cfg.Rows*share/of) }

// ClockOff says that this node's clock is so far off that it must not decide what has expired, nor how old a tombstone
// is: such as are to be left alone until a time stay until it is right.
func (m *Collector) ClockOff(off bool) { m.off = off }

// Drift says by how many ms the machine's wall clock, which expiry goes by, is ahead of the time that steps are told.
// When the clock was set back, all dead rows are looked at again: some were to be left alone until a time by it that is
// far away now.
func (m *Collector) Drift(ms int64) {
	back := ms < m.drift-skewMargin
	if m.drift = ms; !back {
		return
	}
	for p := range m.turns {
		if m.store.Replica(ring.Partition(p)) != nil {
			m.store.Recheck(ring.Partition(p))
		}
	}
}

// Tell says whether anybody wants to know of keys that expire from now on.
func (m *Collector) Tell(now int64, on bool) {
	if on && !m.tells {
		for i := range m.turns {
			m.turns[i].told = now + m.drift - skewMargin
		}
	}
	m.tells = on
}

// Ended are keys whose last value has expired, since the last Reset. Each is told once, a second or two afterwards;
// twice perhaps when very many expire together.
func (m *Collector) Ended() []wire.Ref { return m.ended }

// Install makes r the ring map. The puller has it already. What rows are known to wait for stays known: the store does
// not show them again before that has come, and the Retirer must hear of it.
func (m *Collector) Install(now int64, r *ring.Map) {
	was := m.turns
	m.ring, m.turns, m.next, m.trims, m.dying = r, make([]turn, r.Q), 0, 0, m.store.Dying()
	for i := range m.turns {
		if len(was) == len(m.turns) {
			m.turns[i].blocked, m.turns[i].since, m.turns[i].more = was[i].blocked, was[i].since, was[i].more
			m.turns[i].closing = was[i].closing
		}
		m.turns[i].due, m.turns[i].trim, m.turns[i].told = now, now, now+m.drift-skewMargin
	}
}

// Blocking lists, per actor, the highest seq that a row which waits to be reaped names and the own clock does not
// reach.
func (m *Collector) Blocking(p ring.Partition) causal.Vector {
	if int(p) >= len(m.turns) {
		return nil
	}
	return m.turns[p].blocked.Join(m.turns[p].rechecked)
}

// mostOwed is how many times Rows may be looked at in one Tick for the sake of those that are owed.
const mostOwed = 4

// Tick looks at the partitions whose turn it is. However little background work there is to be, each row that was
// written to die is owed two looks, one when it has died and one when all owners know: else the dead would become ever
// more.
func (m *Collector) Tick(now int64) {
	m.behind = false
	if m.store.Full() {
		return
	}
	forgotten := m.Stats.Trimmed + m.Stats.Collected
	full := m.trim(now)
	dying := m.store.Dying()
	m.owed += 2 * int(dying-m.dying)
	m.dying = dying
	rows := max(m.rows, min(m.owed, mostOwed*m.cfg.Rows))
	left := m.look(now, rows)
	m.owed = max(0, m.owed-(rows-left))
	m.behind = (full || left == 0) && m.Stats.Trimmed+m.Stats.Collected > forgotten
}

// Busy reports whether the last Tick forgot something and did all that one may: the next should come soon. An owner
// that coordinates nothing is written to as much as the others, and falls behind if it takes its time.
func (m *Collector) Busy() bool { return m.behind }

// look looks at up to so many rows and returns how many are left.
func (m *Collector) look(now int64, rows int) int {
	left := m.cfg.Partitions
	if m.tells {
		left *= 8
	}
	for range m.turns {
		if left == 0 || rows <= 0 {
			return max(0, rows)
		}
		if m.next >= len(m.turns) {
			m.next = 0
		}
		p := ring.Partition(m.next)
		t := &m.turns[p]
		if t.quiet > 0 && now < t.due && m.store.Logged(p) > 0 { // it was written to
			t.quiet, t.due = 0, min(t.due, now+m.cfg.Every)
		}
		if now >= t.due && m.ring.Position(p, m.cfg.Self) >= 0 {
			left--
			var more bool
			if rows, more = m.lookAt(now, p, t, rows); more {
				return max(0, rows)
			}
		}
		m.next++
	}
	return rows
}

// lookAt looks at dead rows of a partition.
func (m *Collector) lookAt(now int64, p ring.Partition, t *turn, rows int) (left int, more bool) {
	rep := m.store.Replica(p)
	if rep == nil {
		t.due = now + m.cfg.Every
		return rows, false
	}
	stable, _ := m.puller.lives.Stable(p)
	if left, more = m.reap(now, p, t, rep, stable, rows); more {
		return left, true
	}
	m.unblock(now, p, t, rep)
	if t.quiet = min(t.quiet+1, quietMost); m.store.Waiting(p) > 0 || m.store.Logged(p) > 0 {
		t.quiet = 0
		m.hurry(now, p)
	}
	t.due = now + m.cfg.Every<<t.quiet
	if m.tells {
		t.due = now + m.cfg.Every/2
	}
	return left, false
}

const (
	maxBlocking  = 64 // actors noted of a partition; those that are not will be once these are closed
	recheckAfter = 60 // intervals
)

// unblock forgets what the own clock has reached. All rows are looked at again when there was more to note, and when
// some of it stays for long: it may be of rows that are no more. So they are when an actor was closed for them.
func (m *Collector) unblock(now int64, p ring.Partition, t *turn, rep *causal.Replica) {
	t.blocked = slices.DeleteFunc(t.blocked, func(d causal.Dot) bool { return rep.Clock.Base(d.Actor) >= d.Seq })
	if t.rechecked = nil; len(t.blocked) > 0 && now-t.since >= recheckAfter*m.cfg.Every {
		t.rechecked = t.blocked
	}
	if t.rechecked != nil || len(t.blocked) < maxBlocking/2 && t.more ||
		t.closing != 0 && !m.puller.lives.mayBeHinted(p, t.closing) {
		t.blocked, t.more, t.closing = nil, false, 0
		m.store.Recheck(p)
	}
}

func (t *turn) block(now int64, d causal.Dot) {
	if len(t.blocked) == maxBlocking && t.blocked.Of(d.Actor) == 0 {
		t.more = true
		return
	}
	if len(t.blocked) == 0 {
		t.since = now
	}
	t.blocked = t.blocked.With(d)
}

func (m *Collector) reap(
	now int64, p ring.Partition, t *turn, rep *causal.Replica, stable causal.Vector, rows int,
) (left int, more bool) {
	expired := int64(0)
	if !m.off {
		expired = now + m.drift - skewMargin
	}
	m.found = m.found[:0]
	ended := len(m.ended)
	more = m.store.Dead(p, expired, stable, rows,
		func(slot ring.Slot, key []byte, row causal.Row) (causal.Dot, int64) {
			rows--
			isKey := func(r wire.Ref) bool { return r.Slot == slot && string(r.Key) == string(key) }
			// it may have died more than once
			if m.tells && endedSince(row, t.told, expired) && !slices.ContainsFunc(m.ended[ended:], isKey) {
				m.ended = append(m.ended, wire.Ref{Partition: p, Slot: slot, Key: slices.Clone(key)})
			}
			waitsFor, until, over := m.waits(now, p, t, rep, row, stable, expired)
			if waitsFor != (causal.Dot{}) {
				m.Stats.Blocked++
			}
			if waitsFor == (causal.Dot{}) && until == 0 {
				m.found = append(m.found, found{slot, slices.Clone(key), slices.Clone(over)})
			}
			return waitsFor, until
		})
	for i := range m.found {
		f := &m.found[i]
		row, err := m.store.Look(wire.Ref{Partition: p, Slot: f.slot, Key: f.key})
		if err != nil {
			continue // a comparison will see to it
		}
		kept := living(row.Outline(), expired)
		// a large collection goes as a whole
		if len(kept.Versions) == 0 || !row.Large() && len(kept.Versions) < len(row.Versions) {
			m.store.Collect(wire.Ref{Partition: p, Slot: f.slot, Key: f.key}, kept, f.over)
			m.Stats.Collected++
		}
	}
	clear(m.found)
	if !more && expired > 0 {
		t.told = expired
	}
	return rows, more
}

// waits says what a dead row waits for: a dot that not all owners have, and a time. Neither: it is to be reaped, and
// the horizon rises over that vector.
func (m *Collector) waits(
	now int64, p ring.Partition, t *turn, rep *causal.Replica, row causal.Row, stable causal.Vector,
	expired int64,
) (dot causal.Dot, until int64, over causal.Vector) {
	for _, d := range row.Vector {
		if !stable.Covers(d) {
			dot = d
		}
		if rep.Clock.Base(d.Actor) < d.Seq {
			t.block(now, d)
		}
	}
	if dot == (causal.Dot{}) && remembers(row, expired) {
		if until = countsUntil(row, expired); until != 0 {
			return dot, until, nil
		}
		if dot = m.unheard(p, rep); dot == (causal.Dot{}) {
			dot = m.hinted(now, p, t, rep, row)
		}
		if rep.Clock.Base(dot.Actor) < dot.Seq {
			t.block(now, dot)
		}
	}
	if dot == (causal.Dot{}) {
		return dot, young(row, expired), row.Vector
	}
	switch until = rep.EndsAt(row); {
	case until != 0 && until <= expired:
		return causal.Dot{}, 0, nil // nobody needs to hear of it
	case !m.puller.lives.away(p): // they will say soon that they have it
		return dot, 0, nil
	}
	return dot, until, nil
}

// young is when the newest tombstone of a row was written (unix ms), if that is less than skewMargin ago, else 0.
// Whoever takes a lock next is to be told a later time than who had it, also where clocks differ, and learns that from
// what removed it. What a clock has written that was far ahead is not waited for.
func young(row causal.Row, expired int64) (at int64) {
	for i := range row.Versions {
		if v := &row.Versions[i]; v.Kind == causal.KindTombstone && int64(v.HLC>>16) > expired &&
			int64(v.HLC>>16) < expired+3*skewMargin {
			at = max(at, int64(v.HLC>>16))
		}
	}
	return at
}

// endedSince reports whether the last value of a row ended in that time.
func endedSince(row causal.Row, since, by int64) bool {
	last := int64(0)
	for i := range row.Versions {
		v := &row.Versions[i]
		if v.Live(by) {
			return false
		}
		if !v.Mortal || v.Kind != causal.KindTombstone {
			last = max(last, v.Expiry)
		}
	}
	return last > since
}

// remembers reports whether the row holds a version that is over and knows what it had seen of counts.
func remembers(row causal.Row, expired int64) bool {
	return slices.ContainsFunc(row.Versions, func(v causal.Version) bool { return v.Counts() && dead(&v, expired) })
}

// A row that remembers what it had seen of counts is needed while a count is part of a key that lives: that may be one
// of those, grown meanwhile, and the next write to the key joins them. And it is needed while such a count may be on
// its way here.

// countsUntil is when the first ends of what lives beside a count, unix ms; 0: there is no count, or nothing lives.
func countsUntil(row causal.Row, expired int64) int64 {
	counts := func(v causal.Version) bool { return v.Kind == causal.KindCount }
	if left := living(row, expired); slices.ContainsFunc(row.Versions, counts) && !left.Empty() {
		return left.Due()
	}
	return 0
}

// hinted is the next dot of an ended life that such a row names, none when all of those are closed. Its last count may
// be left in a hint alone, of which no owner's clock tells; the Retirer waits for hints.
// All of them block, so that one survey closes them together.
func (m *Collector) hinted(
	now int64, p ring.Partition, t *turn, rep *causal.Replica, row causal.Row,
) (first causal.Dot) {
	for _, d := range row.Vector {
		if !m.puller.lives.mayBeHinted(p, d.Actor) {
			continue
		}
		d.Seq = rep.Clock.Base(d.Actor) + 1
		if t.block(now, d); first == (causal.Dot{}) {
			first, t.closing = d, d.Actor
		}
	}
	return first
}

// unheard is a dot that such a row waits for, none when all counts have come. Who has the memory adds it to what it
// writes, so only what an owner had before it had the row may be one that is still to come; and since all have the row
// durably, their durable clocks tell of that.
func (m *Collector) unheard(p ring.Partition, rep *causal.Replica) causal.Dot {
	for _, peer := range m.ring.OwnersOf(p) {
		c := m.puller.lives.Durable(p, peer)
		if c == nil || rep.Clock.Covers(c) {
			continue
		}
		for _, e := range c.Entries() {
			if base := rep.Clock.Base(e.Actor); base < c.Max(e.Actor) {
				return causal.Dot{Actor: e.Actor, Seq: base + 1}
			}
		}
	}
	return causal.Dot{}
}

func dead(v *causal.Version, expired int64) bool {
	return v.Kind == causal.KindTombstone || v.Expiry != 0 && v.Expiry <= expired
}

// living is the row without tombstones and what expired by then; the zero Container when nothing is left. What is left
// keeps the vector: it still says what those had seen. What says when elements end stays while one lives: an older one
// may still come from a hint or a former owner, which know nothing of it, and must end as the others do, and alike at
// all owners.
func living(row causal.Row, expired int64) causal.Row {
	var out causal.Row
	elements := slices.ContainsFunc(row.Versions, func(v causal.Version) bool {
		return v.Kind.Element() && !dead(&v, expired)
	})
	for i := range row.Versions {
		if v := &row.Versions[i]; !dead(v, expired) || elements && v.Ending() {
			out.Versions = append(out.Versions, *v)
		}
	}
	if len(out.Versions) > 0 {
		out.Vector = row.Vector
	}
	return out
}

// hurry asks those for their durable clocks which, as far as remembered, lack something that is durable here.
func (m *Collector) hurry(now int64, p ring.Partition) {
	own := m.store.Durable(p)
	if own == nil {
		return
	}
	for _, peer := range m.ring.OwnersOf(p) {
		if c := m.puller.lives.Durable(p, peer); peer != m.cfg.Self && (c == nil || !c.Covers(own)) {
			m.puller.Hurry(now, p, peer)
		}
	}
}

// Up, Down, Step and Outs make it a part: it says nothing itself.
func (m *Collector) Up(int64, ring.NodeID)                {}
func (m *Collector) Down(int64, ring.NodeID)              {}
func (m *Collector) Step(int64, ring.NodeID, []wire.Item) {}
func (m *Collector) Outs() []Out                          { return nil }

// Reset empties Ended.
func (m *Collector) Reset() {
	clear(m.ended)
	m.ended = m.ended[:0]
}
