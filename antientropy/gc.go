package antientropy

import (
	"cmp"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/invariant"
	"shoal/internal/wire"
	"shoal/ring"
)

// GCStore is the storage that the Collector needs. See Store for the contract.
type GCStore interface {
	Clocks
	Look(ref wire.Ref) (causal.Row, error)
	// Collect replaces a row with left, or deletes it if left is the zero Row, without logging a dot. It atomically
	// raises the replica's GC watermark to cover over.
	Collect(ref wire.Ref, left causal.Row, over causal.Vector)
	// Trim atomically raises the replica's GC watermark to cover to, and drops the log entries at or below it.
	Trim(p ring.Partition, to causal.Vector)
	// Logged returns the number of log entries of a partition.
	Logged(p ring.Partition) int
	// Dead calls fn with rows that contain garbage (causal.Row.GarbageAt) at the time expired (Unix ms). A row is
	// passed when it first qualifies, after each later write, when stable covers the dot that fn returned for it, and
	// when expired reaches the time that fn returned. If fn returns neither, the caller collects the row. Dead examines
	// up to limit rows, and more reports whether others remain. fn must not write, and the row is valid only during the
	// call. The first pass of an ordinary deletion may be put off until stable covers its dot
	// (causal.Replica.AwaitedDeletion).
	Dead(p ring.Partition, expired int64, stable causal.Frontier, limit int, fn DeadRow) (more bool)
	// Waiting returns the approximate number of rows that wait for a dot.
	Waiting(p ring.Partition) int
	// Recheck makes Dead pass all dead rows of a partition again, whatever they wait for.
	Recheck(p ring.Partition)
	// DeadOrExpiring returns the cumulative number of rows, in all partitions, that were found to be dead or to have a
	// TTL.
	DeadOrExpiring() uint64
}

// DeadRow returns the dot and the time that a dead row must wait for. See GCStore.Dead.
type DeadRow = func(slot ring.Slot, key []byte, row causal.Row) (waitsFor causal.Dot, until int64)

// GCConfig configures a Collector. Times are in milliseconds.
type GCConfig struct {
	Self       ring.NodeID
	Every      int64 // interval between visits to a partition with garbage; idle ones back off: see maxIdleShift
	Partitions int   // partitions visited per Tick
	Rows       int   // rows examined per Tick; more when garbage accumulates: see Tick
}

// GCStats holds the Collector's cumulative counters.
type GCStats struct {
	Collected uint64 // rows that were removed or lost tombstones
	Shed      uint64 // expired rows that lost their values while they wait
	Trimmed   uint64 // log entries dropped
	Blocked   uint64 // times that a row could not be collected yet
}

// Collector garbage-collects what every owner of a partition holds durably: tombstones, expired versions, empty rows
// and log entries. A row is collected only when its entire vector is stable (see PeerClocks.Stable), not just its dots.
// A dot that appears only in the vector may belong to a version that some owner has yet to receive, and the row is
// needed to discard that version. A row whose versions are all mortal has nothing to discard once they expire, so it is
// removed even while owners are down, without raising the GC watermark.
//
// A Collector is not safe for concurrent use.
type Collector struct {
	cfg           GCConfig
	store         GCStore
	syncer        *Syncer
	ring          *ring.Map
	imports       ring.DatabaseSet // of ring
	rows          int              // rows to examine per Tick
	dying         uint64           // GCStore.DeadOrExpiring as of the last Tick
	owed          int              // rows that must be examined regardless of the rate limit: see Tick
	partitions    []partitionGC    // by partition
	next          int
	visitAt       int64 // see visitsPerInterval
	trims         int   // the partition at which trimming resumes
	clockOff      bool  // this node's clock is skewed, or has not been checked yet
	keepExpired   bool  // see KeepExpired
	drift         int64 // see Drift
	found         []found
	reportExpired bool       // see ReportExpired
	expiredKeys   []wire.Ref // see ExpiredKeys
	expiredHashes [][]byte   // see ExpiredHashes
	behind        bool       // see Busy
	bursting      bool       // likewise
	reclaims      []wire.Op  // see Reclaims
	Stats         GCStats

	// Leads reports whether this node coordinates a partition's writes. If it is nil, no field is reclaimed.
	Leads func(ring.Partition) bool
}

