package strong

import (
	"cmp"
	"fmt"
	"slices"

	"shoal/internal/runner"
	"shoal/internal/wire"
	"shoal/ring"
)

// env is what all parts of a Machine share: its settings, its inputs and its outputs.
type env struct {
	cfg    Config
	store  Store
	jobs   *wire.Jobs
	stats  *Stats
	runner runner.Runner
	loader Loader // may be nil

	closeHoles func(ring.Partition) bool // may be nil

	now, drift  int64
	ring        *ring.Map
	modes       ring.Modes
	voters      [ring.Databases][]ring.NodeID // see owners
	hasSites    bool
	spread      ring.DatabaseSet // those whose replicas are, or should be, in several sites
	health      Health
	keepExpired bool
	caching     bool    // see Machine.SetCaching
	peers       []*peer // connected ones, by ID

	fsyncs    fsyncs
	touched   ring.DatabaseSet // those that the next Flush must look at
	slowUntil int64            // a large entry may hold up this node and its peers until then
	writer    int64            // see Machine.Writer

	wakeAt     [ring.Databases]int64 // see Machine.WakeAt
	tolerances [ring.Databases]tolerance

	waiting   [ring.Databases][]*request // for a leader
	forwarded forwards
	held      [ring.Databases][]heldReply
	effects   runner.Effects
	out       []wire.Out
}

func (e *env) wall() int64 { return e.now + e.drift }

func (e *env) touch(db int) { e.touched |= ring.OneDatabase(db) }

// jitter returns a random time below limit.
func (e *env) jitter(limit int64) int64 { return int64(e.cfg.Random() % uint64(limit)) }

// newID returns a random ID. The top bit is clear, because Raft reserves the highest numbers.
func (e *env) newID() uint64 { return e.cfg.Random()>>1 | 1 }

// owners returns the nodes that should have the replicas of a database, the preferred leader first.
func (e *env) owners(db int) []ring.NodeID { return e.voters[db] }

// install makes r the ring map.
func (e *env) install(r *ring.Map) {
	e.ring, e.modes, e.hasSites = r, r.Modes(), r.HasSites()
	for db := range e.voters {
		e.voters[db] = slices.DeleteFunc(slices.Clone(Voters(r, db)), r.Lost)
	}
}

func (e *env) owns(db int) bool { return slices.Contains(e.owners(db), e.cfg.Self) }

func (e *env) findPeer(id ring.NodeID) (at int, found bool) {
	return slices.BinarySearchFunc(e.peers, id, func(p *peer, id ring.NodeID) int { return cmp.Compare(p.id, id) })
}

// advertOf returns what a connected peer has said about the current generation of a database, or nil.
func (e *env) advertOf(id ring.NodeID, db int) *advert {
	if i, ok := e.findPeer(id); ok && e.peers[i].adverts[db].generation == e.modes[db].Generation {
		return &e.peers[i].adverts[db]
	}
	return nil
}

func (e *env) send(to ring.NodeID, message []byte) {
	if _, connected := e.findPeer(to); connected {
		msg := wire.Message{Kind: wire.MsgStrong, Slot: slotOf(message), Blob: message}
		e.out = append(e.out, wire.Out{To: to, Msg: msg})
	}
}

func (e *env) notify(n Notice) {
	if e.cfg.Notify != nil {
		e.cfg.Notify(n)
	}
}

func (e *env) warn(db int, format string, args ...any) {
	e.notify(Notice{DB: db, Warning: true, Text: fmt.Sprintf(format, args...)})
}

// fsyncs numbers the store's fsyncs, of which one runs at a time.
type fsyncs struct{ wanted, begun, ended uint64 }

// request returns the number of an fsync that will cover all writes so far.
func (f *fsyncs) request() uint64 {
	f.wanted = f.begun + 1
	return f.wanted
}

func (f *fsyncs) begin() bool {
	if f.begun > f.ended || f.wanted <= f.begun {
		return false
	}
	f.begun++
	return true
}

// transit is the wait for the answer to a large message. A link between sites may be slower than wire.Travel assumes,
// and a repetition would only queue behind the message. So the wait goes on while the link is still sending.
type transit struct {
	allowed int64 // ms that the answer may take
	until   int64
	limit   int64 // after this time, the link is no longer asked
}

// beginTransit starts the wait for a message of the given size, whose answer otherwise takes up to within.
func (e *env) beginTransit(within int64, bytes int) transit {
	allowed := within + e.cfg.Travel.Time(bytes)
	return transit{allowed, e.now + allowed, e.now + e.cfg.Travel.Longest(bytes)}
}

// follow restarts the wait for a message to a peer if the link is still sending.
func (e *env) follow(t *transit, to ring.NodeID) {
	if e.now < t.limit && e.cfg.Sending != nil && e.cfg.Sending(to) {
		t.until = e.now + t.allowed
	}
}
