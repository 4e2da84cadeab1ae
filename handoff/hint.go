package handoff

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// HintStore stores this node's hints and replicas. Hints become durable with the tick, like rows. See coord.Store for
// the contract.
type HintStore interface {
	// Hint returns a key's hint, the zero Row if there is none, or an error if it is unreadable.
	Hint(ref wire.Ref) (causal.Row, error)
	// PutHint stores a key's hint. The zero Row deletes it.
	PutHint(ref wire.Ref, row causal.Row)
	// Hints passes up to limit hints of a partition to fn, ordered by (slot, key), starting after the given position
	// or, if first is set, at the beginning. done means that none follow. fn must not write, and its arguments are
	// valid only during the call.
	Hints(
		p ring.Partition, first bool, after wire.Ref, limit int,
		fn func(slot ring.Slot, key []byte, row causal.Row),
	) (done bool)
	HintStats() (count int, bytes int64) // of all partitions
	HintCount(p ring.Partition) int
	HintParts() []ring.Partition // the partitions with hints, in order

	Replica(p ring.Partition) *causal.Replica
	// Full reports whether the disk is full, in which case nothing may be stored. See also Keeper.Exhausted.
	Full() bool
	// Durable returns the replica's clock as of the last fsync, or nil if there is no replica. The result is valid
	// until the next call.
	Durable(p ring.Partition) *causal.Clock
	Row(ref wire.Ref) (causal.Row, error)
	Put(ref wire.Ref, row causal.Row, dots []causal.Dot)
}

// HintConfig configures a Keeper. Times are in milliseconds.
type HintConfig struct {
	Self ring.NodeID
	// Every is the interval between passes over a partition's hints. It grows while passes do nothing: see
	// maxIdleShift.
	Every int64
	// Retry is the delay after a pass that sent hints, to check whether they are durable, or that an owner refused.
	Retry     int64
	Timeout   int64 // an owner that has not answered by then is skipped until the next pass
	Window    int   // hints in flight per owner
	TickRows  int   // approximate number of hints examined per Tick or Step
	MaxPasses int   // partitions scanned concurrently
	Travel    wire.Travel
	MaxBytes  int64 // further hints are refused; stored hints are never evicted
}

// HintStats holds the Keeper's cumulative counters.
type HintStats struct {
	Taken      uint64 // hints accepted from coordinators
	Refused    uint64 // hints refused: no space, this node is an owner or leaving, or a read error
	Replayed   uint64 // deliveries that an owner acknowledged
	Rejected   uint64 // deliveries that an owner refused or did not answer in time
	Deleted    uint64 // hints deleted because all owners had them durably
	Own        uint64 // hints merged locally, because this node has become an owner
	Unreadable uint64
	TwoValues  uint64 // one dot with two values, which violates an invariant
}

// maxIdleShift bounds the backoff of passes that find nothing to do, as a power of two of Every.
const maxIdleShift = 3

// Keeper implements hinted handoff. It stores hints, the copies that a sloppy quorum writes to non-owners, and delivers
// them to the owners.
//
// A hint names a partition and a key, not a node; its recipients come from the current ring map. It is sent to every
// owner that lacks it as an ordinary late write (see Replica.Admit). It is deleted only when the durable clocks of all
// owners, reported on the current connections, contain the dot of each of its versions. An acknowledgement is not
// enough: it comes from one owner, and says nothing about what survives a power failure there.
//
// Between a hint holder H and an owner O:
//
//	H -> O  durable{id, partition}, to each reachable owner
//	O -> H  advert{id, actor ID, clock as of the last fsync}; refused if O is not an owner or is syncing
//	H       for each hint of the partition, in order: deletes it if all owners' clocks contain it,
//	        and otherwise sends write{id} to each owner that lacks it, within a window per owner
//	O -> H  ack{id}, from package coord, which applies the write
//
// A Keeper plays both roles. It makes a pass over a partition's hints at startup, periodically, and when an owner
// connects.
//
// A Keeper is not safe for concurrent use.
type Keeper struct {
	// Exhausted reports whether a full disk lacks room even to delete hints. If it is nil, that is always so.
	Exhausted func() bool

	cfg      HintConfig
	store    HintStore
	ring     *ring.Map
	up       map[ring.NodeID]bool
	parts    []*part // the partitions with hints, in order
	next     int     // where Tick resumes
	rows     int     // approximate number of hints to examine per Tick or Step
	passes   int     // passes in progress
	inFlight []flight
	nextID   uint64
	batch    []hint // scratch space for advance
	lack     []*owner
	target   map[ring.NodeID]*Target
	out      []wire.Out
	Stats    HintStats
}

// flight is a hint that was sent to an owner and not yet acknowledged.
type flight struct {
	id    uint64
	peer  ring.NodeID
	part  *part
	pass  *pass
	until int64
}