// partitionGC holds a partition's schedule, and the dots that block its rows.
type partitionGC struct {
	due      int64
	trim     int64 // when to trim the log next
	reported int64 // expirations up to this time have been reported
	burst    int64 // see reclaimBurst
	idle     uint
	awaited  syncWait
	blocked  causal.Vector // vector entries of uncollectable rows that are above the local clock's bases
	since    int64         // when blocked became non-empty
	// rechecked holds the old value of blocked until a requested recheck has run, because the Retirer acts only on an
	// actor that blocks continuously.
	rechecked causal.Vector
	overflow  bool         // blocked overflowed
	retiring  causal.Actor // an actor whose retirement rows wait for; 0: none. See hinted
}

type found struct {
	slot ring.Slot
	key  []byte
	over causal.Vector // nil: the GC watermark need not rise
	gone bool          // nothing of the row remains, so it need not be read again

	shed  causal.Row // the row without its values, if it is only shed
	large bool       // it is a large collection, which is shed if its elements permit that
}

// visit is what the Collector knows about a partition while it examines its rows.
type visit struct {
	now       int64
	expired   int64 // what had expired by then (Unix ms) is garbage; 0: nothing
	partition ring.Partition
	rep       *causal.Replica
	stable    causal.Frontier
	ended     int // the length of ExpiredKeys at the start
}

// NewCollector returns a Collector without a ring map. syncer supplies the other owners' clocks, and is hurried when
// the Collector waits for one. Nothing counts as expired until ClockOff(false) is called.
func NewCollector(cfg GCConfig, store GCStore, syncer *Syncer) *Collector {
	return &Collector{cfg: cfg, store: store, syncer: syncer, rows: cfg.Rows, clockOff: true}
}

// SetRate limits each Tick to the fraction share/of of its full work.
func (m *Collector) SetRate(share, of int) { m.rows = max(1, m.cfg.Rows*share/of) }

// ClockOff sets whether this node's clock is too skewed to decide expiry or the age of a tombstone. While it is, rows
// that wait for a time are kept.
func (m *Collector) ClockOff(off bool) { m.clockOff = off }

// KeepExpired sets whether rows that wait for a time are kept although it has passed. Tests of applications use it.
func (m *Collector) KeepExpired(keep bool) { m.keepExpired = keep }

// Drift sets how many milliseconds the wall clock, which decides expiry, is ahead of the time passed to Tick. If the
// clock was set back, all dead rows are rechecked, because some wait for a time that is now far away.
func (m *Collector) Drift(ms int64) {
	back := ms < m.drift-skewMargin
	m.drift = ms
	if back {
		m.recheckAll()
	}
}

// Install switches to the ring map r, which the Syncer must already have. It keeps the blocking dots: the store will
// not present those rows again until the dots arrive, and the Retirer needs to know about them.
func (m *Collector) Install(now int64, r *ring.Map) {
	was := m.partitions
	m.visitAt = now
	m.ring, m.partitions, m.next, m.trims, m.dying = r, make([]partitionGC, r.Q), 0, 0, m.store.DeadOrExpiring()
	for i := range m.partitions {
		if len(was) == len(m.partitions) {
			m.partitions[i].blocked, m.partitions[i].since = was[i].blocked, was[i].since
			m.partitions[i].overflow, m.partitions[i].retiring = was[i].overflow, was[i].retiring
		}
		m.partitions[i].due, m.partitions[i].trim, m.partitions[i].reported = now, now, now+m.drift-skewMargin
	}
	ended := m.imports &^ r.Imports()
	m.imports = r.Imports()
	if ended != 0 {
		m.recheckAll()
	}
}

// Blocking returns, per actor, the highest sequence number that a row awaiting collection names and the local clock
// does not reach. That includes a horizon.
func (m *Collector) Blocking(p ring.Partition) causal.Vector {
	if int(p) >= len(m.partitions) {
		return nil
	}
	return m.partitions[p].blocked.Join(m.partitions[p].rechecked)
}

// maxOwed bounds the rows examined per Tick, as a multiple of Rows, while working off owed rows.
const maxOwed = 4

