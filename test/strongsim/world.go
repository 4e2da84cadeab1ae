package strongsim

import (
	"container/heap"
	"fmt"
	"io"
	"runtime/debug"
	"slices"

	"shoal/internal/strong"
	"shoal/ring"
)

// startTime is the true time at which a run starts, in Unix ms.
const startTime = 1_800_000_000_000

// config is what a seed decides before its run starts. Times are in ms.
type config struct {
	replicas, nodes int   // nodes: at the start
	databases       []int // the strong ones
	limits          strong.Limits
	timeout         int64 // of strong operations
	frameBytes      int
	spaceAfter      int64 // see member.Config

	bothModes                   bool // clients also use a merging database, and the members move partitions themselves
	mergingDatabase             int
	strict                      bool
	lease, postpone, fsyncEvery int64

	latency, fsync, job      int // mean delays
	lossPerMille, overtaking int
	mapDelay                 int
	faults                   []fault // to draw from; none in a run without faults
	faultCount               int
	clockJitter              bool
	oneAtATime               bool // see injectSingleFaults
	resizes                  bool // see addResizes
	prefers                  bool // see addPreferences

	sites    int   // 0: the cluster has none; see addSites
	distance int64 // one way between two of them

	clients  int
	families []int
}

func drawConfig(r random) config {
	c := config{
		replicas: pick(r, 1, 2, 3, 3, 3, 3, 3, 3, 5), databases: []int{pick(r, 0, r.between(1, 7), r.between(1, 7))},
		limits: strong.Limits{
			Log: pick(r, 200, 1000, 20_000), CatchUpLog: pick(r, 20_000, 1<<20), Entry: pick(r, 1, 300, 1<<20),
			Chunk: pick(r, 50, 300, 4000), Results: pick(r, 0, 30, 1<<20), LargeFrom: pick(r, 4, 6),
		},
		timeout: pick[int64](r, 1000, 2000), latency: pick(r, 1, 1, 3, 8), fsync: pick(r, 1, 3, 15),
		job: pick(r, 1, 10), mapDelay: pick(r, 5, 50, 300), clients: r.between(2, 5),
	}
	c.nodes = pick(r, 1, c.replicas, c.replicas, c.replicas, c.replicas+1)
	if r.percent(20) {
		c.databases = append(c.databases, r.between(8, 15))
	}
	c.frameBytes, c.spaceAfter = pick(r, 1, 1, 400, 1<<16), pick[int64](r, 0, 300)
	c.drawMerging(r)
	for range r.between(1, 3) {
		c.families = append(c.families, r.between(0, len(families)-1))
	}
	if r.percent(5) {
		return c
	}
	if r.percent(10) {
		c.useSingleFaults(singleFaults, r.between(2, 5))
		return c
	}
	c.lossPerMille, c.overtaking, c.clockJitter = pick(r, 0, 0, 5, 40), pick(r, 0, 10, 40), r.percent(30)
	for c.faultCount = r.between(4, 14); len(c.faults) == 0; {
		for _, f := range faults {
			if r.percent(55) {
				c.faults = append(c.faults, slices.Repeat([]fault{f}, r.between(1, f.weight))...)
			}
		}
	}
	return c
}

// useSingleFaults makes the cluster three nodes, which meet one fault at a time.
func (c *config) useSingleFaults(faults []fault, count int) {
	c.replicas, c.nodes, c.limits.Log, c.timeout, c.families[0] = 3, 3, 1<<20, 2000, listFamily
	c.limits.CatchUpLog = c.limits.Log // a snapshot would hide outcomes
	if c.limits.Entry == 300 {
		// An append above Chunk takes a round trip of its own. With so few entries in each, the speed of catching
		// up would be close to that of the clients.
		c.limits.Chunk = 4000
	}
	c.lossPerMille, c.overtaking, c.clockJitter = 0, 0, false
	c.oneAtATime, c.faults, c.faultCount = true, faults, count
}

// drawMerging draws the settings of the merging partitions. A cluster whose database 0 is strong has no merging one.
func (c *config) drawMerging(r random) {
	c.strict, c.lease = r.percent(30), pick[int64](r, 0, 300)
	c.postpone, c.fsyncEvery = pick[int64](r, 0, 3), pick[int64](r, 100, 1000)
	c.bothModes = c.databases[0] != 0 && r.percent(55)
	if c.bothModes && r.percent(30) {
		c.mergingDatabase = c.databases[0]%7 + 1
	}
}

