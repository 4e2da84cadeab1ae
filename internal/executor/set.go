package executor

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"shoal/engine"
	"shoal/internal/member"
	"shoal/internal/transport/loop"
	"shoal/internal/transport/tcp"
	"shoal/ring"
)

// Set is the executors of a node, one for each span of the ring. To the rest of the node they are one: the Set gives
// each call to the executor of its key, or to all, and joins the answers. It is safe for concurrent use.
type Set struct {
	all    []*Executor
	loops  []*loop.Loop
	board  *board
	layout atomic.Pointer[layout]

	movesWithoutFsync atomic.Int64 // see OrderOnDisk
}

// NewSet returns one executor for each store, on whose Loops the RESP server and the transport can be built. They
// cannot run until Attach.
func NewSet(cfg Config) *Set {
	s := &Set{board: &board{maps: make([]*ring.Map, len(cfg.Stores))}}
	for range cfg.Stores {
		e := &entry{mail: mailbox{wanted: make(chan struct{}, 1)}}
		e.standing.Store(new(member.Standing))
		s.board.entries = append(s.board.entries, e)
	}
	s.board.topics = newTopics(cfg.Self.ID, uint64(cfg.Stores[0].Incarnation()), s.board.entries[0].mail.wake)
	for i, store := range cfg.Stores {
		e := env{
			opts: &cfg, log: cfg.Log, nodeLog: cfg.Log, tasks: cfg.Tasks, clock: cfg.Clock, self: cfg.Self,
			span: ring.SpanAt(i, len(cfg.Stores)), board: s.board, entry: s.board.entries[i],
		}
		if i > 0 {
			e.log, e.nodeLog = cfg.Log.With("thread", i), slog.New(slog.DiscardHandler)
		}
		x := newExecutor(e, store)
		s.all, s.loops = append(s.all, x), append(s.loops, x.loop)
	}
	s.layout.Store(&layout{executors: 1, partitions: 1}) // the first refuses all operations until there is a map
	return s
}

// first returns the executor that also does what concerns no key: the agreement on ring maps, and pub/sub.
func (s *Set) first() *Executor { return s.all[0] }

// Loops returns each executor's event loop, or nil for it.
func (s *Set) Loops() []*loop.Loop { return s.loops }

// Attach creates the state machines, and connects them to their outputs. configure returns the settings for the member
// of a span, given the logger for its own messages and one for those that all members would repeat. send transmits a
// frame on the connection of a span, and must not block.
func (s *Set) Attach(
	configure func(span ring.Span, own, once *slog.Logger) member.Config, clients Clients, observer Observer,
	send func(ring.NodeID, ring.Span, []byte),
) {
	for _, x := range s.all {
		x.attach(configure(x.span, x.log, x.nodeLog), clients, observer, send)
	}
}

// StartTimers starts the timers and other goroutines of all executors, which run until the node stops.
func (s *Set) StartTimers() {
	for _, x := range s.all {
		x.tasks.Spawn(x.runTimers)
		x.tasks.Spawn(x.runFsyncs)
	}
}

// Install gives the members their first ring map of this boot.
func (s *Set) Install(m *ring.Map, origin member.Origin) error {
	s.layout.Store(&layout{executors: len(s.all), partitions: m.Q, standalone: m.IsStandalone()})
	// The first is last, so that the others have a map when it decides the next.
	for _, x := range slices.Backward(s.all) {
		if err := x.install(m, origin); err != nil {
			return err
		}
	}
	return nil
}

// PeerUp reports that a peer has connected.
func (s *Set) PeerUp(peer tcp.Identity) {
	for _, x := range s.all {
		x.peerUp(peer)
	}
}

// PeerDown reports that a peer has disconnected.
func (s *Set) PeerDown(peer ring.NodeID) {
	for _, x := range s.all {
		x.peerDown(peer)
	}
	s.first().deliverMessages()
}

// OnFrame handles a peer's frame, in the executor of its connection.
func (s *Set) OnFrame(from tcp.Source, frame []byte, more bool) {
	s.all[ring.SpanIndex(from.Span.First(), len(s.all))].onFrame(from, frame, more)
}

// Via returns the connected peer through which another node is reached, which may be that node; 0 if there is none.
func (s *Set) Via(id ring.NodeID) ring.NodeID { return s.board.topics.Via(id) }

// LogPosition returns the sum of the write-ahead logs' positions. It covers every tick whose frames have left.
func (s *Set) LogPosition() (sum uint64) {
	for _, e := range s.board.entries {
		sum += e.position.Load()
	}
	return sum
}

// Stuck reports whether the ticks of an executor wait for a stalled or full disk. It waits for no lock.
func (s *Set) Stuck() bool {
	return slices.ContainsFunc(s.all, func(x *Executor) bool { return x.stall.stuck() })
}

// MemoryChanged applies a new result of Clients.MaxMemory.
func (s *Set) MemoryChanged() {
	for _, x := range s.all {
		x.memoryChanged()
	}
}

// SetQuorums changes R and W.
func (s *Set) SetQuorums(r, w ring.Quorum) {
	for _, x := range s.all {
		x.setQuorums(r, w)
	}
}

// SetDurability changes when the stores fsync. They share the setting, so one executor changes it for all.
func (s *Set) SetDurability(d engine.Durability) error { return s.first().setDurability(d) }

// Takeover returns the name of the site that acts as home in place of the ring map's, or "". It takes no lock.
func (s *Set) Takeover() (site string) {
	for _, x := range s.all {
		site = cmp.Or(site, x.takeover())
	}
	return site
}

// SetTakeover is coord.Machine.SetTakeover. It also refuses while the home site is reached through a third node. If
// that begins meanwhile, the executors that have taken over notice it too.
func (s *Set) SetTakeover(site string) error {
	for _, x := range s.all {
		if err := x.setTakeover(site); err != nil {
			return err
		}
	}
	return nil
}

// Resign hands this node's partitions to other coordinators. It then briefly keeps answering what peers have already
// forwarded, because a write whose reply is lost can only end in -UNCERTAIN.
func (s *Set) Resign(ctx context.Context) {
	alone := true
	for _, x := range s.all {
		alone = x.resign() && alone
	}
	if alone {
		return
	}
	timeout := s.first().opts.Timeout
	until := time.Now().Add(handoverTimeouts * timeout)
	for ctx.Err() == nil && time.Now().Before(until) && !s.handOver() {
		s.first().tasks.Sleep(voidCheckEvery)
	}
	select {
	case <-ctx.Done():
	case <-time.After(timeout / 10):
	}
}

// handoverTimeouts bounds, in Timeouts, how long a stopping node waits for its work to end and its peers to notice.
const handoverTimeouts = 3

// handOver reports whether the peers have taken over. It stops the long-running scripts, so that the nodes that
// forwarded them can turn to other owners.
func (s *Set) handOver() (done bool) {
	done = true
	for _, x := range s.all {
		x.locked(func() { done = x.member.HandOver() && done })
	}
	return done
}

// SendPostponed sends the postponed writes now.
func (s *Set) SendPostponed() {
	for _, x := range s.all {
		x.sendPostponed()
	}
}

// Close waits for the long runs and the jobs, and fails the other operations. Config.Tasks must have been cancelled,
// and no more frames may arrive.
func (s *Set) Close() {
	for _, x := range s.all {
		x.awaitLongRuns()
		x.abandon()
	}
	s.board.topics.close()
}

// CloseLoops stops the event loops, after Close and the end of all tasks.
func (s *Set) CloseLoops() {
	for _, l := range s.loops {
		l.Close()
	}
}