// Tick visits the partitions that are due. Regardless of the rate limit, each row that is deleted or given a TTL is
// owed two visits: one when it dies, and one when all owners know. Otherwise garbage could grow without bound.
func (m *Collector) Tick(now int64) {
	m.behind, m.bursting = false, false
	if m.store.Full() {
		return
	}
	forgotten := m.Stats.Trimmed + m.Stats.Collected + m.Stats.Shed
	full := m.trim(now)
	dying := m.store.DeadOrExpiring()
	m.owed += 2 * int(dying-m.dying)
	m.dying = dying
	rows := max(m.rows, min(m.owed, maxOwed*m.cfg.Rows))
	left := m.visitDue(now, rows)
	m.owed = max(0, m.owed-(rows-left))
	m.behind = (full || left == 0) && m.Stats.Trimmed+m.Stats.Collected+m.Stats.Shed > forgotten
}

// Busy reports whether the last Tick removed something and used its whole budget, so that the next should follow soon.
// An owner that coordinates nothing receives as many writes as the others, and would fall behind at the idle rate.
// It is also true while expired hash fields are being reclaimed.
func (m *Collector) Busy() bool { return m.behind || m.bursting }

// visitsPerInterval bounds how often in Every the Collector looks at all partitions, while it keeps up with them.
const visitsPerInterval = 12

// visitDue examines up to rows rows and returns the unused part of that budget.
func (m *Collector) visitDue(now int64, rows int) int {
	if now < m.visitAt {
		return rows
	}
	left := m.cfg.Partitions
	if m.reportExpired {
		left *= 8
	}
	for range m.partitions {
		if left == 0 || rows <= 0 {
			return max(0, rows)
		}
		if m.next >= len(m.partitions) {
			m.next = 0
		}
		p := ring.Partition(m.next)
		t := &m.partitions[p]
		if t.idle > 0 && now < t.due && m.store.Logged(p) > 0 { // the partition has new writes
			t.idle, t.due = 0, min(t.due, now+m.cfg.Every)
		}
		if now >= t.due && m.ring.Position(p, m.cfg.Self) >= 0 {
			left--
			var more bool
			if rows, more = m.visitPartition(now, p, t, rows); more {
				return max(0, rows)
			}
		}
		m.next++
	}
	if !m.bursting {
		m.visitAt = now + m.cfg.Every/visitsPerInterval
	}
	return rows
}

// visitPartition examines the dead rows of one partition.
func (m *Collector) visitPartition(now int64, p ring.Partition, t *partitionGC, rows int) (left int, more bool) {
	rep := m.store.Replica(p)
	if rep == nil {
		t.due = now + m.cfg.Every
		return rows, false
	}
	stable, _ := m.syncer.peers.Stable(p)
	if left, more = m.collect(now, p, t, rep, stable, rows); more {
		return left, true
	}
	m.unblock(now, p, t, rep)
	t.idle = min(t.idle+1, maxIdleShift)
	if m.store.Waiting(p) > 0 || m.store.Logged(p) > 0 {
		t.idle = 0
		m.hurry(now, p)
	}
	if t.awaited.continues(t.reported) {
		t.idle = 0
	}
	t.due = now + m.cfg.Every<<t.idle
	if m.reportExpired {
		t.due = now + m.cfg.Every/2
	}
	if now < t.burst {
		t.due, m.bursting = now, true
	}
	return left, false
}

const (
	maxBlocking  = 64 // blocking actors recorded per partition; others follow once these are retired
	recheckAfter = 60 // in units of Every
)

// unblock drops the blocking dots that the local clock has reached. It rechecks all rows if the list had overflowed, if
// an awaited actor was retired, or if a dot has blocked for long, since its row may no longer exist.
func (m *Collector) unblock(now int64, p ring.Partition, t *partitionGC, rep *causal.Replica) {
	t.blocked = slices.DeleteFunc(t.blocked, func(d causal.Dot) bool { return rep.Clock.Base(d.Actor) >= d.Seq })
	t.rechecked = nil
	if len(t.blocked) > 0 && now-t.since >= recheckAfter*m.cfg.Every {
		t.rechecked = t.blocked
	}
	if t.rechecked != nil || len(t.blocked) < maxBlocking/2 && t.overflow ||
		t.retiring != 0 && !m.syncer.peers.mayBeHinted(p, t.retiring) {
		t.blocked, t.overflow, t.retiring = nil, false, 0
		m.store.Recheck(p)
	}
}

