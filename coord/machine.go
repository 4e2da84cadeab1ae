package coord

import (
	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// Store keeps the partition replicas of this node. The machine calls it synchronously; within one tick a Row sees the
// Puts before it. What Row returns is immutable, and its lists of versions and dots are good until the tick ends;
// Put copies what it keeps.
type Store interface {
	// Replica is the live causal state of a replica, nil when this node has none of the partition.
	Replica(p ring.Partition) *causal.Replica
	// Row is the key's container as Replica.View shows it; the zero Container when absent; an error when unreadable.
	Row(ref wire.Ref) (causal.Row, error)
	// Look is Row for who can do with a large collection's Elements; then it costs the same whatever the key holds.
	Look(ref wire.Ref) (causal.Row, error)
	// Touch may bring rows near that are about to be read; it changes nothing.
	Touch(refs []wire.Ref)
	// Put stores a row, its log entries and marks the dots in the clock, all in one step.
	Put(ref wire.Ref, row causal.Row, dots []causal.Dot)
	// Together lets f Put rows of which a crash leaves all or none. f calls nothing else.
	Together(f func())
	// Flush stores a range tombstone and marks its dot. It is fsynced before the tick ends, whatever the durability:
	// what it dropped also leaves in the vectors of rows, without the flush's dot, so that its loss would leave
	// replicas different for ever.
	Flush(p ring.Partition, dot causal.Dot, dropped *causal.Clock)
	// Full reports whether the disk is full: then nothing may be put that was not under way already.
	Full() bool
	// Hint is what this node keeps of a key for owners that could not be reached; the zero Container: nothing.
	Hint(ref wire.Ref) (causal.Row, error)
	// Count is the number of live keys of a partition, CountSlot of a slot.
	Count(p ring.Partition, now int64) int64
	CountSlot(s ring.Slot, now int64) int64
	// CountDatabase is the number of live keys of a database other than 0, which is in that partition, and of those
	// that expire, and how long these last, ms, all together.
	CountDatabase(p ring.Partition, db int, now int64) (keys, expires, left int64)
}

// Config is what an operator sets. Times are milliseconds.
type Config struct {
	Self       ring.NodeID
	R, W       int   // each is lowered to the number of owners there are
	Strict     bool  // refuse reads that R owners cannot answer, and writes that W owners cannot take: no hints
	Timeout    int64 // an operation's deadline after its arrival; large values have more: see Travel
	Silence    int64 // after so long a gap between ticks the others may have given this node up; 0: they never do
	Hedge      int64 // one more owner is asked after this long at the latest; sooner where answers are fast
	SiblingMax int   // VSET is refused when it would leave more live values than this
	MaxPending int   // operations waiting for others; beyond it new ones are refused
	Travel     wire.Travel
	// bytes that the values of a key may take together after a cut; 0: any number. See largest
	MaxRow    int
	HeavyFrom int                   // elements from which on a pull is waited for, however slow; 0: usuallyHeavy
	Scripts   types.Scripts         // nil: none run
	Lacks     func(types.Code) bool // see types.Rules
	Lease     int64                 // for how long owners let the first of them answer reads alone, ms; 0: never
	LeaseFrom int                   // operations within a third of that, from which on a lease is asked for
	LeaseKeys int                   // of how many keys it is remembered that R owners hold their rows, a power of two
	Others    Others                // with leases never nil
	// is told, on the stack that panicked, of a command that then answers an error; nil: the panic goes on
	Panicked func(code types.Code, cause any)
}

// Stats counts since the machine was made.
type Stats struct {
	Forwarded, HandedOver, ReadFirst   uint64
	SloppyReads, ReadRepairs, Timeouts uint64
	SloppyWrites                       uint64 // writes for which a node that is no owner was asked to keep a hint
	SharedReads, Hedges                uint64
	Again                              uint64 // SETs that were written a second time, over what the first had not seen
	Vetoes                             uint64 // claims that too few owners took at once, so that a quorum was read
	Conflicts                          uint64 // writes that met a live value their context did not cover
	TwoValues                          uint64 // one dot with two values: an alarm
	Unreadable                         uint64 // rows whose bytes were damaged
	Late                               uint64 // forwarded operations dropped for their deadline
	Hits, Misses                       uint64 // reads of keys that this node coordinated, as its own row had them
	Alone                              uint64 // operations that needed no quorum read, by a lease
	Later                              uint64 // answers that waited for the end of a promise
}

// Machine coordinates for one node: it takes each operation from its arrival through its quorums to its result. It is
// not safe for concurrent use.
type Machine struct {
	// Uptime is what a clock of this machine shows, ms, which goes on while the machine is suspended: leases go by it.
	// It is to be read after what the next step is told has arrived.
	Uptime int64

	local
	View   View
	Eval   Evaluator
	Leases Leases
	Grants Grants
	Parts  Parts
	owner  responder
	out    sender

	waiting     waiting
	free        []*pending
	refs        []wire.Ref // scratch of touch
	retains     bool       // see Retains
	patience    patience
	sharedReads sharedReads // the reads that began in this tick
}

// New makes a machine without a ring map: until Install every operation answers Loading. whole says whether this
// node's replica of a partition may answer reads by itself.
func New(cfg Config, store Store, whole func(ring.Partition) bool) *Machine {
	// never reset, since a store may keep rows
	rules := &types.Rules{Siblings: cfg.SiblingMax, Arena: new(causal.Arena), Scripts: cfg.Scripts, Lacks: cfg.Lacks}
	m := &Machine{
		local:       local{cfg: cfg, store: store, whole: whole},
		patience:    patience{saved: savedHedges},
		sharedReads: sharedReads{},
		Parts:       Parts{large: map[ring.NodeID]largePull{}},
		Leases:      Leases{of: map[ring.NodeID]*lease{}},
		Grants:      Grants{to: map[ring.NodeID]promise{}, until: map[ring.Partition]silence{}},
	}
	l := &m.local
	m.View, m.out = newView(l), sender{local: l}
	m.Eval = Evaluator{
		local: l, events: &m.out.Events, call: types.Call{Rules: rules}, space: types.Space{Rules: rules},
	}
	m.owner = responder{
		local: l, view: &m.View, out: &m.out, promises: &m.Grants, parts: &m.Parts,
		held:    heldWrites{keys: map[string]*held{}},
		refused: refusals{}, forwarded: &m.waiting, released: m.released,
	}
	m.Leases.m, m.Grants.m, m.Parts.m = m, m, m
	return m
}

// Install makes r the ring map. Operations under way end by its owners.
func (m *Machine) Install(now int64, r *ring.Map) {
	was := m.ring
	m.ring, m.View.fallbacks = r, nil
	m.Leases.install()
	m.Grants.install(was)
	m.Eval.call.Rules.Seal = types.Seal{Founding: r.Founding[:], Secret: r.ContextKey[:]}
	m.installed(now)
}

// Drift says by how many ms the machine's wall clock is ahead of the time that steps are told. Deadlines and hedges go
// by that time, which never jumps; expiry and hlc by the wall clock, which may.
func (m *Machine) Drift(ms int64) { m.drift = ms }

// Effects returns what the steps since the last Reset ask for.
func (m *Machine) Effects() *Effects { return &m.out.Effects }

// Reset empties the effects for the next tick.
func (m *Machine) Reset() {
	m.out.reset()
	m.retains = false
	clear(m.sharedReads)
}

// Retains reports whether an operation that a peer forwarded since the last Reset still waits, or did: then its bytes
// must stay unchanged for as long as anybody may look at them. Other items are done with at the Reset.
func (m *Machine) Retains() bool { return m.retains }

// Pending is the number of operations that wait for others.
func (m *Machine) Pending() int { return m.waiting.n + len(m.Grants.later) }

// quorum lowers a setting to the owners there are. A partition has at least one owner.
func quorum(setting int, owners []ring.NodeID) int { return max(1, min(setting, len(owners))) }
