package coord

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

type phase uint8

const (
	phaseForward   phase = iota // another node evaluates it
	phaseRead                   // rows of owners are being asked for; then the operation is evaluated
	phaseWriteBack              // a read writes what is missing to R owners before it answers
	phaseWrite                  // copies of a write are under way
	phaseClocks                 // a flush asks for the clocks of owners
)

// set is a set of owners by their position in the partition's list.
type set uint16

// MaxOwners bounds the owners of a partition (N).
const MaxOwners = 16

func (s set) has(i int) bool { return s&(1<<i) != 0 }
func (s *set) add(i int)     { *s |= 1 << i }
func (s *set) drop(i int)    { *s &^= 1 << i }
func (s set) count() int {
	n := 0
	for ; s != 0; s &= s - 1 {
		n++
	}
	return n
}

// pending is an operation that waits for other nodes.
type pending struct {
	id       uint64
	phase    phase
	op       *wire.Op // of the client's batch or the peer's frame, which stay unchanged meanwhile
	begun    int64
	drift    int64 // of the wall clock when it began: one that is set meanwhile must not decide what has expired
	deadline int64
	held     int64 // of the time until then: given back by Paused
	hedgeAt  int64
	hedged   bool
	older    *pending // in order of arrival
	newer    *pending

	// where the result goes: a client's batch, or the peer that forwarded
	token  uint64
	index  int
	from   ring.NodeID // zero: a client of this node
	reply  uint64      // the peer's id of it
	shared bool        // the peer is an owner and takes the outcome in itself
	orphan bool        // nobody waits for the result: the connection to that peer is gone

	owners []ring.NodeID
	self   int // own position among the owners, -1 when none
	target ring.NodeID
	also   ring.NodeID // a read was forwarded there, too; zero: no
	tries  int         // reads forwarded so far
	handed bool        // an owner handed it over to us

	asked    set // owners with an open question
	answered set // owners that said what they hold
	refused  set // owners that could not say
	ahead    set // owners that have answered with more than this node could take in
	noRoom   set // those of them whose disks were full
	pardoned set // see pardon
	whole    set // owners whose answer counts towards R
	acked    set // owners that hold the write
	must     set // owners that must be among the W while they are up
	standins []standin
	digest   uint64
	digests  []uint64 // by owner
	need     int
	apart    *causal.Row  // the row as it is shown, where there was no room to store it; nil: it is in the store
	dropped  causal.Clock // ... and what flushes had dropped at those who have answered
	made     causal.Dot   // by a SET that was evaluated on one owner's row alone; see again
	newest   uint64       // the last Seq of the dots that were issued with made, 0: made is the last
	more     []causal.Dot // by a claim besides: it may write a collection
	beside   bool         // a copy met a value that the write had not seen
	repeated bool
	claim    bool       // see there
	mixed    bool       // of a claim: see types.Call.Mixed
	row      causal.Row // of a claim: as it was evaluated. What was merged since its writer had not seen
	// of a claim whose row differs: all of what was evaluated, for who lacks what the difference follows
	all *causal.Row
	// row is the difference that the write made, which owners are sent instead of all that the key holds
	differs  bool
	group    *group // of an operation on several keys
	differed bool   // an owner that was read held something else: it may lack what is written over
	inFull   bool   // a reference did not do: see brief
	// result, and those of followers, are the answer if all that answer hold the row that the digest is of
	early     bool
	result    wire.Result
	followers []follower
	clock     causal.Clock
	flush     causal.Dot // of a flush that was stored
	moved     bool       // the partition got other owners meanwhile
	waits     bool       // nobody can do it at the moment: see await
	known     bool       // the first owner has what the result tells
	learns    uint64     // the tag of the row that is read or was written: see Leases
}

// detached is a row of the Store for an operation that keeps it beyond the tick.
func detached(row causal.Row) causal.Row {
	row.Versions, row.Vector = slices.Clone(row.Versions), slices.Clone(row.Vector)
	return row
}

