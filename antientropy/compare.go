package antientropy

import (
	"cmp"
	"math"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// Rows is the storage that the Comparer needs. See coord.Store for the contract.
type Rows interface {
	Replica(p ring.Partition) *causal.Replica
	Look(ref wire.Ref) (causal.Row, error)
	Put(ref wire.Ref, row causal.Row, dots []causal.Dot)
	Full() bool // see Clocks
	// Renew durably gives the replica a new actor ID.
	Renew(p ring.Partition) error
	// EndDurably makes all earlier Puts durable.
	EndDurably() error
	// Log is the same as Store.Log.
	Log(p ring.Partition, lacks *causal.Clock, fn func(wire.LogEntry) bool) error
	// Trim is the same as GCStore.Trim.
	Trim(p ring.Partition, to causal.Vector)
	// Walk starts a scan of a partition. A deep scan also verifies redundant stored copies of the rows.
	Walk(p ring.Partition, deep bool) Walk
}

// Walk visits every row of a partition once, in any order, as Replica.View presents it. A row that fails its checksum
// is passed with an error. Next visits up to limit rows and reports whether the scan is done. A collection may be in
// the large form. The arguments of fn are valid only during the call.
type Walk interface {
	Next(limit int, fn func(slot ring.Slot, key []byte, row causal.Row, err error)) (done bool)
}

// CompareConfig configures a Comparer. Times are in milliseconds.
type CompareConfig struct {
	Self       ring.NodeID
	Every      int64 // interval between comparisons of a partition with each other owner; 0: on request only
	First      int64 // delay of the first comparison after startup
	Retry      int64 // delay before retrying a comparison that failed or left rows unrepaired
	Timeout    int64 // for one request, besides the time of the scan that it may require
	TickRows   int   // rows scanned per Tick
	MaxKeys    int   // keys per message
	MaxBytes   int   // approximate bytes of keys or rows per message
	Batch      int   // rows per fetch request
	MaxRepairs int   // keys examined per exchange; the rest wait for the next
	Travel     wire.Travel
	HeavyFrom  causal.HeavyFrom
}

// CompareStats holds the Comparer's cumulative counters.
type CompareStats struct {
	Exchanges  uint64 // completed comparisons of a partition with another owner
	Rows       uint64 // local rows scanned
	Differed   uint64 // keys that differed
	Repaired   uint64 // local rows updated from another owner
	Lost       uint64 // repaired rows that had lost a version
	Bytes      uint64 // bytes of rows received
	Unsettled  uint64 // rows deferred because the other owner was behind this one
	Doubtful   uint64 // rows left alone because a version may be either lost or garbage-collected
	Unreadable uint64 // corrupt rows found
	TwoValues  uint64

	LastResorts uint64 // rows repaired as a last resort: see Comparer.TakeLastResorts
}

// pair is the comparison state for one partition and one other owner.
type pair struct {
	partition  ring.Partition
	peer       ring.NodeID
	due        int64
	tries      int           // consecutive incomplete exchanges
	deep       bool          // the next exchange uses a deep scan
	watermark  causal.Vector // join of both GC watermarks, as last known
	compared   int64         // when the last exchange finished, Unix ms; 0: never
	differed   int           // keys that differed in that exchange
	unreadable []string      // keys that the peer could not read since the last exchange started
	retired    bool          // this node's replica is retired: see Compared
	since      int64         // when the pair was formed
	exchanges  int           // finished exchanges
	incomplete bool          // the last exchange left some keys out
	lostRows   bool          // see compare_loss.go
}

const never = math.MaxInt64

// Comparer runs hash-based anti-entropy. It compares this node's partitions with their other owners, one exchange at a
// time, and repairs differences that clocks cannot reveal: rows deleted outside the store, corrupt bytes and bugs.
//
// An exchange requests the hash sum of each slot, then the keys and hashes of the slots that differ (a slot too large
// for one message is split), then the rows that differ. Both sides compute sums and lists by scanning a few rows per
// Tick. A concurrent write can make a key look different; comparing the rows settles that. A node takes only what it
// lacks itself (see Replica.Restore), and tells the other owner which keys to fetch in turn. No hashes are kept between
// exchanges.
//
// A Comparer is not safe for concurrent use.
type Comparer struct {
	cfg        CompareConfig
	store      Rows
	ring       *ring.Map
	up         map[ring.NodeID]bool
	pairs      []pair
	rows       int   // rows to scan per Tick
	left       int   // of those, until the next Tick
	next       int   // where the search for a due pair resumes
	wake       int64 // no pair is due before this time
	active     *exchange
	drift      int64 // see Drift
	clockOff   bool  // see ClockOff
	jobs       []job
	suspicions []suspicion
	rescues    []*rescue // at most one for each partition, in the order in which they are due
	purges     []*purge  // at most one for each partition
	absences   absences
	resorted   []string
	Refills    Refills
	nextID     uint64
	out        []Out
	Stats      CompareStats

	// DurableAt, if not nil, is Syncer.DurableAt.
	DurableAt func(p ring.Partition, peer ring.NodeID) *causal.Clock
	// SetLostRows, if not nil, is Syncer.SetLostRows.
	SetLostRows func(p ring.Partition, peer ring.NodeID, lost bool)
	// Jobs hashes and restores heavy collections. It must be set if the store has any.
	Jobs *wire.Jobs
}

// NewComparer returns a Comparer without a ring map. It treats nothing as expired until ClockOff(false) is called.
func NewComparer(cfg CompareConfig, store Rows) *Comparer {
	return &Comparer{
		cfg: cfg, store: store, rows: cfg.TickRows, up: map[ring.NodeID]bool{}, wake: never, clockOff: true,
	}
}

// SetRate limits each Tick to the fraction share/of of its full work.
func (m *Comparer) SetRate(share, of int) { m.rows = max(1, m.cfg.TickRows*share/of) }

// Drift sets how many milliseconds the wall clock, which decides expiry, is ahead of the time passed to Step and Tick.
func (m *Comparer) Drift(ms int64) { m.drift = ms }

// ClockOff sets whether this node's clock is too skewed to decide expiry. While it is, the Comparer restores no version
// that may have expired, because other owners may have garbage-collected what replaced it.
func (m *Comparer) ClockOff(off bool) { m.clockOff = off }

// Install switches to the ring map r.
func (m *Comparer) Install(now int64, r *ring.Map) {
	m.nextID = max(m.nextID, wire.FirstID(r.Span()))
	old := m.pairs
	first := int64(never)
	if m.cfg.Every > 0 {
		first = now + m.cfg.First
	}
	m.ring, m.pairs, m.next, m.absences = r, nil, 0, absences{}
	m.rescues = nil
	for i := range r.Q {
		p := ring.Partition(i)
		retired := m.isRetired(p)
		if r.Position(p, m.cfg.Self) < 0 && !retired {
			continue
		}
		for _, o := range r.OwnersOf(p) {
			if o == m.cfg.Self {
				continue
			}
			x := pair{partition: p, peer: o, due: first, retired: retired, since: now}
			if retired {
				x.due = now
			}
			if k := slices.IndexFunc(old, func(e pair) bool {
				return e.partition == p && e.peer == o && e.retired == retired
			}); k >= 0 {
				x = old[k]
			}
			m.pairs = append(m.pairs, x)
		}
	}
	m.wake = now
	m.resume()
}

// resume carries the work in progress over to a new ring map, and drops what no longer applies.
func (m *Comparer) resume() {
	withoutReplica := func(j job) bool { return m.replicaOf(j.partition) == nil }
	for _, j := range m.jobs {
		if withoutReplica(j) {
			m.refuseScan(j.from, j.id, j.partition)
		}
	}
	m.jobs = slices.DeleteFunc(m.jobs, withoutReplica)
	m.suspicions = slices.DeleteFunc(m.suspicions, func(h suspicion) bool { return m.replicaOf(h.partition) == nil })
	x := m.active
	if x != nil && x.rescue != nil { // the owners may have changed
		m.active = nil
	}
	if x == nil || x.of == nil {
		return
	}
	i := slices.IndexFunc(m.pairs, func(e pair) bool {
		return e.partition == x.partition && e.peer == x.peer && e.retired == x.of.retired
	})
	if i < 0 {
		m.active = nil
		return
	}
	x.of = &m.pairs[i]
}

// Up records that a peer is connected.
func (m *Comparer) Up(now int64, peer ring.NodeID) {
	m.up[peer] = true
	m.wake = now
}

// Down records that a peer disconnected. No state of this connection may carry over to the next.
func (m *Comparer) Down(now int64, peer ring.NodeID) {
	m.up[peer] = false
	m.rescues = nil
	m.out = slices.DeleteFunc(m.out, func(o Out) bool { return o.To == peer })
	m.jobs = slices.DeleteFunc(m.jobs, func(j job) bool { return j.from == peer })
	m.suspicions = slices.DeleteFunc(m.suspicions, func(h suspicion) bool { return h.peer == peer })
	for i := range m.pairs {
		if x := &m.pairs[i]; x.peer == peer {
			x.unreadable = nil
		}
	}
	if m.active != nil && (m.active.peer == peer || m.active.rescue != nil) {
		m.abandon(now)
	}
}

// Repair schedules an immediate deep comparison of partition p, or of all partitions if p < 0. It returns the number of
// comparisons.
func (m *Comparer) Repair(now int64, p int) int {
	n := 0
	for i := range m.pairs {
		if x := &m.pairs[i]; p < 0 || x.partition == ring.Partition(p) {
			x.due, x.deep, x.tries = now, true, 0
			n++
		}
	}
	m.wake = now
	return n
}

// Busy reports whether the next Ticks have work to do.
func (m *Comparer) Busy(now int64) bool {
	return m.active != nil || len(m.jobs) > 0 || len(m.suspicions) > 0 || len(m.purges) > 0 || now >= m.wake
}

// Due returns the number of comparisons that are due or running, including those with unreachable owners.
func (m *Comparer) Due(now int64) int {
	n := len(m.suspicions) + len(m.Refills.list) + len(m.purges)
	if x := m.active; x != nil && x.of == nil && x.refill == nil { // an exchange with a pair is counted below
		n++
	}
	for i := range m.pairs {
		if m.pairs[i].due <= now {
			n++
		}
	}
	return n
}

// Divergence summarizes the comparisons with one other owner.
type Divergence struct {
	Peer       ring.NodeID
	Partitions int   // shared partitions that have been compared
	Differed   int   // keys that differed in the latest comparison of each
	Age        int64 // ms since the oldest of those; -1 if a partition was never compared
}

// JoinDivergences returns the divergences of two sets of partitions together, in the order of the peers' IDs.
func JoinDivergences(a, b []Divergence) []Divergence {
	for _, d := range b {
		i, found := slices.BinarySearchFunc(a, d.Peer, func(x Divergence, id ring.NodeID) int {
			return cmp.Compare(x.Peer, id)
		})
		if !found {
			a = slices.Insert(a, i, d)
			continue
		}
		a[i].Partitions += d.Partitions
		a[i].Differed += d.Differed
		a[i].Age = OlderAge(a[i].Age, d.Age)
	}
	return a
}

// OlderAge returns the higher of two ages of comparisons, where -1 stands for never.
func OlderAge(a, b int64) int64 {
	if a < 0 || b < 0 {
		return -1
	}
	return max(a, b)
}

// Divergences returns an entry for every peer that shares a partition, in ring order.
func (m *Comparer) Divergences(now int64) []Divergence {
	var out []Divergence
	for i := range m.pairs {
		x := &m.pairs[i]
		k := slices.IndexFunc(out, func(d Divergence) bool { return d.Peer == x.peer })
		if k < 0 {
			k = len(out)
			out = append(out, Divergence{Peer: x.peer})
		}
		d := &out[k]
		switch {
		case x.compared == 0:
			d.Age = -1
		case d.Age >= 0:
			d.Age = max(d.Age, now-x.compared)
		}
		if x.compared > 0 {
			d.Partitions++
			d.Differed += x.differed
		}
	}
	return out
}

// Age returns the milliseconds since the least recently compared pair of partition and owner was compared, or -1 if
// some pair never was.
func (m *Comparer) Age(now int64) int64 {
	if len(m.pairs) == 0 {
		return -1
	}
	age := int64(0)
	for i := range m.pairs {
		if m.pairs[i].compared == 0 {
			return -1
		}
		age = max(age, now-m.pairs[i].compared)
	}
	return age
}

// Tick scans at most TickRows rows. It costs nothing when no comparison is due.
func (m *Comparer) Tick(now int64) {
	m.left = m.rows
	if x := m.active; x != nil && (now >= x.deadline || x.of != nil && x.of.retired && m.outrun(x.partition, x.peer)) {
		m.abandon(now)
	}
	m.tickRescues(now)
	m.tickRefills(now)
	m.tickPurges(now)
	m.work(now)
}

// work begins an exchange if one is due, and continues the scans with the rows that this Tick has left.
func (m *Comparer) work(now int64) {
	if m.active == nil && (len(m.suspicions) > 0 && !m.store.Full() || now >= m.wake) {
		m.begin(now)
	}
	if x := m.active; x != nil && x.own != nil && !x.own.done {
		m.left = m.walk(x.own, m.left)
		x.deadline = scanDeadline(x.asked, now, m.cfg.Timeout)
		m.progress(now)
	}
	for m.left > 0 && len(m.jobs) > 0 {
		j := m.jobs[0]
		m.jobs = slices.Delete(m.jobs, 0, 1)
		m.left = m.walk(j.hashing, m.left)
		if !j.done {
			m.jobs = append(m.jobs, j) // peers take turns, because the scan of a large partition can last minutes
			return
		}
		m.answer(&j)
	}
}

func (m *Comparer) walk(h *hashing, limit int) (left int) {
	rep := m.store.Replica(h.partition)
	if rep == nil {
		h.done, h.intact = true, false
		return limit
	}
	corrupt := len(h.corrupt)
	left = h.step(rep, limit)
	h.intact = h.intact && m.Refills.intact(h.partition)
	m.hashHeavy(h, rep)
	m.Stats.Rows += uint64(limit - left)
	m.Stats.Unreadable += uint64(len(h.corrupt) - corrupt)
	return left
}

// Step handles a peer's messages and ignores those meant for other state machines. A leaving node waits for the
// comparisons of its retired replicas, so their steps do not wait for the next Tick.
func (m *Comparer) Step(now int64, from ring.NodeID, msgs []wire.Message) {
	wasActive, retired := m.active, false
	for i := range msgs {
		switch msg := &msgs[i]; msg.Kind {
		case wire.MsgSums, wire.MsgKeys:
			m.onHashRequest(from, msg)
			retired = retired || m.replicaOf(msg.Partition) != nil && m.ring.Position(msg.Partition, from) < 0
		case wire.MsgHashed:
			m.onHashed(now, from, msg)
		case wire.MsgFetch:
			m.onFetch(now, from, msg)
		case wire.MsgFetched:
			m.onFetched(now, from, msg)
		case wire.MsgLargeAnswer:
			kind, bytes := msg.Announced()
			if x := m.active; kind == wire.MsgFetched && x != nil && x.peer == from && x.id == msg.ID {
				x.deadline = max(x.deadline, now+m.cfg.Timeout+m.cfg.Travel.Time(bytes))
			}
		}
	}
	retired = retired || wasActive != nil && wasActive.peer == from && wasActive.of != nil && wasActive.of.retired
	if retired && m.left > 0 {
		m.work(now)
	}
}

// Outs returns the messages to send. They are valid until Reset.
func (m *Comparer) Outs() []Out { return m.out }

// Reset empties Outs.
func (m *Comparer) Reset() {
	clear(m.out)
	m.out = m.out[:0]
}

func (m *Comparer) send(to ring.NodeID, msg wire.Message) {
	m.out = append(m.out, Out{To: to, Msg: msg})
}

func (m *Comparer) hashing(
	peer ring.NodeID, p ring.Partition, sum, deep bool, leaves []wire.Leaf, at int64, watermark causal.Vector,
) *hashing {
	return &hashing{
		partition: p, walk: m.store.Walk(p, deep), sum: sum, leaves: leaves, at: at, watermark: watermark,
		salt: uint64(m.cfg.Self), sums: map[ring.Slot]uint64{}, maxKeys: m.cfg.MaxKeys, maxBytes: m.cfg.MaxBytes,
		peer: peer, heavyFrom: m.cfg.HeavyFrom, intact: m.Refills.intact(p),
	}
}
