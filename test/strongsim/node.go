package strongsim

import (
	"cmp"
	"maps"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/member"
	"shoal/internal/strong"
	"shoal/internal/wire"
	"shoal/ring"
)

// node drives a member.Member as a real node does.
type node struct {
	w                 *world
	id                ring.NodeID
	disk, backup      *disk
	origin            member.Origin // of its next start
	clock             int64         // by how much its wall clock is ahead
	linkLag, diskLag  int64         // ms that each of its packets, and each of its fsyncs, takes longer
	fsyncsBegun       int
	slowUntil         int64 // its fsyncs are slow
	stalledUntil      int64 // none of its fsyncs ends
	avoidedUntil      int64 // only probes are sent to it
	undiscoveredUntil int64 // it has no connection, and learns no ring map
	removed           bool  // it has left the cluster, or is lost for good
	process
}

// process is what ends with a node's process.
type process struct {
	member       *member.Member // nil: the node does not run
	boot         causal.Actor
	settings     member.Settings
	clockAtStart int64 // its monotonic time starts at its wall clock
	pausedUntil  int64
	timerDue     int64
	alarmAt      int64   // the last member.Member.WakeAt for which a tick was scheduled
	fsyncs       []int64 // when those that are running began, in order
	stopping     bool
	proposing    bool
	postponing   bool // the release of postponed messages is scheduled
	recovering   bool // it is in Machine.Recover

	inbox   []func(now int64)
	frames  [][]byte // that this tick has received
	batches map[uint64]*batch

	recoveries [ring.Databases]recovery // the last of each database

	statuses   [ring.Databases]strong.Status
	observedAt int // the disk's records when statuses were read
}

// recovery is when, and under which ring map, a node was to recover a database.
type recovery struct {
	at   int64
	ring *ring.Map
}

// Times in ms.
const (
	hurriedTickEvery = 10
	idleTickEvery    = 500 // if the member sets no limit
	pausedAfter      = 100 // a timer that fires this late means that the process was paused
	restartAfter     = 300 // a start that has failed
)

func (w *world) node(id ring.NodeID) *node { return w.nodes[id-1] }

func (w *world) running() []*node {
	return slices.DeleteFunc(slices.Clone(w.nodes), func(n *node) bool { return n.member == nil })
}

func (n *node) awake() bool { return n.member != nil && n.pausedUntil <= n.w.now }

// now returns the node's monotonic time.
func (n *node) now() int64 { return n.w.now + n.clockAtStart }

func (n *node) start() {
	w := n.w
	if n.removed {
		return
	}
	w.log("node %d starts", n.id)
	if n.disk.hasCorruptRow() {
		w.noteStateLoss(n) // it may be a part of the Raft state, which only a start reads
	}
	n.disk.sync(n.disk.written()) // as the engine does with what it has recovered
	n.disk.merging.renewAll()
	n.process = process{boot: n.newActor(), clockAtStart: n.clock, batches: map[uint64]*batch{}, observedAt: -1}
	n.settings.Caching = w.random.percent(30)
	n.member = member.New(n.memberConfig(), n.disk.merging)
	if err := n.member.Start(n.beginTick(), n.disk.ring, n.origin); err != nil {
		require(n.disk.full, "node %d cannot start: %v", n.id, err)
		n.stop()
		w.after(restartAfter, n.start)
		return
	}
	n.origin = member.Origin{WasMember: true, Replaces: n.origin.Replaces}
	n.post(func(int64) {}) // its first tick sets the timer
	n.later(w.config.fsyncEvery, n.fsyncPeriodically)
	w.deliverMap(n)
}

// newActor counts where a real node draws a random number, so that no two actor IDs of a run are equal.
func (n *node) newActor() causal.Actor {
	n.w.actors++
	return causal.NewActor(n.w.now+n.clock, n.w.actors)
}

// stop ends the process. Its clients do not learn what became of their operations.
func (n *node) stop() {
	w := n.w
	if n.member == nil {
		return
	}
	w.log("node %d stops", n.id)
	for _, token := range slices.Sorted(maps.Keys(n.batches)) {
		for i, op := range n.batches[token].operations {
			if op.ended == (moment{}) {
				n.answer(token, i, wire.Result{Status: wire.Uncertain, Err: "connection lost"})
			}
		}
	}
	w.coverage.addStats(n.member)
	n.process, n.disk.readers = process{}, 0
	w.eachLink(n, 100, func(l *link) {
		l.known[l.side(n)] = 0
		w.disconnect(l, within(pick(w.random, 2, 2, 2, 1000)))
	})
}

func (n *node) remove() {
	n.removed = true
	n.stop()
}

// later calls f after a delay, unless the process has ended.
func (n *node) later(delay int64, f func()) {
	m := n.member
	n.w.after(delay, func() {
		if n.member == m {
			f()
		}
	})
}

// post has the next tick call f, if the node runs.
func (n *node) post(f func(now int64)) {
	if n.member == nil {
		return
	}
	n.inbox = append(n.inbox, f)
	if len(n.inbox) == 1 {
		n.later(pick[int64](n.w.random, 0, 0, 1), n.tick)
	}
}

func (n *node) tick() {
	if !n.awake() {
		n.later(n.pausedUntil-n.w.now, n.tick)
		return
	}
	now, inbox := n.beginTick(), n.inbox
	n.inbox = nil
	for _, f := range inbox {
		f(now)
		if n.removed {
			n.stop()
			return
		}
	}
	n.endTick(now)
	if n.observedAt != n.disk.written() {
		n.w.observe(n)
	}
	n.setTimer(now)
}