// hint is a copy of a stored hint.
type hint struct {
	slot ring.Slot
	key  []byte
	row  causal.Row
}

// idBit distinguishes the Keeper's request IDs from those of this node's coordinator, which never sets it.
const idBit = 1 << 63

// NewKeeper returns a Keeper without a ring map. It refuses every hint until Install.
func NewKeeper(cfg HintConfig, store HintStore) *Keeper {
	return &Keeper{
		cfg: cfg, store: store, rows: cfg.TickRows, up: map[ring.NodeID]bool{}, target: map[ring.NodeID]*Target{},
	}
}

// SetRate limits each Tick and Step to the fraction share/of of its full work.
func (m *Keeper) SetRate(share, of int) { m.rows = max(1, m.cfg.TickRows*share/of) }

// Install switches to the ring map r, and schedules all hints for delivery to the owners that r names.
func (m *Keeper) Install(now int64, r *ring.Map) {
	m.nextID = max(m.nextID, wire.FirstID(r.Span()))
	m.ring, m.inFlight, m.passes, m.next = r, nil, 0, 0
	m.parts = m.parts[:0]
	for _, p := range m.store.HintParts() {
		if int(p) < r.Q {
			m.parts = append(m.parts, &part{partition: p, due: now})
		}
	}
	clear(m.target)
}

// Held reports whether this node holds a hint for the partition.
func (m *Keeper) Held(p ring.Partition) bool { return m.store.HintCount(p) > 0 }

// Busy reports whether the next Ticks have work to do.
func (m *Keeper) Busy(now int64) bool {
	return m.passes > 0 || slices.ContainsFunc(m.parts, func(x *part) bool {
		return now >= x.due && m.ownerReachable(x.partition)
	})
}

// Up records that a peer is connected, and immediately offers it the hints that it may lack.
func (m *Keeper) Up(now int64, peer ring.NodeID) {
	m.up[peer] = true
	if m.ring == nil {
		return
	}
	for _, x := range m.parts {
		if m.ring.Position(x.partition, peer) < 0 {
			continue
		}
		x.due, x.idle = now, 0
		if o := x.owner(peer); o != nil && !x.pass.began {
			o.skipped = false
			m.ask(now, x, o)
		} else {
			x.again = o != nil
		}
	}
	m.begin(now)
}

// Down records that a peer disconnected. It forgets the peer's clock, which may be older when the peer returns.
func (m *Keeper) Down(now int64, peer ring.NodeID) {
	m.up[peer] = false
	m.out = slices.DeleteFunc(m.out, func(o wire.Out) bool { return o.To == peer })
	for i := 0; i < len(m.inFlight); {
		if m.inFlight[i].peer == peer {
			m.endFlight(i, false)
		} else {
			i++
		}
	}
	for _, x := range m.parts {
		if o := x.owner(peer); o != nil {
			o.clock, o.id, o.skipped = nil, 0, true
		}
		x.late = slices.DeleteFunc(x.late, func(o owner) bool { return o.node == peer })
	}
}

// Step handles a peer's messages and ignores those meant for other state machines.
func (m *Keeper) Step(now int64, from ring.NodeID, msgs []wire.Message) {
	for i := range msgs {
		switch msg := &msgs[i]; msg.Kind {
		case wire.MsgHint, wire.MsgHintAll:
			m.onHint(now, from, msg)
		case wire.MsgDurable:
			m.onDurable(from, msg)
		case wire.MsgAdvert:
			m.onAdvert(now, from, msg)
		case wire.MsgAck:
			m.onAck(now, from, msg)
		}
	}
}

// Tick starts the passes that are due and continues the running ones.
func (m *Keeper) Tick(now int64) {
	if len(m.parts) == 0 {
		return
	}
	for i := 0; i < len(m.inFlight); {
		if now < m.inFlight[i].until {
			i++
			continue
		}
		m.endFlight(i, false)
	}
	m.begin(now)
	left := m.rows
	for range len(m.parts) {
		if left <= 0 || len(m.parts) == 0 {
			return
		}
		m.next++
		if m.next >= len(m.parts) {
			m.next = 0
		}
		if x := m.parts[m.next]; x.pass != nil {
			left = m.advance(now, x, left)
		}
	}
}

// Outs returns the messages to send. They are valid until Reset.
func (m *Keeper) Outs() []wire.Out { return m.out }

// Reset empties Outs.
func (m *Keeper) Reset() {
	clear(m.out)
	m.out = m.out[:0]
}

func (m *Keeper) send(to ring.NodeID, msg wire.Message) {
	m.out = append(m.out, wire.Out{To: to, Msg: msg})
}

func (m *Keeper) id() uint64 {
	m.nextID++
	return m.nextID | idBit
}