func (t *partitionGC) block(now int64, d causal.Dot) {
	if len(t.blocked) == maxBlocking && t.blocked.Of(d.Actor) == 0 {
		t.overflow = true
		return
	}
	if len(t.blocked) == 0 {
		t.since = now
	}
	t.blocked = t.blocked.With(d)
}

func (m *Collector) collect(
	now int64, p ring.Partition, t *partitionGC, rep *causal.Replica, stable causal.Frontier, rows int,
) (left int, more bool) {
	s := &visit{now: now, partition: p, rep: rep, stable: stable, ended: len(m.expiredKeys)}
	if !m.clockOff && !m.keepExpired {
		s.expired = now + m.drift - skewMargin
	}
	m.found = m.found[:0]
	more = m.store.Dead(p, s.expired, stable, rows,
		func(slot ring.Slot, key []byte, row causal.Row) (causal.Dot, int64) {
			rows--
			return m.examine(s, wire.Ref{Partition: p, Slot: slot, Key: key}, row)
		})
	for i := range m.found {
		rows -= m.forget(s, &m.found[i])
	}
	clear(m.found)
	if !more && s.expired > 0 {
		t.reported = s.expired
	}
	return rows, more
}

// examine decides about a row that the store has presented, and returns what it waits for.
func (m *Collector) examine(s *visit, ref wire.Ref, row causal.Row) (waitsFor causal.Dot, until int64) {
	t, f := &m.partitions[s.partition], found{slot: ref.Slot}
	if m.imports.HasKey(ref.Key) {
		waitsFor, until, f.over = m.waitsInImport(s.now, s.partition, t, s.rep, row, s.stable)
		if waitsFor == (causal.Dot{}) && until == 0 {
			m.note(ref.Key, f)
		}
		return waitsFor, until
	}
	reportAt := m.report(s, ref, row)
	waitsFor, until, f.over = m.waits(s.now, ref, t, s.rep, row, s.stable, s.expired)
	if waitsFor == (causal.Dot{}) && until == 0 {
		until = m.endCounter(ref, row, s.expired)
	}
	if waitsFor == (causal.Dot{}) && until == 0 {
		until = m.endCollection(ref, row, s.expired)
	}
	reclaimAt := m.reclaim(s.now, ref, row, s.expired)
	if waitsFor == (causal.Dot{}) && until == 0 {
		f.gone = row.Uncollectable(s.expired).Empty()
		m.note(ref.Key, f)
		if reclaimAt == 0 {
			return waitsFor, 0
		}
		return waitsFor, earliest(reclaimAt, reportAt)
	}
	due, shedAt := m.shedDue(s, row)
	switch {
	case !due:
	case isOutline(row):
		m.note(ref.Key, found{slot: ref.Slot, large: true})
		shedAt = m.shedRetryAt(s, row)
	case m.mayShed(s, row):
		m.note(ref.Key, found{slot: ref.Slot, shed: row.Shed()})
		return causal.Dot{}, 0 // the store presents what is left
	default:
		shedAt = m.shedRetryAt(s, row)
	}
	if waitsFor != (causal.Dot{}) {
		m.Stats.Blocked++
	}
	return waitsFor, earliest(earliest(until, shedAt), earliest(reclaimAt, reportAt))
}

// earliest returns the earlier of two times, of which 0 is none.
func earliest(a, b int64) int64 { return min(cmp.Or(a, b), cmp.Or(b, a)) }

// isOutline reports whether a row stands for a large collection: see causal.Row.Outline.
func isOutline(row causal.Row) bool {
	return len(row.Versions) > 0 && row.Versions[len(row.Versions)-1].Dot == (causal.Dot{})
}

// note adds a row to those that forget gets when the store has presented all.
func (m *Collector) note(key []byte, f found) {
	f.key, f.over = slices.Clone(key), slices.Clone(f.over)
	m.found = append(m.found, f)
}

