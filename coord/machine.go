package coord

import (
	"slices"

	"shoal/causal"
	"shoal/ring"
	"shoal/types"
	"shoal/wire"
)

// Store keeps the partition replicas of this node. The machine calls it synchronously; within one tick a Row sees the
// Puts before it. What Row returns is immutable; Put copies what it keeps.
type Store interface {
	// Replica is the live causal state of a replica, nil when this node has none of the partition.
	Replica(p ring.Partition) *causal.Replica
	// Row is the key's container as Replica.View shows it; the zero Container when absent; an error when unreadable.
	Row(p ring.Partition, s ring.Slot, key []byte) (causal.Container, error)
	// Look is Row for who can do with a large collection's Elements; then it costs the same whatever the key holds.
	Look(p ring.Partition, s ring.Slot, key []byte) (causal.Container, error)
	// Touch may bring rows near that are about to be read; it changes nothing.
	Touch(refs []wire.Ref)
	// Put stores a row, its log entries and marks the dots in the clock, all in one step.
	Put(p ring.Partition, s ring.Slot, key []byte, row causal.Container, dots []causal.Dot)
	// Together lets f Put rows of which a crash leaves all or none. f calls nothing else.
	Together(f func())
	// Flush stores a range tombstone and marks its dot. It is fsynced before the tick ends, whatever the durability:
	// what it dropped also leaves in the vectors of rows, without the flush's dot, so that its loss would leave
	// replicas different for ever.
	Flush(p ring.Partition, dot causal.Dot, dropped *causal.Clock)
	// Full reports whether the disk is full: then nothing may be put that was not under way already.
	Full() bool
	// Hint is what this node keeps of a key for owners that could not be reached; the zero Container: nothing.
	Hint(p ring.Partition, s ring.Slot, key []byte) (causal.Container, error)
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
	Hedge      int64 // one more owner is asked after this long at the latest; sooner where answers are fast
	SiblingMax int   // VSET is refused when it would leave more live values than this
	MaxPending int   // operations waiting for others; beyond it new ones are refused
	Travel     wire.Travel
	// bytes that the values of a key may take together after a cut; 0: any number. See largest
	MaxRow    int
	Scripts   types.Scripts         // nil: none run
	Lacks     func(types.Code) bool // see types.Rules
	Lease     int64                 // for how long owners let the first of them answer reads alone, ms; 0: never
	LeaseFrom int                   // operations within a third of that, from which on a lease is asked for
	LeaseKeys int                   // of how many keys it is remembered that R owners hold their rows, a power of two
	Others    Others                // with leases never nil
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

// Outbox is what one peer is to be sent, in order.
type Outbox struct {
	To    ring.NodeID
	Items []wire.Item

	awaited bool // somebody waits for one of the items, so that they will not be postponed
}

func (o *Outbox) empty() {
	clear(o.Items)
	o.Items, o.awaited = o.Items[:0], false
}

// Done is the result of one client operation: the Index-th of the batch named Token.
type Done struct {
	Token  uint64
	Index  int
	Result wire.Result
}

// Effects is what the caller must do after the store's tick has ended. The slices are reused by the next step.
type Effects struct {
	Peers  []Outbox
	Done   []Done
	Events []types.KeyEvent // of what this node coordinated, in order; see Notify
}

// awaitedBy reports whether the tick has something for a peer that cannot be postponed.
func (e *Effects) awaitedBy(peer ring.NodeID) bool {
	return slices.ContainsFunc(e.Peers, func(o Outbox) bool { return o.To == peer && o.awaited })
}

// Machine coordinates for one node. It is not safe for concurrent use.
type Machine struct {
	// Uptime is what a clock of this machine shows, ms, which goes on while the machine is suspended: leases go by it.
	// It is to be read after what the next step is told has arrived.
	Uptime int64

	cfg   Config
	store Store
	ring  *ring.Map
	// fallbacks by partition, as far as they were needed: see fallbacksOf
	fallbacks [][]ring.NodeID
	whole     func(ring.Partition) bool
	// current says whether a replica has caught up with the owners that are up; nil: always
	current func(ring.Partition) bool

	up         map[ring.NodeID]bool
	passedOver map[ring.NodeID]bool         // skewed clocks: alive, but not to coordinate
	filling    map[ring.NodeID]wire.Filling // peers' replicas that are being filled, as they said in this connection
	full       map[ring.NodeID]bool         // peers whose disk is full, no others: see Full
	ahead      map[ring.NodeID]lead         // peers' clocks: see Heard
	drift      int64                        // see Drift

	hlc         uint64
	waiting     waiting
	free        []*pending
	refs        []wire.Ref // scratch of touch
	retains     bool       // see Retains
	patience    patience
	sharedReads sharedReads           // the reads that began in this tick
	lagging     map[ring.NodeID]int64 // until when, see late
	held        heldWrites            // differences that came too early
	overdrawn   int                   // see lastCopy
	now         int64                 // of the step under way
	ticked      int64                 // when Tick was called last
	stoodUntil  int64                 // see hopes
	lost        map[ring.NodeID]int64 // when
	mapped      int64                 // when the ring map came
	Leases      Leases
	Promises    Promises

	uses    Uses        // nil: none are remembered
	call    types.Call  // see run
	space   types.Space // see evaluate
	writer  int64       // see Writer
	out     Effects
	results []wire.Result // of the items in out
	Parts   Parts
	Stats   Stats
}

// New makes a machine without a ring map: until Install every operation answers Loading. whole says whether this
// node's replica of a partition may answer reads by itself.
func New(cfg Config, store Store, whole func(ring.Partition) bool) *Machine {
	// never reset, since a store may keep rows
	rules := &types.Rules{Siblings: cfg.SiblingMax, Arena: new(causal.Arena), Scripts: cfg.Scripts, Lacks: cfg.Lacks}
	m := &Machine{
		cfg: cfg, store: store, whole: whole, call: types.Call{Rules: rules}, space: types.Space{Rules: rules},
		up:          map[ring.NodeID]bool{},
		passedOver:  map[ring.NodeID]bool{},
		filling:     map[ring.NodeID]wire.Filling{},
		full:        map[ring.NodeID]bool{},
		ahead:       map[ring.NodeID]lead{},
		patience:    patience{saved: savedHedges},
		sharedReads: sharedReads{},
		lagging:     map[ring.NodeID]int64{},
		lost:        map[ring.NodeID]int64{},
		held:        heldWrites{keys: map[string]*held{}},
		Leases:      Leases{of: map[ring.NodeID]*lease{}},
		Promises:    Promises{to: map[ring.NodeID]promise{}, until: map[ring.Partition]silence{}},
	}
	m.Leases.m, m.Promises.m, m.Parts.m = m, m, m
	return m
}

// Install makes r the ring map. Operations under way end by its owners.
func (m *Machine) Install(now int64, r *ring.Map) {
	was := m.ring
	m.ring, m.fallbacks = r, nil
	m.Leases.install()
	m.Promises.install(was)
	m.call.Rules.Seal = types.Seal{Founding: r.Founding[:], Secret: r.ContextKey[:]}
	m.installed(now)
}

// ReadFirstUnless makes the first owner, too, read a quorum before it writes to a partition for which current is false:
// after a boot or a cut others may have coordinated, and a write that has not seen theirs would stay beside it.
func (m *Machine) ReadFirstUnless(current func(ring.Partition) bool) { m.current = current }

// Notify says which events anybody wants to know of. They are told when the coordinator has stored what they are about:
// whoever reads the key from then on asks it, too. Of a claim that too few owners take it is told all the same.
func (m *Machine) Notify(e types.Events) { m.call.Rules.Events = e }

// Leads reports whether this node would coordinate a write to the partition.
func (m *Machine) Leads(p ring.Partition) bool {
	first, ok := m.first(p, m.ring.OwnersOf(p))
	return ok && first == m.cfg.Self
}

// Writer is the client, by Op.By, whose write is being stored: for the Store, during Put. 0: it is not known.
func (m *Machine) Writer() int64 { return m.writer }

// PassOver says whether a node's clock is too far off for it to coordinate.
func (m *Machine) PassOver(node ring.NodeID, skewed bool) {
	if skewed {
		m.passedOver[node] = true
	} else {
		delete(m.passedOver, node) // every operation looks there, and an empty map answers at once
	}
}

// Drift says by how many ms the machine's wall clock is ahead of the time that steps are told. Deadlines and hedges go
// by that time, which never jumps; expiry and hlc by the wall clock, which may.
func (m *Machine) Drift(ms int64) { m.drift = ms }

// wall is what the wall clock shows at now.
func (m *Machine) wall(now int64) int64 { return now + m.drift }

// Effects returns what the steps since the last Reset ask for.
func (m *Machine) Effects() *Effects { return &m.out }

// Reset empties the effects for the next tick.
func (m *Machine) Reset() {
	for i := range m.out.Peers {
		m.out.Peers[i].empty()
	}
	clear(m.out.Done)
	m.out.Done = m.out.Done[:0]
	clear(m.out.Events)
	m.out.Events = m.out.Events[:0]
	clear(m.results)
	m.results = m.results[:0]
	m.retains = false
	clear(m.sharedReads)
}

// Retains reports whether an operation that a peer forwarded since the last Reset still waits, or did: then its bytes
// must stay unchanged for as long as anybody may look at them. Other items are done with at the Reset.
func (m *Machine) Retains() bool { return m.retains }

// Pending is the number of operations that wait for others.
func (m *Machine) Pending() int { return m.waiting.n + len(m.Promises.later) }

// answer appends an item with a result, which stays where it is until the Reset.
func (m *Machine) answer(to ring.NodeID, kind wire.Kind, id uint64, r *wire.Result) *wire.Item {
	m.results = append(m.results, *r)
	it := m.send(to, kind, id)
	it.Result = &m.results[len(m.results)-1]
	return it
}

// send appends an item to the peer's outbox and returns it to be filled in.
func (m *Machine) send(to ring.NodeID, kind wire.Kind, id uint64) *wire.Item {
	i := slices.IndexFunc(m.out.Peers, func(o Outbox) bool { return o.To == to })
	if i < 0 {
		i = len(m.out.Peers)
		m.out.Peers = append(m.out.Peers, Outbox{To: to})
	}
	o := &m.out.Peers[i]
	o.awaited = o.awaited || id != 0 && kind != wire.ItemLease && kind != wire.ItemLeased
	o.Items = slices.Grow(o.Items, 1)[:len(o.Items)+1] // what lies beyond the length was cleared
	it := &o.Items[len(o.Items)-1]
	it.Kind, it.ID = kind, id
	return it
}

// dropBox forgets what this tick has for a peer.
func (m *Machine) dropBox(to ring.NodeID) {
	for i := range m.out.Peers {
		if o := &m.out.Peers[i]; o.To == to {
			o.empty()
		}
	}
}

// live reports whether an owner can coordinate or hold a copy of the partition, as far as this node knows.
func (m *Machine) live(n ring.NodeID, p ring.Partition) bool {
	if n == m.cfg.Self {
		return !m.selfFilling(p)
	}
	return m.reaches(n, p)
}

// first is the owner that should coordinate: the first live one that has room and whose clock can be trusted, else the
// first of those that are next best.
func (m *Machine) first(p ring.Partition, owners []ring.NodeID) (ring.NodeID, bool) {
	for x := range fitness {
		for _, o := range owners {
			if m.live(o, p) && m.unfit(o) == x {
				return o, true
			}
		}
	}
	return 0, false
}

// First is the owner that coordinates a partition at present, false when there is none.
func (m *Machine) First(p ring.Partition) (ring.NodeID, bool) { return m.first(p, m.ring.OwnersOf(p)) }

// quorum lowers a setting to the owners there are. A partition has at least one owner.
func quorum(setting int, owners []ring.NodeID) int { return max(1, min(setting, len(owners))) }