// world is one run: a cluster, its clients, its operator and its faults.
type world struct {
	config config
	random random
	trace  io.Writer // may be nil

	now        int64 // the true time
	order      int64 // counts events and moments
	events     eventQueue
	faulty     bool  // faults are being injected
	faultsEnd  int64 // when all that were injected have ended
	isolating  bool  // the last of the single faults has left a node without a majority
	filling    bool  // the last of the single faults is full disks
	stalling   bool  // the last of the single faults is a stalled disk
	preferring bool  // nothing is wrong, and the preferred node changes
	corrupted  bool  // a row has been made unreadable
	rolledBack bool  // a disk has gone back in time, and its node was not told
	busy       int64 // clients hurry until then

	maps        []*ring.Map // all that were decided, by epoch from 1
	nodes       []*node     // all that ever existed; IDs count from 1
	links       map[[2]*node]*link
	connections int
	actors      uint32
	skew        skew
	interpreter *interpreter
	heavyRun    heavyRun // of every long script; zero: it is drawn at random

	databases  []*database
	clients    []*client
	operations []*operation // by ID
	increments []*increment
	changes    int // of leaders and members, as nodes see them

	digest   uint64 // of all frames and replies
	coverage coverage
}

// failure is the value of a panic that a check raises.
type failure string

func fail(format string, args ...any) { panic(failure(fmt.Sprintf(format, args...))) }

func require(ok bool, format string, args ...any) {
	if !ok {
		fail(format, args...)
	}
}

// result is the outcome of a run.
type result struct {
	digest   uint64
	coverage coverage
	err      error
}

// run simulates the world of a seed. trace may be nil.
func run(seed uint64, trace io.Writer) result { return runWith(seed, trace, drawConfig, (*world).play) }

// runWith is run with another choice of the settings, and of what happens between the start and the final checks.
func runWith(seed uint64, trace io.Writer, draw func(random) config, play func(*world)) (r result) {
	w := &world{random: newRandom(seed), trace: trace, now: startTime}
	w.links, w.coverage = map[[2]*node]*link{}, coverage{}
	w.config, w.interpreter = draw(w.random), interpreters.Get().(*interpreter)
	if hasPreferences(seed) {
		w.config.addPreferences()
	}
	if hasResizes(seed) {
		w.config.addResizes()
	}
	if hasSites(seed) {
		w.config.addSites(w.random)
	}
	defer func() {
		switch cause := recover().(type) {
		case nil:
			interpreters.Put(w.interpreter)
		case failure:
			r.err = fmt.Errorf("at %d ms: %s", w.now-startTime, cause)
		default:
			r.err = fmt.Errorf("at %d ms: panic: %v\n%s", w.now-startTime, cause, debug.Stack())
		}
		r.digest, r.coverage = w.digest, w.coverage
	}()
	w.log("%+v", w.config)
	w.bootstrap()
	play(w)
	w.stopClients()
	w.settle()
	if w.config.sites > 0 {
		w.checkLeadersAtHome()
	}
	w.audit()
	if w.config.bothModes {
		w.checkMerging()
	}
	w.checkAtRest()
	w.checkHistories()
	return r
}

// play runs the clients, and the faults that the seed has chosen.
func (w *world) play() {
	switch {
	case len(w.config.faults) == 0:
		w.settle()
		w.startClients()
		w.busy = w.now + 300
		w.runFor(1500)
		if w.config.prefers {
			w.preferAlone(nil)
		}
	case w.config.oneAtATime:
		w.settle()
		w.startClients()
		w.injectSingleFaults()
	default:
		w.faulty = true
		w.startClients()
		w.injectFaults()
		w.endFaults()
	}
}

func (w *world) log(format string, args ...any) {
	if w.trace != nil {
		fmt.Fprintf(w.trace, "%6d %s\n", w.now-startTime, fmt.Sprintf(format, args...))
	}
}

func (w *world) moment() moment {
	w.order++
	return moment{w.now, w.order}
}

type event struct {
	moment
	do func()
}

type eventQueue []*event

func (q eventQueue) Len() int      { return len(q) }
func (q eventQueue) Swap(i, j int) { q[i], q[j] = q[j], q[i] }
func (q *eventQueue) Push(x any)   { *q = append(*q, x.(*event)) }

func (q eventQueue) Less(i, j int) bool {
	return q[i].time < q[j].time || q[i].time == q[j].time && q[i].order < q[j].order
}

func (q *eventQueue) Pop() any {
	last := (*q)[len(*q)-1]
	*q = (*q)[:len(*q)-1]
	return last
}

func (w *world) after(ms int64, do func()) {
	at := w.moment()
	at.time += ms
	heap.Push(&w.events, &event{at, do})
}

func (w *world) every(ms int64, do func()) {
	w.after(ms, func() {
		do()
		w.every(ms, do)
	})
}

// runUntil processes events until done returns true, which it asks every step ms, or until limit ms have passed.
func (w *world) runUntil(limit, step int64, done func() bool) bool {
	for end := w.now + limit; !done(); w.runFor(step) {
		if w.now >= end {
			return false
		}
	}
	return true
}

func (w *world) runFor(ms int64) {
	end := w.now + ms
	for w.events[0].time <= end {
		e := heap.Pop(&w.events).(*event)
		w.now = e.time
		e.do()
	}
	w.now = end
}
