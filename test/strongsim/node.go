package strongsim

import (
	"maps"
	"slices"
	"sync"

	"shoal/internal/causal"
	"shoal/internal/runner"
	"shoal/internal/script"
	"shoal/internal/strong"
	"shoal/internal/wire"
	"shoal/ring"
)

// node drives a strong.Machine as package node does.
type node struct {
	w            *world
	id           ring.NodeID
	disk, backup *disk
	clock        int64 // by how much its wall clock is ahead
	slowUntil    int64 // its fsyncs are slow
	stalledUntil int64 // none of its fsyncs ends
	avoidedUntil int64 // only probes are sent to it
	unfoundUntil int64 // it learns no ring map
	removed      bool  // it has left the cluster, or is lost for good
	process
}

// process is what ends with a node's process.
type process struct {
	machine      *strong.Machine // nil: the node does not run
	jobs         *wire.Jobs
	clockAtStart int64 // its monotonic time starts at its wall clock
	pausedUntil  int64
	stopping     bool
	stalled      bool // it has noticed that an fsync takes too long
	proposing    bool
	caching      bool // its clients cache keys
	recovering   bool // it is in Machine.Recover

	inbox   []func(now int64)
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

func (w *world) node(id ring.NodeID) *node { return w.nodes[id-1] }

func (w *world) running() []*node {
	return slices.DeleteFunc(slices.Clone(w.nodes), func(n *node) bool { return n.machine == nil })
}

func (n *node) awake() bool  { return n.machine != nil && n.pausedUntil <= n.w.now }
func (n *node) skewed() bool { return max(n.clock, -n.clock) > causal.SkewBound }

func (n *node) start() {
	w := n.w
	if n.removed {
		return
	}
	w.log("node %d starts", n.id)
	if n.disk.hasCorruptRow() {
		w.damage(n) // it may be a part of the Raft state, which only a start reads
	}
	n.disk.sync(n.disk.written()) // as the engine does with what it has recovered
	n.process = process{jobs: &wire.Jobs{}, clockAtStart: n.clock, batches: map[uint64]*batch{}, observedAt: -1}
	n.caching = w.random.percent(30)
	n.machine = strong.New(strong.Config{
		Self: n.id, Timeout: w.config.timeout, Random: w.random.Uint64, Limits: w.config.limits, MaxPending: 100,
		Copy: n.disk.copied, Config: runner.Config{PatchFrom: 32, Scripts: w.newScripts(true)},
		Notify: n.notice,
	}, n.disk, n.jobs)
	n.reportHealth()
	n.post(func(now int64) {
		n.machine.Install(now, n.disk.ring)
		w.observe(n)
	})
	n.startTimer()
	w.deliverMap(n)
}

// startTimer calls Tick as rarely as the Machine allows.
func (n *node) startTimer() {
	delay := int64(strong.IdleTickEvery)
	if n.machine.Busy() {
		delay = 10
	}
	n.later(delay, func() {
		n.post(func(now int64) {
			n.machine.Tick(now)
			n.observedAt = -1
			n.startTimer()
		})
	})
}

// stop ends the process. Its clients do not learn what became of their operations.
func (n *node) stop() {
	w := n.w
	if n.machine == nil {
		return
	}
	w.log("node %d stops", n.id)
	for _, token := range slices.Sorted(maps.Keys(n.batches)) {
		for i, op := range n.batches[token].operations {
			if op.ended == (moment{}) {
				w.answer(n, token, i, wire.Result{Status: wire.Uncertain, Err: "connection lost"})
			}
		}
	}
	w.coverage.addStats(&n.machine.Stats)
	n.process, n.disk.readers = process{}, 0
	w.eachLink(n, 100, func(l *link) {
		l.known[l.side(n)] = 0
		w.disconnect(l, within(pick(w.random, 2, 2, 2, 1000)))
	})
}

// later calls f after a delay, unless the process has ended.
func (n *node) later(delay int64, f func()) {
	m := n.machine
	n.w.after(delay, func() {
		if n.machine == m {
			f()
		}
	})
}

// post has the next tick call f, if the node runs.
func (n *node) post(f func(now int64)) {
	if n.machine == nil {
		return
	}
	if n.inbox = append(n.inbox, f); len(n.inbox) == 1 {
		n.later(pick[int64](n.w.random, 0, 0, 1), n.tick)
	}
}

func (n *node) tick() {
	w, m := n.w, n.machine
	if !n.awake() {
		n.later(n.pausedUntil-w.now, n.tick)
		return
	}
	now, inbox := w.now+n.clockAtStart, n.inbox
	n.inbox = nil
	for _, f := range inbox {
		f(now)
		if n.machine == nil {
			return
		}
	}
	m.SetCaching(now, n.caching)
	m.Flush(now)
	if m.BeginSync() {
		n.fsync()
	}
	for _, d := range m.Effects().Done {
		w.answer(n, d.Token, d.Index, d.Result)
	}
	for _, run := range m.Effects().LongRuns {
		n.runLong(run)
	}
	for i := range m.Outs() {
		w.send(n, &m.Outs()[i])
	}
	m.Reset()
	n.disk.endTick()
	if run := n.jobs.Start(); run != nil {
		n.later(w.random.delay(w.config.job), func() {
			run()
			n.post(n.jobs.Finish)
		})
	}
	if n.observedAt != n.disk.written() {
		w.observe(n)
	}
	if !n.proposing {
		if next := m.NextMap(now); next != nil {
			w.propose(n, next)
		}
	}
}

func (n *node) fsync() {
	w, records := n.w, n.disk.written()
	delay := w.random.delay(w.config.fsync)
	if w.now < n.slowUntil {
		delay += w.random.ms(20, 600)
	}
	if delay = max(delay, n.stalledUntil-w.now); delay > stallNoticedAfter {
		w.coverage["stalled fsyncs"]++
		n.later(stallNoticedAfter, func() { n.setStalled(true) })
	}
	n.later(delay, func() {
		n.disk.sync(records)
		n.post(n.machine.Synced)
		n.setStalled(false)
	})
}

// stallNoticedAfter is the time, in ms, after which a node reports a running fsync as a stall.
const stallNoticedAfter = 1000

func (n *node) setStalled(stalled bool) {
	if n.stalled != stalled {
		n.stalled = stalled
		n.reportHealth()
	}
}

func (n *node) reportHealth() {
	n.post(func(now int64) {
		n.machine.SetHealth(now, strong.Health{
			ClockSkewed: n.skewed(), DiskFull: n.disk.full, DiskStalled: n.stalled, Stopping: n.stopping,
		})
	})
}

// adopt installs a ring map if it is newer. A node that the map does not list stops for good.
func (n *node) adopt(now int64, m *ring.Map) {
	switch {
	case m.Epoch <= n.disk.ring.Epoch || n.w.now < n.unfoundUntil:
	case m.Knows(n.id):
		n.w.log("node %d installs map %d", n.id, m.Epoch)
		n.w.observe(n) // a generation that it has just started is judged by the old map
		n.disk.ring = m
		n.machine.Install(now, m)
		n.w.observe(n)
	default:
		n.remove()
	}
}

func (n *node) remove() {
	n.removed = true
	n.stop()
}

// runLong executes a long script at one moment, with some time before and after it.
func (n *node) runLong(run *runner.LongRun) {
	w := n.w
	n.later(w.random.delay(10), func() {
		run.Execute(w.newScripts(false), longRunHost{})
		n.later(w.random.ms(0, pick(w.random, 20, 20, 20, 1500)), func() {
			n.post(func(now int64) { run.Finish(now, false) })
		})
	})
}

type longRunHost struct{}

func (longRunHost) Exclusive(f func()) { f() }
func (longRunHost) Prefetch(wire.Ref)  {}
func (longRunHost) Pause() error       { return nil }

// interpreter is shared by the nodes of a world, and by one world after another, because creating one is expensive.
type interpreter struct {
	machine  *script.Machine
	programs map[string]*script.Program
}

var interpreters = sync.Pool{New: func() any {
	return &interpreter{script.NewMachine(), map[string]*script.Program{}}
}}

// newScripts returns an evaluator that is limited by steps, because there is no real time.
func (w *world) newScripts(hurried bool) *script.Evaluator {
	e := &script.Evaluator{Compile: w.interpreter.compile, Machine: w.interpreter.machine, Hurried: hurried}
	e.Limits = (script.Limits{Steps: 1 << 20, Bytes: 1 << 20})
	if hurried {
		e.Limits.Steps = 1000
	}
	return e
}

func (x *interpreter) compile(text []byte) (*script.Program, error) {
	if x.programs[string(text)] == nil {
		x.programs[string(text)] = must(script.Compile(text))
	}
	return x.programs[string(text)], nil
}