// beginTick tells the member about its clocks and its disk, and returns the time.
func (n *node) beginTick() int64 {
	m, now := n.member, n.now()
	m.Coord.Uptime = now
	if drift := n.clock - n.clockAtStart; drift != m.Clock.Ahead() {
		m.Drift(now, drift)
	}
	m.CheckDiskSpace(now, n.disk.space())
	return now
}

// endTick follows the order that package member prescribes.
func (n *node) endTick(now int64) {
	w, m := n.w, n.member
	m.StartCombined(now)
	m.Configure(now, n.settings)
	m.Flush(now)
	effects := m.Effects()
	for i := range effects.Done {
		m.Split(&effects.Done[i], n.answer)
	}
	for _, run := range effects.LongRuns {
		n.runLong(run)
	}
	m.Transmit(m.Header(now))
	n.schedulePostponed()
	n.setAlarm(now)
	if run := m.Jobs.Start(); run != nil {
		n.later(w.random.delay(w.config.job), func() {
			run()
			n.post(m.Jobs.Finish)
		})
	}
	if m.BeginSync() {
		n.fsync(func() { n.post(m.Synced) })
	}
	if !m.Coord.Retains() {
		n.disk.lent = append(n.disk.lent, n.frames...)
	}
	n.frames = n.frames[:0]
	m.Reset()
	n.disk.endTick()
}

func (n *node) schedulePostponed() {
	if n.postponing || !n.member.Frames.Waiting() {
		return
	}
	n.postponing = true
	n.later(n.w.config.postpone, func() {
		n.post(func(int64) {
			n.postponing = false
			n.member.Frames.Release()
		})
	})
}

// setAlarm runs a tick when the member asks for one.
func (n *node) setAlarm(now int64) {
	at := n.member.WakeAt()
	if at == 0 || at == n.alarmAt {
		return
	}
	require(at > now, "node %d wants to be woken in the past", n.id)
	n.alarmAt = at
	n.later(at-now, func() {
		if n.member.WakeAt() == at {
			n.w.coverage["overdue answers"]++
			n.post(func(int64) {})
		}
	})
}

// setTimer has Tick called as rarely as the member allows.
func (n *node) setTimer(now int64) {
	m := n.member
	delay := cmp.Or(m.IdleTickEvery(), idleTickEvery)
	if m.Hurried(now) || m.Coord.Pending() > 0 {
		delay = hurriedTickEvery
	}
	due := n.w.now + delay
	if n.timerDue != 0 && n.timerDue <= due {
		return
	}
	n.timerDue = due
	n.later(delay, func() {
		if n.timerDue == due {
			n.post(n.fireTimer)
		}
	})
}

func (n *node) fireTimer(now int64) {
	m := n.member
	if late := n.w.now - n.timerDue; n.timerDue != 0 && late > pausedAfter {
		m.Coord.Paused(late)
	}
	n.timerDue, n.observedAt = 0, -1
	m.CheckFsync(now, n.fsyncRunningFor(), 0)
	if n.disk.merging.tailMayBeLost && !n.disk.full && m.CaughtUp() {
		n.disk.sync(n.disk.written())
		n.disk.merging.tailMayBeLost = false
	}
	m.Configure(now, n.settings)
	m.Tick(now)
	n.proposeMap(now)
}

// proposeMap proposes the member's next ring map. Only in a run with merging clients does it move partitions by itself.
func (n *node) proposeMap(now int64) {
	if n.proposing {
		return
	}
	next := n.member.NextGenerations(now)
	if next == nil && n.w.config.bothModes {
		next, _ = n.member.NextMove(now, func() bool { return len(n.disk.merging.hints) > 0 })
	}
	if next != nil {
		n.w.observe(n)
		n.w.propose(n, next)
	}
}

// fsync makes all writes so far durable after some time, and then calls done.
func (n *node) fsync(done func()) {
	w, records, began := n.w, n.disk.written(), n.w.now
	n.fsyncsBegun++
	delay := w.random.delay(w.config.fsync) + n.diskLag
	if w.now < n.slowUntil {
		delay += w.random.ms(20, 600)
	}
	delay = max(delay, n.stalledUntil-w.now)
	if delay > stallNoticedAfter {
		w.coverage["stalled fsyncs"]++
	}
	n.fsyncs = append(n.fsyncs, began)
	n.later(delay, func() {
		i := slices.Index(n.fsyncs, began)
		n.fsyncs = slices.Delete(n.fsyncs, i, i+1)
		n.disk.sync(records)
		done()
	})
}

// fsyncPeriodically is appendfsync everysec for the merging partitions.
func (n *node) fsyncPeriodically() {
	again := func() { n.later(n.w.config.fsyncEvery, n.fsyncPeriodically) }
	if n.awake() && n.disk.merging.unsynced() {
		n.fsync(again)
	} else {
		again()
	}
}

// fsyncRunningFor returns the age of the oldest running fsync, or 0.
func (n *node) fsyncRunningFor() int64 {
	if len(n.fsyncs) == 0 {
		return 0
	}
	return n.w.now - n.fsyncs[0]
}

// resign begins a graceful stop.
func (n *node) resign() {
	n.stopping = true
	n.post(n.member.Resign)
}