// forget collects or sheds a row, and returns how much more work that was than one row.
func (m *Collector) forget(s *visit, f *found) (work int) {
	ref, kept, ok := wire.Ref{Partition: s.partition, Slot: f.slot, Key: f.key}, causal.Row{}, true
	switch {
	case f.large:
		return m.shedLarge(s, ref)
	case !f.shed.Empty():
		m.store.Collect(ref, f.shed, nil)
		m.Stats.Shed++
		return 0
	case !f.gone:
		kept, ok = m.remainder(ref, s.expired)
	}
	if ok {
		// Once the row is gone, only the clock rejects a late copy of what the row had replaced.
		if invariant.Enabled {
			invariant.Check(s.rep.Clock.CoversVector(f.over), "a row is collected only under the clock")
		}
		m.store.Collect(ref, kept, f.over)
		m.Stats.Collected++
	}
	return 0
}

// remainder returns a row without its garbage. ok is false if the row must stay as it is.
func (m *Collector) remainder(ref wire.Ref, expired int64) (kept causal.Row, ok bool) {
	row, err := m.store.Look(ref)
	if err != nil {
		return kept, false // the Comparer repairs it
	}
	if m.imports.HasKey(ref.Key) {
		expired = 0
	}
	kept = row.Outline().Uncollectable(expired)
	// A large collection is only removed as a whole.
	return kept, len(kept.Versions) == 0 || !row.Large() && len(kept.Versions) < len(row.Versions)
}

// waits returns what a dead row waits for: a dot that not all owners have, and a time. If it waits for neither, it can
// be collected, and the GC watermark must rise to cover over.
func (m *Collector) waits(
	now int64, ref wire.Ref, t *partitionGC, rep *causal.Replica, row causal.Row, stable causal.Frontier, expired int64,
) (dot causal.Dot, until int64, over causal.Vector) {
	p := ref.Partition
	for _, d := range row.Vector {
		if !stable.Covers(d) {
			dot = d
		}
		if rep.Clock.Base(d.Actor) < d.Seq {
			t.block(now, d)
		}
	}
	if row.HasEviction() {
		dot, until = m.clearEviction(now, ref, rep, row, stable, expired)
		return dot, until, nil
	}
	// A TTL version that a deletion has closed still decides the deadline of the concurrent elements.
	if unseen := affectsUnseen(row, expired); dot == (causal.Dot{}) && (unseen || hasClosedTTL(row)) {
		if until = countsUntil(row, expired); until != 0 {
			return dot, until, nil
		}
		if dot = m.unreceived(p, rep); dot == (causal.Dot{}) && unseen {
			dot = m.hinted(now, p, t, rep, row)
		}
		if rep.Clock.Base(dot.Actor) < dot.Seq {
			t.block(now, dot)
		}
	}
	extensions := m.extensionsUnknown(now, p, row, expired) // it starts its syncs while the row waits for a dot
	if dot == (causal.Dot{}) {
		return dot, max(recentTombstone(row, expired), extensions), watermarkOver(row.Vector, rep, stable)
	}
	switch until = rep.RemovableAt(row); {
	case until != 0 && until <= expired:
		return causal.Dot{}, 0, nil // the GC watermark need not rise
	case !m.syncer.peers.ownerDown(p): // all owners will soon confirm the dot
		return dot, extensions, nil
	}
	return dot, until, nil
}

// recentTombstone returns when the row's newest tombstone was written (Unix ms) if that is less than skewMargin ago,
// and otherwise 0. The next holder of a lock must get a later timestamp than the previous one even with clock skew, and
// derives it from the tombstone. Tombstones from a clock that was far ahead are ignored.
func recentTombstone(row causal.Row, expired int64) (at int64) {
	for i := range row.Versions {
		if v := &row.Versions[i]; v.Kind == causal.KindTombstone && int64(v.HLC>>16) > expired &&
			int64(v.HLC>>16) < expired+3*skewMargin {
			at = max(at, int64(v.HLC>>16))
		}
	}
	return at
}

