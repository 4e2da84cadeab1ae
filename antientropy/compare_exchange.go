package antientropy

import (
	"errors"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// exchange is the comparison in progress. It has one request open, and meanwhile computes the local side of it.
type exchange struct {
	partition ring.Partition
	peer      ring.NodeID
	of        *pair   // nil for a refill, and if the exchange only fetches the keys of a suspicion
	refill    *refill // not nil: only the keys that are unreadable here are fetched
	rescue    *rescue // not nil: the exchange is a step of it, and the peer may be behind or partial
	learner   bool    // the suspicion's peer is a learner, which may be partial: see OnCorruptRows
	id        uint64
	asked     int64 // when the open request was sent
	deadline  int64
	at        int64
	watermark causal.Vector

	split  []wire.Leaf   // leaves whose children are still to be compared
	leaves []wire.Leaf   // leaves whose keys are still to be compared
	batch  int           // leaves per request
	own    *hashing      // local result for the open request; nil while fetching rows
	theirs *wire.Message // the peer's answer to it
	unsure bool          // see awaitsOwner

	fetch      []wire.KeyDigest // keys whose rows are still to be fetched
	asking     int              // how many of them the open request covers
	found      map[string]bool  // keys whose hashes differed
	differed   int              // keys whose rows differed
	incomplete bool             // some keys could not be examined or repaired
	lostRows   bool             // it has restored a row that was lost here
	restarts   int
	repaired   int  // rows
	peerIntact bool // no scan of the peer has skipped a row
}

// newExchange returns an exchange that compares a whole partition. at is the time that decides expiry.
func newExchange(p ring.Partition, peer ring.NodeID, at int64) *exchange {
	return &exchange{
		partition: p, peer: peer, at: at, split: []wire.Leaf{{}}, batch: maxBatch, found: map[string]bool{},
	}
}

const (
	maxMissing = 1024 // dots missing at the peer whose keys are looked up in the log

	maxBatch = 1024 // leaves per request
	maxTries = 5    // retries before a comparison waits for its next regular turn
)

// begin starts the next due exchange, suspicions first. On a full disk only retired replicas are compared, because
// deleting them frees space.
func (m *Comparer) begin(now int64) {
	full := m.store.Full()
	if len(m.suspicions) > 0 && !full {
		h := m.suspicions[0]
		m.suspicions = slices.Delete(m.suspicions, 0, 1)
		m.active = &exchange{
			partition: h.partition, peer: h.peer, learner: h.learner, at: now + m.drift, fetch: h.keys,
			found: map[string]bool{},
		}
		m.ask(now)
		return
	}
	m.wake = never
	for range m.pairs {
		m.next++
		if m.next >= len(m.pairs) {
			m.next = 0
		}
		x := &m.pairs[m.next]
		switch {
		case !m.up[x.peer]:
		case x.due > now:
			m.wake = min(m.wake, x.due)
		case m.replicaOf(x.partition) == nil, full && !x.retired, x.retired && m.outrun(x.partition, x.peer):
			m.wake = min(m.wake, now+max(1, m.cfg.Retry))
		default:
			m.wake, x.unreadable = now, nil
			m.active = newExchange(x.partition, x.peer, now+m.drift)
			m.active.of, m.active.watermark = x, x.watermark
			m.ask(now)
			return
		}
	}
}

// ask sends the next request of the exchange, or finishes it.
func (m *Comparer) ask(now int64) {
	x := m.active
	rep := m.replicaOf(x.partition)
	if rep == nil {
		m.abandon(now)
		return
	}
	if len(x.found) >= m.cfg.MaxRepairs && len(x.leaves)+len(x.split) > 0 {
		x.leaves, x.split, x.incomplete = nil, nil, true
	}
	m.nextID++
	x.id, x.asked, x.deadline = m.nextID, now, now+m.cfg.Timeout
	x.own, x.theirs, x.asking = nil, nil, 0
	msg := wire.Message{ID: x.id, Partition: x.partition, Compare: &wire.Compare{At: x.at}}
	switch {
	case len(x.fetch) > 0 && (len(x.fetch) >= m.cfg.Batch || len(x.split) == 0 && len(x.leaves) == 0):
		x.asking = min(m.cfg.Batch, len(x.fetch))
		msg.Kind, msg.Compare.Digests = wire.MsgFetch, x.fetch[:x.asking]
		if x.of != nil {
			msg.Flags = wire.FlagShared
		} else if x.learner || x.rescue != nil {
			msg.Flags = wire.FlagLearner
		}
		m.send(x.peer, msg)
		return
	case len(x.leaves) > 0:
		n := min(x.batch, len(x.leaves))
		msg.Kind, msg.Compare.Leaves = wire.MsgKeys, slices.Clone(x.leaves[:n])
		x.leaves = x.leaves[n:]
	case len(x.split) > 0:
		msg.Kind, msg.Compare.Leaves = wire.MsgSums, x.split[:1:1]
		x.split = x.split[1:]
	default:
		m.finish(now)
		return
	}
	x.watermark = x.watermark.Join(rep.Watermark)
	msg.Watermark = x.watermark
	leaves := slices.Clone(msg.Compare.Leaves)
	slices.SortFunc(leaves, compareLeaves)
	x.own = m.hashing(x.peer, x.partition, msg.Kind == wire.MsgSums, x.of != nil && x.of.deep && leaves[0].Depth == 0,
		leaves, x.at, x.watermark)
	if x.refill != nil {
		msg.Flags, x.own.tombstones = wire.FlagTombstones, true
	}
	if x.rescue != nil {
		msg.Flags |= wire.FlagLearner
	}
	x.unsure = m.awaitsOwner(now, x)
	if x.unsure || m.ownerIsAhead(x) {
		msg.Flags, x.own.heavyByKey = wire.FlagHeavyByKey, true
	}
	m.send(x.peer, msg)
}

// onHashed keeps the peer's answer until the local scan has finished too. Ahead of fetched rows, the message
// carries only the peer's GC watermark.
func (m *Comparer) onHashed(now int64, from ring.NodeID, msg *wire.Message) {
	x := m.active
	if x == nil || x.peer != from || x.id != msg.ID || x.theirs != nil || x.partition != msg.Partition {
		return
	}
	if x.own == nil {
		x.watermark = x.watermark.Join(msg.Watermark)
		return
	}
	if msg.Has(wire.FlagRefused) { // the peer may be about to be promoted; see also putsOff
		m.abandon(now)
		return
	}
	c := *msg
	c.Compare = &wire.Compare{Digests: slices.Clone(msg.Compare.Digests)}
	for i := range c.Compare.Digests {
		c.Compare.Digests[i].Key = slices.Clone(c.Compare.Digests[i].Key)
	}
	slices.SortFunc(c.Compare.Digests, compareKeys)
	x.theirs, x.peerIntact = &c, x.peerIntact && msg.Has(wire.FlagIntact)
	m.progress(now)
}

// progress compares the two sides once both are known.
func (m *Comparer) progress(now int64) {
	x := m.active
	if x == nil || x.own == nil || !x.own.done || x.theirs == nil {
		return
	}
	if x.unsure && x.own.metHeavy {
		m.abandon(now)
		return
	}
	if h := x.watermark.Join(x.theirs.Watermark); !slices.Equal(h, x.watermark) && x.restarts < 3 {
		x.restarts++ // the peer's sums omit more: restart with the joined watermarks
		x.watermark, x.split, x.leaves = h, []wire.Leaf{{}}, nil
		m.ask(now)
		return
	}
	if x.refill != nil { // the peer's watermark is the only trace of the deletions that it has collected
		x.watermark = x.watermark.Join(x.theirs.Watermark)
	}
	ours, theirs := x.own.digests(), x.theirs.Compare.Digests
	complete := !x.own.overflow && x.theirs.Has(wire.FlagComplete)
	switch {
	case x.own.sum:
		differing(ours, theirs, func(a, _ wire.KeyDigest) {
			x.leaves = append(x.leaves, child(&x.own.leaves[0], a.Slot))
		})
	case complete:
		x.batch = m.fitting(x.own, len(theirs))
		differing(ours, theirs, func(a, b wire.KeyDigest) {
			if !x.own.presumesNewer(a, b) {
				m.suspect(x, a)
			}
		})
	default:
		x.narrow()
	}
	for _, d := range x.own.corrupt {
		m.suspect(x, d)
	}
	m.ask(now)
}

// fitting estimates how many leaves of this size fit in one request.
func (m *Comparer) fitting(h *hashing, theirs int) int {
	full := max(1, 100*max(len(h.keys), theirs)/m.cfg.MaxKeys, 100*h.bytes/m.cfg.MaxBytes) // percent
	return min(maxBatch, max(1, 80*len(h.leaves)/full))
}

// narrow shrinks the next request: to fewer leaves, or to the children of a single leaf that is too large.
func (x *exchange) narrow() {
	asked := x.own.leaves
	if len(asked) > 1 {
		x.batch = max(1, len(asked)/4)
		x.leaves = append(x.leaves, asked...)
		return
	}
	if asked[0].Depth < maxDepth {
		x.split = append(x.split, asked[0])
		return
	}
	x.incomplete = true // thousands of keys with the same hash: a deliberate collision
}

// suspect queues a differing key for fetching.
func (m *Comparer) suspect(x *exchange, d wire.KeyDigest) {
	if x.refill != nil {
		if _, err := m.store.Look(d.In(x.partition)); err == nil {
			return
		}
	}
	if name := string(d.Key); !x.found[name] {
		if len(x.found) >= m.cfg.MaxRepairs {
			x.incomplete = true
			return
		}
		x.found[name] = true
		if x.rescue != nil { // it has yet to choose its source
			w := x.rescue.last()
			w.keys = append(w.keys, d)
		} else {
			x.fetch = append(x.fetch, d)
		}
	}
}

// onFetched merges fetched rows.
func (m *Comparer) onFetched(now int64, from ring.NodeID, msg *wire.Message) {
	x := m.active
	if x == nil || x.peer != from || x.id != msg.ID || x.partition != msg.Partition {
		return
	}
	if x.rescue != nil && x.rescue.choosing() {
		m.onOwnerClock(now, x, msg.Clock)
		return
	}
	if x.asking > 0 && !m.restoreHeavy(now, msg) {
		m.mergeFetched(now, msg, nil)
	}
}

// mergeFetched continues the active exchange with its fetched rows. planned holds, by key, what a job has computed.
func (m *Comparer) mergeFetched(now int64, msg *wire.Message, planned map[string]*restoration) {
	x := m.active
	rep := m.replicaOf(x.partition)
	n := min(len(msg.Rows), x.asking)
	if rep == nil || n == 0 || m.store.Full() && (x.of == nil || !x.of.retired) {
		m.abandon(now)
		return
	}
	settled := m.settled(x.partition, rep, msg.Clock)
	if msg.Has(wire.FlagRefused) {
		if x.rescue != nil {
			m.onRescueRefused(now, rep, x.fetch[0])
		} else if !x.learner {
			m.onUnreadable(now, rep, x.fetch[0], msg.Clock, settled(x.fetch[0].Key))
		}
		x.fetch = x.fetch[1:]
		m.ask(now)
		return
	}
	back := false
	for i := range n {
		if r := &msg.Rows[i]; r.Slot == x.fetch[i].Slot && string(r.Key) == string(x.fetch[i].Key) {
			back = m.repair(now, rep, r, msg.Clock, settled(r.Key), planned[string(r.Key)]) || back
		}
	}
	// A retired replica is deleted once it matches this one, and no clock shows whether a restored row is durable.
	if back && m.store.EndDurably() != nil {
		m.abandon(now)
		return
	}
	x.fetch = x.fetch[n:]
	m.ask(now)
}

// settled returns a function that reports whether the other owner has processed every write to a key that this replica
// has. That holds for all keys if its clock covers ours. Otherwise it holds for the keys that none of the missing dots
// belongs to, provided that the log names the key of each missing dot.
//
// Without the per-key test, a partition under constant writes would never be repaired. Three owners that each have a
// corrupt row, and so cannot accept the others' writes to that key, would also wait for each other forever.
func (m *Comparer) settled(p ring.Partition, rep *causal.Replica, theirs *causal.Clock) func(key []byte) bool {
	if theirs.Covers(&rep.Clock) {
		return func([]byte) bool { return true }
	}
	known, open, left := theirs.Clone(), map[string]bool{}, maxMissing
	err := m.store.Log(p, theirs, func(e wire.LogEntry) bool {
		left--
		if left < 0 || e.Dropped != nil { // a flush affects every key
			left = -1
			return false
		}
		known.Add(e.Dot)
		open[string(e.Key)] = true
		return true
	})
	named := err == nil && left >= 0 && known.Covers(&rep.Clock)
	return func(key []byte) bool { return named && !open[string(key)] }
}

// onUnreadable handles the other owner being unable to read its row of a key. If the local row is corrupt too, a third
// owner may still hold the data, so the row is given up only when no other owner can read it.
//
// Invariant: only answers since the local row became corrupt count. An owner may have been repaired since an older one.
func (m *Comparer) onUnreadable(now int64, rep *causal.Replica, d wire.KeyDigest, theirs *causal.Clock, settled bool) {
	x := m.active
	x.differed++
	m.Stats.Differed++
	if _, err := m.cfg.HeavyFrom.Read(m.store.Look(d.In(x.partition))); err == nil {
		return
	}
	all := true
	for i := range m.pairs {
		of := &m.pairs[i]
		if of.partition != x.partition {
			continue
		}
		noted := slices.Contains(of.unreadable, string(d.Key))
		if of.peer == x.peer && !noted && len(of.unreadable) < m.cfg.MaxRepairs {
			of.unreadable, noted = append(of.unreadable, string(d.Key)), true
		}
		all = all && noted
	}
	if !all {
		x.incomplete = true
		return
	}
	if m.repair(now, rep, &wire.KeyRow{Slot: d.Slot, Key: d.Key}, theirs, settled, nil) &&
		!m.lastCopyAt(x.partition, x.peer) { // repair has noted that case
		m.noteLastResort(d.Key)
	}
}

// forgetUnreadable forgets which owners could not read a key.
func (m *Comparer) forgetUnreadable(p ring.Partition, key []byte) {
	for i := range m.pairs {
		if of := &m.pairs[i]; of.partition == p {
			of.unreadable = slices.DeleteFunc(of.unreadable, func(k string) bool { return k == string(key) })
		}
	}
}

// repair merges another owner's row; see Replica.Restore for the rule and the meaning of settled. A corrupt row that
// the other owner does not have becomes an empty row, so that a third owner's row can be merged and the key can be
// written again. repair reports whether it restored something that was lost. planned may be nil.
func (m *Comparer) repair(
	now int64, rep *causal.Replica, r *wire.KeyRow, theirs *causal.Clock, settled bool, planned *restoration,
) bool {
	p := m.active.partition
	row, err := m.cfg.HeavyFrom.Read(m.store.Look(r.In(p)))
	// Whatever a sole owner wrote after the other replica retired was only in the corrupt row, and is lost. The retired
	// replica's row is the best copy there will ever be, and it is about to be deleted. The same holds in a rescue,
	// which takes nothing else from its partial source.
	rescuing := m.active.rescue != nil
	if rescuing && err == nil {
		return false
	}
	last := errors.Is(err, causal.ErrUnreadable) && (rescuing || m.lastCopyAt(p, m.active.peer))
	mayLose := last && !(rescuing && settled)
	if last {
		settled, theirs = true, &rep.Clock
	} else if rescuing {
		settled = false
	}
	nothing := len(r.Row.Versions) == 0 && !r.Row.Large()
	if m.active.learner && (!last || nothing && !m.absences.nobodyHas(m.ring, r.In(p), m.active.peer)) {
		return false
	}
	if !settled || planned != nil && !last && !planned.holds(rep, row, err, m.clockOff) {
		m.Stats.Unsettled++
		m.active.incomplete = true
		return false
	}
	out := planned
	if out == nil || last {
		out = m.restoration(now, rep, r, row, err, theirs)
		if causal.Try(out.compute) != nil { // the next exchange finds the row unreadable
			m.active.incomplete = true
			return false
		}
	}
	if out.differs {
		m.Stats.Differed++
	}
	if out.counts {
		m.active.differed++
	}
	if out.waits {
		return false
	}
	if out.TwoValues {
		m.Stats.TwoValues++
	}
	if out.Doubtful {
		m.Stats.Doubtful++
		m.active.incomplete = true
	}
	if !out.Changed && (err == nil || out.Doubtful) {
		return false
	}
	if m.store.Full() || (out.Lost > 0 || err != nil) && rep.Seq > 0 && m.store.Renew(p) != nil {
		m.active.incomplete = true
		return false
	}
	if err != nil {
		m.adoptWatermark(m.active, rep)
		m.forgetUnreadable(p, r.Key)
	}
	m.store.Put(r.In(p), out.Row, out.Fresh)
	m.Stats.Repaired++
	m.active.repaired++
	if mayLose {
		m.noteLastResort(r.Key)
	}
	m.Stats.Bytes += uint64(r.Row.Size() + len(r.Key))
	if out.Lost > 0 {
		m.Stats.Lost++
	}
	lost := out.Lost > 0 || err != nil
	if lost {
		m.noteLoss(now)
	}
	return lost
}

// adoptWatermark raises the GC watermark to the peer's, as far as the local clock reaches, before the peer's row
// replaces a corrupt one. The corrupt row may have held a tombstone that the peer has collected. The watermark is then
// the only evidence of the deletion, and without it a full sync from this replica would leave the deleted value alive.
func (m *Comparer) adoptWatermark(x *exchange, rep *causal.Replica) {
	var to causal.Vector
	for _, d := range x.watermark {
		d.Seq = min(d.Seq, rep.Clock.Base(d.Actor))
		if !rep.Watermark.Covers(d) {
			to = to.With(d)
		}
	}
	if len(to) > 0 {
		m.store.Trim(x.partition, to)
	}
}

// noteLastResort records a key for TakeLastResorts.
func (m *Comparer) noteLastResort(key []byte) {
	m.Stats.LastResorts++
	if len(m.resorted) < m.cfg.MaxRepairs {
		m.resorted = append(m.resorted, string(key))
	}
}

// TakeLastResorts returns and clears the keys whose corrupt rows this node replaced although no other owner could read
// an up-to-date copy. The new row may be older, or empty.
func (m *Comparer) TakeLastResorts() []string {
	keys := m.resorted
	m.resorted = nil
	return keys
}

// lastCopyAt reports whether this node is the partition's sole owner and no node gave up a replica position after peer
// did. A node that left later may have writes that were acknowledged in between.
func (m *Comparer) lastCopyAt(p ring.Partition, peer ring.NodeID) bool {
	if owners := m.ring.OwnersOf(p); len(owners) != 1 || owners[0] != m.cfg.Self {
		return false
	}
	if m.ring.Left != nil {
		for _, id := range slices.Backward(m.ring.Left[p]) {
			if !m.ring.Lost(id) {
				return id == peer
			}
		}
	}
	return true
}

// finish ends an exchange that has no more requests to send.
func (m *Comparer) finish(now int64) {
	x := m.active
	m.active = nil
	if x.rescue != nil {
		m.finishRescueExchange(now, x)
	} else if x.refill != nil {
		m.endRefill(now, x, true)
	}
	if x.of == nil {
		return
	}
	m.Stats.Exchanges++
	of := x.of
	if of.lostRows { // the operator still sees what the first comparison has found
		x.differed = max(x.differed, of.differed)
	}
	of.compared, of.differed, of.watermark = now, x.differed, x.watermark
	of.incomplete = x.incomplete
	of.exchanges++
	if !x.incomplete && !x.lostRows {
		m.setLostRows(of, false)
	}
	m.reschedule(now, of, x.incomplete || of.lostRows || of.retired && !of.enough())
	if !x.incomplete {
		of.deep = false
	}
}

// abandon ends an exchange whose request was not answered.
func (m *Comparer) abandon(now int64) {
	x := m.active
	m.active = nil
	if x.refill != nil && x.rescue == nil {
		m.endRefill(now, x, false)
	}
	if x.of != nil {
		m.reschedule(now, x.of, true)
	}
}

// reschedule sets the time of a pair's next comparison.
func (m *Comparer) reschedule(now int64, of *pair, soon bool) {
	switch {
	case soon && (of.tries < maxTries || of.retired || of.lostRows):
		of.tries = min(of.tries+1, maxTries)
		of.due = now + m.cfg.Retry*int64(of.tries)
		if of.retired { // deletion waits for this
			of.due = now + max(1, m.cfg.Retry/10)
		}
	case of.retired:
		of.due, of.tries = never, 0
	case m.cfg.Every > 0:
		of.due, of.tries = now+m.cfg.Every, 0
	default:
		of.due, of.tries = never, 0
	}
	m.wake = min(m.wake, of.due)
}