// begin makes a pending operation. The caller's op is kept until it ends.
func (m *Machine) begin(now int64, op *wire.Op, o origin) *pending {
	var p *pending
	if n := len(m.free); n > 0 {
		p, m.free = m.free[n-1], m.free[:n-1]
		p.clear()
	} else {
		p = new(pending)
	}
	m.retains = m.retains || o.from != 0
	// Field by field: a literal would be made apart and copied, all of it.
	p.op, p.begun, p.drift, p.deadline = op, now, m.drift, o.deadline
	p.hedgeAt = now + m.patience.delay(m.cfg.Hedge)
	p.token, p.index, p.from, p.reply = o.token, o.index, o.from, o.reply
	p.shared, p.orphan, p.handed = o.shared, o.orphan, o.handed
	p.owners = m.ring.OwnersOf(op.Partition)
	p.self = slices.Index(p.owners, m.cfg.Self)
	for range p.owners {
		p.digests = append(p.digests, 0)
	}
	m.waiting.add(p)
	return p
}

// finish delivers the result and forgets the operation.
func (m *Machine) finish(p *pending, r wire.Result) {
	// a script, after it had written
	failed := r.Status == wire.Failed && r.Status == p.result.Status && r.Err == p.result.Err
	if p.wrote() && r.Status != wire.OK && r.Status != wire.Uncertain && !failed {
		r = wire.Result{Status: wire.Uncertain, Reached: 1, Wanted: uint8(quorum(m.cfg.W, p.owners))}
	}
	p.known = p.known || p.knownToFirst()
	if !p.hedged && p.hedgeable() {
		m.patience.saw(m.now - p.begun)
	}
	if r.Status == wire.OK {
		m.Eval.setUse(p.op)
	}
	followers := p.followers
	m.deliver(m.forget(p), r)
	m.deliverFollowers(followers, &r)
}

// forget ends an operation without a result and returns where its result goes.
func (m *Machine) forget(p *pending) origin {
	o := p.origin()
	m.waiting.remove(p)
	m.sharedReads.leave(p)
	m.patience.ended()
	p.clear()
	if len(m.free) < maxFree {
		m.free = append(m.free, p)
	}
	return o
}

// clear leaves nothing but the memory of the lists.
func (p *pending) clear() {
	digests, standins := p.digests[:0], p.standins[:0]
	*p = pending{}
	p.digests, p.standins = digests, standins
}

// maxFree bounds the ended operations kept for reuse.
const maxFree = 1024

// origin is where an operation came from and its result goes.
type origin struct {
	token    uint64
	index    int
	from     ring.NodeID
	reply    uint64
	shared   bool
	orphan   bool
	deadline int64
	handed   bool

	partition ring.Partition
	known     bool // see pending
}

func (m *Machine) deliver(o origin, r wire.Result) {
	if o.orphan || !o.known && m.Grants.postponeResult(o, &r) {
		return
	}
	if o.from == 0 {
		m.out.Done = append(m.out.Done, Done{Token: o.token, Index: o.index, Result: r})
		return
	}
	m.out.answer(o.from, wire.ItemResult, o.reply, &r)
}

func status(s wire.Status) wire.Result { return wire.Result{Status: s} }

// origin is where the operation came from.
func (p *pending) origin() origin {
	return origin{
		token: p.token, index: p.index, from: p.from, reply: p.reply, shared: p.shared, orphan: p.orphan,
		deadline: p.deadline, handed: p.handed, partition: p.op.Partition, known: p.known,
	}
}

// knownToFirst reports whether the partition's first owner has what the result tells.
func (p *pending) knownToFirst() bool {
	switch p.phase {
	case phaseForward:
		return p.target == p.owners[0]
	case phaseRead:
		return p.early && p.answered.has(0)
	case phaseWrite, phaseWriteBack:
		return p.acked.has(0)
	}
	return false
}