// affectsUnseen reports whether the row has a dead version that changes the meaning of a concurrent write: it records
// which counter increments it had seen, or it is a TTL version whose deadline has passed.
func affectsUnseen(row causal.Row, expired int64) bool {
	return slices.ContainsFunc(row.Versions, func(v causal.Version) bool {
		ended := v.IsTTL() && v.Reach() == causal.ReachOpen && v.Expiry != causal.Never && v.Expiry <= expired
		return ended || v.Counts() && !row.Live(&v, expired)
	})
}

func hasClosedTTL(row causal.Row) bool {
	closed := func(v causal.Version) bool { return v.IsTTL() && v.Reach() == causal.ReachClosed }
	return slices.ContainsFunc(row.Versions, closed)
}

// A dead version that records the increments it had seen is needed while a live key contains a count: that count may
// include those increments, and the next write to the key merges the two. It is also needed while such a count may
// still be in flight to this node.

// countsUntil returns the earliest expiry (Unix ms) among the live versions of a row that has a count. It returns 0 if
// the row has no count, no live version, or no dead version that records increments.
func countsUntil(row causal.Row, expired int64) int64 {
	counts := func(v causal.Version) bool { return v.Kind == causal.KindCount }
	records := func(v causal.Version) bool { return v.Counts() && !row.Live(&v, expired) }
	if !slices.ContainsFunc(row.Versions, records) {
		return 0
	}
	left := row.Uncollectable(expired)
	if !slices.ContainsFunc(row.Versions, counts) || left.Empty() {
		return 0
	}
	until := left.GarbageAt()
	for i := range left.Versions { // the dead versions may end a count before its own expiry
		if v := &left.Versions[i]; v.Kind == causal.KindCount {
			until = earliest(until, row.ExpiryOf(v))
		}
	}
	return until
}

// hinted returns the next dot of an unused actor in the row's vector, or the zero Dot if all such actors are retired.
// The actor's last count may exist only in a hint, which no owner's clock shows; the Retirer waits for hints. All such
// actors are recorded as blocking, so that one survey retires them together.
func (m *Collector) hinted(
	now int64, p ring.Partition, t *partitionGC, rep *causal.Replica, row causal.Row,
) (first causal.Dot) {
	for _, d := range row.Vector.Dots() {
		if !m.syncer.peers.mayBeHinted(p, d.Actor) {
			continue
		}
		d.Seq = rep.Clock.Base(d.Actor) + 1
		t.block(now, d)
		if first == (causal.Dot{}) {
			first, t.retiring = d, d.Actor
		}
	}
	return first
}

// unreceived returns a dot that the row must wait for, or the zero Dot if all counts have arrived. An owner that has
// the row includes its record in later writes, so only counts that an owner held before it had the row can still
// arrive. All owners hold the row durably, so their durable clocks include those counts.
func (m *Collector) unreceived(p ring.Partition, rep *causal.Replica) causal.Dot {
	for _, peer := range m.ring.OwnersOf(p) {
		c := m.syncer.peers.Durable(p, peer)
		if c == nil || rep.Clock.Covers(c) {
			continue
		}
		for e := range c.Entries() {
			if base := rep.Clock.Base(e.Actor); base < c.Max(e.Actor) {
				return causal.Dot{Actor: e.Actor, Seq: base + 1}
			}
		}
	}
	return causal.Dot{}
}

// hurry requests the durable clocks of the owners that, as far as known, lack something that is durable here.
func (m *Collector) hurry(now int64, p ring.Partition) {
	own := m.store.Durable(p)
	if own == nil {
		return
	}
	for _, peer := range m.ring.OwnersOf(p) {
		if c := m.syncer.peers.Durable(p, peer); peer != m.cfg.Self && (c == nil || !c.Covers(own)) {
			m.syncer.AwaitClock(now, p, peer)
		}
	}
}

// Up, Down, Step and Outs exist to satisfy the state machine interface. The Collector exchanges no messages.
func (m *Collector) Up(int64, ring.NodeID)                   {}
func (m *Collector) Down(int64, ring.NodeID)                 {}
func (m *Collector) Step(int64, ring.NodeID, []wire.Message) {}
func (m *Collector) Outs() []Out                             { return nil }
