package coord

import (
	"shoal/internal/causal"
	"shoal/internal/invariant"
	"shoal/internal/runner"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// Store holds this node's partition replicas. The machine calls it synchronously, and a read sees every earlier Put.
// A returned row is immutable, and its lists of versions and dots are valid until the tick ends. Put copies what it
// keeps.
type Store interface {
	// Replica is the live causal state of a replica, or nil if this node has none for the partition.
	Replica(p ring.Partition) *causal.Replica
	// Row is a key's row as Replica.View shows it: the zero Row if it is absent, an error if it is unreadable.
	Row(ref wire.Ref) (causal.Row, error)
	// Look is Row for a caller that can use a large collection's Elements. Its cost is independent of the row's size.
	Look(ref wire.Ref) (causal.Row, error)
	// Touch may prefetch rows that are about to be read. It changes nothing.
	Touch(refs []wire.Ref)
	// Put stores a row and its log entries, and adds the dots to the clock, in one step.
	Put(ref wire.Ref, row causal.Row, dots []causal.Dot)
	// Mark adds dots that left no version to the clock and to the log, under the given key.
	Mark(ref wire.Ref, dots []causal.Dot)
	// AdoptClock adds dots to the clock without logging them.
	AdoptClock(p ring.Partition, c *causal.Clock)
	// Renew durably gives a replica a new actor ID.
	Renew(p ring.Partition) error
	// Together makes the Puts in f atomic across a crash. f calls nothing else.
	Together(f func())
	// Flush stores a range tombstone and adds its dot to the clock. It is fsynced before the tick ends, whatever the
	// durability setting: row vectors spread its effect without its dot, so losing it would leave replicas different
	// forever.
	Flush(p ring.Partition, dot causal.Dot, dropped *causal.Clock)
	// Full reports whether the disk is full. Then only writes that were already in progress may be stored.
	Full() bool
	// Hint is what this node holds of a key for unreachable owners, or the zero Row.
	Hint(ref wire.Ref) (causal.Row, error)
	// Count is the number of live keys in a partition, CountSlot in a slot.
	Count(p ring.Partition, now int64) int64
	CountSlot(s ring.Slot, now int64) int64
	// CountDatabase describes what a partition holds of a database: its live keys, how many of them have a TTL,
	// and the sum of those TTLs in ms.
	CountDatabase(p ring.Partition, db int, now int64) (keys, expires, left int64)
}

// Config is a machine's settings. Times are in ms.
type Config struct {
	runner.Config
	Self       ring.NodeID
	R, W       ring.Quorum
	Strict     bool  // no sloppy quorums: refuse reads without R owners and writes without W owners
	NoElection bool  // act like a release without the Election; the simulator uses it to get two coordinators
	Timeout    int64 // from an operation's arrival to its deadline; Travel adds time for large values
	Silence    int64 // after this gap between ticks, peers may consider this node down; 0: they never do
	Hedge      int64 // the longest hedge delay; it is shorter when replies are fast
	SiblingMax int   // VSET is refused if it would leave more live values
	MaxPending int   // new operations are refused while this many are waiting
	Travel     wire.Travel
	Keys       ListStore             // nil: scripts cannot list keys
	Lacks      func(types.Code) bool // see types.Rules
	Lease      int64                 // the length of a read lease; 0: no leases
	LeaseFrom  int                   // a lease is requested from this many operations per Lease/3
	LeaseKeys  int                   // the size of the cache of rows that R owners hold; a power of two
	LongRuns   int                   // how many long-running scripts may run at once; 0: one
	Others     Others                // required with leases
	Entries    EntryStore            // nil: all copies travel as messages
	BlockBytes int                   // the largest block of entries
	NoChecks   bool                  // act like a release in which every read asks for its row; see checker
	// IsFar, if set, reports whether an actor ID is known to be that of a replica in another site.
	IsFar func(p ring.Partition, a causal.Actor) bool
	// PeerCannotVote, if set, reports whether a connected owner's replica was recently not in sync.
	PeerCannotVote func(p ring.Partition) bool
	// Congested, if set, reports whether so much waits to be sent to a peer in another site that copies are left out.
	Congested func(peer ring.NodeID) bool
	// OfferBytes bounds the rows of a home command that are sent unasked; see follower.offer and confirmer.sendRows.
	OfferBytes int
	// Heard, if set, reports whether bytes still arrive from a peer in another site, if only heartbeats or fragments.
	Heard func(peer ring.NodeID) bool
	// LockSpans, if set, returns into how many spans transactions now divide their locks; see wire.LockPart.
	LockSpans func() int
	// Prewrite, if set, is told of a heavy collection that will probably be stored, so that Store.Put has less to do.
	// It is called outside the tick, and changes no outcome.
	Prewrite func(ref wire.Ref, row causal.Row)
	// Proposed, if set, is told of each row that is sent to a vote before it is stored, with its new dots.
	Proposed func(ref wire.Ref, row causal.Row, dots []causal.Dot)
}

func (c *Config) lockSpans() int {
	if c.LockSpans == nil {
		return 1
	}
	return c.LockSpans()
}

// Stats counts events since the machine was created.
type Stats struct {
	Forwarded, HandedOver, ReadFirst   uint64
	SloppyReads, ReadRepairs, Timeouts uint64
	SloppyWrites                       uint64 // writes for which a fallback was asked to store a hint
	Hedges                             uint64
	RetriedWrites                      uint64 // blind writes that were retried over a value they had not seen
	LostVotes                          uint64 // lost votes on conditional writes
	Conflicts                          uint64 // writes that met a live value that their context did not cover
	TwoValues                          uint64 // dots with two different values; never expected
	Unreadable                         uint64 // corrupt rows
	Late                               uint64 // forwarded requests that arrived after their deadline
	Hits, Misses                       uint64 // reads coordinated here, by whether the local row had a value
	LeaseReads                         uint64 // operations that skipped the quorum read because of a lease
	CheckedReads                       uint64 // reads that shared a request; see checker
	Shipped, Appended                  uint64 // copies sent as log entries, and those stored without a merge
	MalformedBlocks                    uint64 // of such copies; never expected
	WithheldReplies                    uint64 // replies withheld until a lease grant expired
	LongScripts                        uint64 // operations whose scripts exceeded the limits of a short run
	LockedTransactions                 uint64 // this node's clients' requests for locks
	UnlockedTransactions               uint64 // those that ran without some of their locks

	CopiesCrossed, CopiesLeftOut uint64 // copies for other sites; see Config.Congested
	SentHome, RefusedHome        uint64 // operations that needed the home site
	Followed                     uint64 // operations and results that waited for another site's writes; see follower
}

// Machine coordinates for one node: it takes each request from its arrival through its quorums to its result. It is
// not safe for concurrent use.
type Machine struct {
	local
	View      View
	Election  Election
	Eval      Evaluator
	Leases    Leases
	Grants    Grants
	Buffer    CausalBuffer
	Long      LongRunner
	Disk      DiskWaiter
	responder responder
	out       sender

	forwarder forwarder
	reader    reader
	checker   checker
	barrier   barrier
	flusher   flusher
	writer    writer
	decider   decider
	handlers  [phaseCount]handler // by phase

	lockParts
	siteParts

	ops      opTable
	prefetch prefetcher
}

// lockParts are the parts of a Machine that serve transactions over several slots.
type lockParts struct {
	locks    lockTable
	gate     lockGate
	keeper   lockKeeper
	acquirer lockAcquirer
}

// siteParts are those that deal with other sites.
type siteParts struct {
	Remote    remoteCaller
	follower  follower
	confirmer confirmer
	crossing  crossing
}

// New makes a machine without a ring map; until Install, every request fails with Loading. inSync reports whether this
// node's replica of a partition counts toward a read quorum.
func New(cfg Config, store Store, inSync func(ring.Partition) bool) *Machine {
	m := &Machine{
		local: local{cfg: cfg, store: store, inSync: inSync, hedger: hedger{budget: maxHedgeBudget}},
	}
	l, view, out, eval, grants := &m.local, &m.View, &m.out, &m.Eval, &m.Grants
	m.View, m.out = newView(l), sender{local: l}
	m.ops.expand = m.expandBrief
	m.prefetch = prefetcher{local: l, ops: &m.ops}
	m.Election = Election{local: l, view: view, out: out, work: &m.gate}
	election, mail := &m.Election, &lockMail{view: view, out: out}
	m.crossing = crossing{local: l, view: view, election: election, out: out}
	m.Eval = Evaluator{local: l, events: &out.Events, crossing: &m.crossing}
	m.Eval.runner = runner.New(&l.cfg.Config, types.Rules{Siblings: cfg.SiblingMax, Lacks: cfg.Lacks})
	m.Eval.ticket = m.Eval.absences.Ticket
	m.Grants = Grants{
		local: l, view: view, out: out, to: map[ring.NodeID]grant{}, quiet: map[ring.Partition]quietPeriod{},
	}
	m.Leases = Leases{local: l, view: view, out: out, grants: grants, from: map[ring.NodeID]*lease{}}
	m.Buffer = newCausalBuffer(l, view, out, &m.ops)
	m.responder = responder{local: l, view: view, out: out, grants: grants, buffer: &m.Buffer, waiters: m}
	m.responder.locks, m.responder.election, m.responder.crossing = &m.locks, election, &m.crossing
	m.follower = follower{
		local: l, view: view, out: out, buffer: &m.Buffer, announced: map[followedMessage]*awaitedWrites{},
	}
	m.confirmer = confirmer{local: l, view: view, election: &m.Election, out: out}
	m.Remote = remoteCaller{local: l, view: view, election: election, out: out, follower: &m.follower}
	m.forwarder = forwarder{
		local: l, view: view, election: election, out: out, eval: eval, grants: grants, responder: &m.responder,
		follower: &m.follower,
	}
	m.reader = reader{local: l, view: view, out: out, eval: eval, responder: &m.responder}
	m.barrier = barrier{local: l, view: view, buffer: &m.Buffer, requests: newClockRequests(out, &m.ops)}
	m.checker = checker{local: l, view: view, out: out, eval: eval, ops: &m.ops}
	m.flusher = flusher{local: l, view: view, out: out, crossing: &m.crossing}
	m.writer = writer{local: l, view: view, out: out, eval: eval, leases: &m.Leases}
	m.Long = LongRunner{
		local: l, host: m, view: view, out: out, eval: eval, ops: &m.ops, gate: &m.gate,
		locking: map[ring.Slot]uint64{},
	}
	m.decider = decider{local: l, view: view, out: out, eval: eval, leases: &m.Leases, grants: grants, long: &m.Long}
	m.Disk = DiskWaiter{heldWait: heldWait{l}, host: m, eval: eval, ops: &m.ops, gate: &m.gate, view: view}
	m.decider.disk, m.decider.remote = &m.Disk, &m.Remote
	m.decider.proposer = proposer{
		local: l, view: view, eval: eval, leases: &m.Leases, writer: &m.writer, responder: &m.responder,
	}
	m.keeper = lockKeeper{local: l, election: election, mail: mail, locks: &m.locks, holders: map[uint64]*lockHolder{}}
	m.gate = lockGate{local: l, host: m, out: out, ops: &m.ops, locks: &m.locks, keeper: &m.keeper, mail: mail}
	m.acquirer = lockAcquirer{
		local: l, view: view, election: election, out: out, mail: mail, ops: &m.ops, remote: &m.Remote,
		sessions: map[uint64]*lockSession{}, earlier: map[ring.NodeID]bool{},
	}
	m.handlers = [phaseCount]handler{
		phaseForward: &m.forwarder, phaseParked: &m.forwarder, phaseRead: &m.reader, phaseClocks: &m.flusher,
		phaseBarrier: &m.barrier, phaseWrite: &m.writer, phaseWriteBack: &m.writer, phaseLocked: &m.gate,
		phaseLong: &m.Long, phaseHeld: heldWait{l}, phaseDisk: &m.Disk, phaseRemote: &m.Remote,
		phaseFollow: &m.follower, phaseConfirm: &m.confirmer,
	}
	return m
}

// SetQuorums changes R and W of a running machine.
//
// An operation in progress finishes its current round with the quorum that the round began with, and its next round
// uses the new one. Read leases rest on the old quorums, so the machine gives them up and asks for new ones, and it
// forgets which rows R owners were known to hold. Leases that it has granted to others still bind it.
func (m *Machine) SetQuorums(r, w ring.Quorum) {
	m.cfg.R, m.cfg.W = r, w
	m.Leases.rows.generation++
	if m.ring != nil {
		m.Leases.install()
	}
}

// Stored must be called for everything that the store is given, from any source, before any of it is revealed. A nil
// key means a flush.
func (m *Machine) Stored(p ring.Partition, key []byte, dots []causal.Dot) {
	switch {
	case m.cfg.Lease == 0 || m.ring == nil || int(p) >= m.ring.Q:
	case m.ring.OwnersOf(p)[0] == m.cfg.Self:
		m.Leases.rows.changed(m.Uptime, key)
	default:
		m.Grants.stored(p, dots)
	}
}

// Written must be called for the writes that WATCH must notice, also if the store marks them as processed without a
// row. A nil key means that they came in a clock.
func (m *Machine) Written(p ring.Partition, key []byte) {
	if key != nil {
		m.Eval.absences.Written(key)
	} else if int(p) < len(m.Eval.adoptions) {
		m.Eval.adoptions[p]++
	}
}

// WatchesAbsence reports whether a call of Written for a key would have an effect.
func (m *Machine) WatchesAbsence(key []byte) bool { return m.Eval.absences.HasTicket(key) }

// Drift sets how many ms the wall clock is ahead of the now that the machine is given. Deadlines and hedges use now,
// which never jumps. Expiry and the hybrid logical clock use the wall clock, which may.
func (m *Machine) Drift(ms int64) { m.drift = ms }

// Effects returns the output since the last Reset.
func (m *Machine) Effects() *Effects { return &m.out.Effects }

// Reset empties the effects for the next tick.
func (m *Machine) Reset() {
	// Staged rows point into a frame of this tick, and would be stored with the next message.
	if invariant.Enabled {
		invariant.Check(len(m.responder.staged) == 0, "every message commits or drops its staged rows")
	}
	m.out.reset()
	m.barrier.requests.sent()
	m.checker.sent()
	m.retains = false
}

// Retains reports whether an operation has kept a pointer into a message received since the last Reset. If so, the
// bytes of those messages must never be reused. Otherwise they are free after the Reset.
func (m *Machine) Retains() bool { return m.retains }

// Pending is the number of operations and withheld replies that are waiting, and of transactions with locks.
func (m *Machine) Pending() int {
	return m.ops.n + m.checker.waiting + len(m.Grants.withheld) + len(m.keeper.holders) + len(m.acquirer.sessions)
}

// Ended counts the operations that waited for other nodes and have ended.
func (m *Machine) Ended() uint64 { return m.hedger.operations }

// P99 is the recent 99th percentile of quorum latency in ms, rounded up to a power of two.
func (m *Machine) P99() int64 { return m.hedger.p99() }

// quorum caps a setting at the number of owners. A partition has at least one owner.
func quorum(setting ring.Quorum, owners []ring.NodeID) int { return setting.Of(len(owners)) }
