package sim

import "shoal/antientropy"

// Config is the shape of one world. Times are in ms.
type Config struct {
	n, r, w     int
	q           int // partitions
	members     int
	keys        int
	clients     int
	strict      bool
	always      bool // sync at the end of each tick
	wild        bool // frames of a session are lost, duplicated and reordered
	faults      bool
	joins       bool // all but one node join at the start, racing
	kills       bool
	losses      bool // crashes that lose the unsynced tail
	cuts        bool
	retireAfter int64 // an actor that blocks GC is retired after this time
	gcEvery     int64 // interval between searches for dead rows
	flushes     bool
	expiry      bool
	anything    bool // clients use every command
	ages        bool // versions expire while the world runs
	caches      int  // percent of the SETs that have a TTL
	sessions    bool // many operations change a TTL
	contexts    bool // VGET, VSET, VDEL
	owned       bool // each key has one client, which waits for each answer
	sequence    bool // ... and each answer is checked: see sequence
	careful     bool // the adversary never exceeds W-1 losses, though other copies may be left
	skew        int  // clocks are off by up to this
	latency     int  // mean delay of a frame
	loss        int  // percent, in a wild session
	lostWrites  int  // percent of copies of writes, in a wild session
	lostWhole   bool // a power failure loses the whole unsynced tail
	double      int  // percent, in a wild session
	late        int  // percent of frames that come seconds late, in a wild session
	pause       int  // most between two faults
	storm       int  // longest pause between two faults while nodes join
	entries     int  // log entries in one sync answer
	every       int64
	hedge       int64
	syncs       int64
	load        int64 // how long clients run
	timeout     int64
	compares    int64 // replicas are compared this often, 0: never
	vanish      bool  // rows vanish or are corrupted without the replica noticing
	hints       bool  // the adversary provokes hints
	hintMax     int64 // bytes of hints that a node keeps
	hintLate    int64 // interval between passes over the hints
	disks       bool  // disks are lost, and a new node replaces the old one
	backups     bool  // disks are restored from an earlier backup
	caps        bool  // logs are trimmed before others have them
	ranges      int   // rows in one range of a full sync
	diskFaults  int   // percent of the faults that lose or restore a disk
	jumps       int   // percent of the faults that set a clock
	corruptions int   // percent of the faults that corrupt a row
	locks       bool  // clients compete for a key: see locks
	handsOut    bool  // ... which they create and take with GETDEL
	lockInHash  bool  // ... or is a field of a hash
	bulk        bool  // some values are large
	fulls       bool  // disks fill up
	counts      bool  // keys are numbers that clients add to
	moves       int   // longest pause between two ring changes; 0: none
	prefers     int   // longest pause between two changes of the preferred node; 0: none
	resizes     bool  // the operator changes N
	start       int   // members at bootstrap
	force       bool  // a majority is lost at once, and an operator forces a map: see majorityLoss
	asked       int   // concurrent sync requests per node
	pairs       bool  // two keys are written together: see pairs
	singles     bool  // ... and also read one by one
	appends     bool  // ... and written
	elements    bool  // keys are collections
	reuses      bool  // memory is overwritten when a real node would use it again: see lender
	heavy       int   // collections of this many elements are heavy; 0: never
	grown       bool  // owners treat all collections and strings as large ones, and send deltas
	taken       bool  // a row is merged without its predecessors, as with a large backlog
	lease       int64 // how long first owners may answer reads alone, ms, 0: never
	readers     int   // percent of the operations that are reads at first owners
	postpone    int64 // delay of the copies that no client waits for
	judges      bool  // members judge their clocks themselves: see shapeJudging
	busy        int   // percent of the timers that come late, which slows repair
	roomAfter   int64 // a disk still counts as full for this time after space is freed
	rivals      bool  // the first two owners of a key are often partitioned from each other
	burst       int64 // clients send at multiples of this time; 0: at any time
	waits       bool  // operations wait for locks, which extends their deadlines
	level       levelPlan
	noElection  bool // nodes hold no election, so both ends of a broken link coordinate
	polls       bool // nodes sync periodically, and report no durable clocks
	endedActors int  // the founders' clocks begin with this many, as after as many restarts
	congested   bool // the links between sites count as congested
	noChecks    bool // every read asks for its row
	latest      bool // the workload's guarantee needs levelOn and the election
	later       bool // a node runs a later version of the program: see laterFrame

	seal     antientropy.SealConfig
	renewals int // the usual time between two new actor IDs, at most; 0: only faults cause them

	siteShape
}

// quorumReads reports whether every answered read had R owners.
func (c *Config) quorumReads() bool { return c.r+c.w > c.n && (c.strict || !c.faults) }

// configure draws a world's shape.
func configure(r *random) Config {
	c := Config{
		n: 3, r: 2, w: 2, q: 1 << r.below(3), members: 3, keys: r.between(1, 4), clients: r.between(1, 4),
		strict: r.percent(60), always: r.percent(15), wild: r.percent(50), faults: r.percent(85),
		gcEvery: int64(r.between(300, 1500)), retireAfter: int64(r.between(20, 2000)), flushes: r.percent(30),
		expiry: r.percent(25), contexts: r.percent(60),
		owned: r.percent(40), latency: r.between(1, 15), entries: 1000,
		every: int64(r.between(200, 3000)), hedge: int64(r.between(5, 60)), syncs: int64(r.between(200, 2000)),
		load: int64(r.between(1000, 5000)), timeout: 1000, joins: r.percent(20),
	}
	switch r.below(20) {
	case 0:
		c.members = 1
	case 1, 2:
		c.members = 2
	case 3:
		c.members = 4
	case 4, 5:
		c.members = 5
	case 6, 7, 8:
		c.n, c.r, c.w, c.members = 5, 3, 3, 5
	case 9:
		c.r, c.w = 1, 3
	case 10:
		c.r, c.w = 3, 1
	case 11:
		c.r, c.w = 2, 3
	}
	if r.percent(40) {
		c.entries = r.between(1, 3)
	}
	if r.percent(40) { // often enough that messages are late for it
		c.gcEvery, c.syncs, c.every = int64(r.between(20, 200)), int64(r.between(100, 400)),
			int64(r.between(100, 500))
	}
	c.shapeFaults(r)
	c.ages = c.expiry && c.faults && r.percent(60)
	for i, shape := range []func(*random){
		c.shapeComparisons, c.shapeHints, c.shapeRepair, c.shapeJumps, c.shapeCorruption, c.shapeSequence,
		c.shapeAnything, c.shapeBulk,
		c.shapeFull, c.shapeLocks, c.shapeCounts, c.shapeMoves, c.shapePairs, c.shapeElements, c.shapePace,
		c.shapeSizes, c.shapeCaches, c.shapeLater,
		c.shapeLeases, c.shapePostponing, c.shapeJudging, c.shapeSessions, c.shapeAge,
	} {
		shape(r.apart(uint64(i + 1))) // each has its own generator, so it does not change the other worlds
	}
	return c
}

// shapeRepair enables the faults that make replicas need a full sync.
func (c *Config) shapeRepair(r *random) {
	c.ranges, c.diskFaults = r.between(1, 3), 15
	if !c.faults || c.vanish || !r.percent(40) {
		return
	}
	c.disks, c.backups, c.caps = r.percent(60) && c.members >= 3, r.percent(60), r.percent(60)
	c.load, c.keys = max(c.load, 3000), max(c.keys, 2)
	if r.percent(50) {
		c.gcEvery = int64(r.between(20, 200))
	}
	if r.percent(50) {
		c.focusOnFullSyncs(r)
	}
}

// focusOnFullSyncs makes full syncs long, on replicas with much data, while frames are lost and quorums are read.
func (c *Config) focusOnFullSyncs(r *random) {
	c.q, c.keys, c.clients, c.ranges, c.latency = 1, 4, 3, 1, r.between(5, 30)
	c.strict, c.wild, c.kills, c.losses, c.owned, c.joins = true, true, true, true, false, false
	c.disks, c.backups, c.caps, c.diskFaults, c.pause = c.members >= 3, true, true, 40, r.between(150, 500)
	c.loss, c.late, c.load, c.every = r.between(5, 40), r.between(0, 4), max(c.load, 4000), min(c.every, 800)
	c.flushes = c.flushes && r.percent(30)
}

// shapeComparisons enables hash-based anti-entropy. A key is idle for seconds before and after its row vanishes, so
// such a world runs longer.
func (c *Config) shapeComparisons(r *random) {
	if !r.percent(30) {
		return
	}
	c.compares = int64(r.between(50, 1500))
	if c.vanish = r.percent(60); c.vanish {
		c.careful = true
		c.compares, c.keys, c.load = min(c.compares, 600), max(c.keys, 2), max(c.load, 4000)
	}
}

// shapeHints gives some worlds more nodes than owners, so that a write that cannot reach W owners goes to fallbacks.
func (c *Config) shapeHints(r *random) {
	c.hintMax, c.hintLate = 1<<20, int64(r.between(100, 1500))
	if r.percent(25) {
		c.hintMax = int64(r.between(0, 500))
	}
	if !c.faults || c.w == 1 || r.percent(80) {
		return
	}
	c.hints, c.strict, c.vanish = true, false, false
	c.members = max(c.members, c.n+r.between(1, 3))
	c.kills, c.cuts = true, c.cuts || r.percent(50)
	switch r.below(3) {
	case 0: // long outages of owners, lost tails, late frames and frequent GC
		c.losses, c.pause, c.keys = true, min(c.pause, 400), min(c.keys, 2)
		c.gcEvery, c.flushes, c.wild, c.load = int64(r.between(20, 200)), false, true, max(c.load, 4000)
		c.syncs, c.every = min(c.syncs, 500), min(c.every, 500)
	case 1:
		c.losses, c.pause, c.syncs = true, min(c.pause, 300), max(c.syncs, 1500)
	}
	if r.percent(10) { // answers that take longer than a pass over the hints waits for them
		c.latency = r.between(30, 50)
	}
}

// shapeJumps sets clocks while the world runs. It needs three members, because two cannot tell whose clock is wrong.
func (c *Config) shapeJumps(r *random) {
	if !c.faults || c.members < 3 || !r.percent(20) {
		return
	}
	c.jumps = r.between(10, 50)
	if r.percent(60) {
		c.expiry, c.ages = true, r.percent(60)
	}
}

// shapeCorruption corrupts rows while they are written to. It skips worlds with full syncs, because one corrupt row on
// the only source stops them all.
func (c *Config) shapeCorruption(r *random) {
	if !c.faults || c.vanish || c.disks || c.backups || c.caps || c.w == 1 || c.members < 2 || !r.percent(15) {
		return
	}
	c.corruptions, c.careful = r.between(20, 70), true
	c.compares, c.keys, c.load = int64(r.between(50, 500)), max(c.keys, 2), max(c.load, 4000)
	c.every, c.syncs, c.pause = min(c.every, 300), min(c.syncs, 300), min(c.pause, 500)
}

// shapeFull fills disks and frees them again. If that is the only fault and enough other owners remain, no client may
// notice. Frames then keep their order, as in any connection, because a peer would otherwise act on an outdated report.
func (c *Config) shapeFull(r *random) {
	enough := min(c.n, c.members) > max(c.r, c.w)
	if !r.percent(20) || !c.faults && !enough {
		return
	}
	c.fulls, c.load = true, max(c.load, 3000)
	if !c.faults {
		c.wild, c.owned = false, c.owned || r.percent(70)
	}
	c.roomAfter = int64(max(0, r.between(-300, 600)))
}

// shapePace simulates busy nodes, which run only a few syncs at once.
func (c *Config) shapePace(r *random) {
	c.asked = 64
	if r.percent(20) {
		c.asked = r.between(1, 3)
	}
	if c.faults && r.percent(25) {
		c.busy = r.between(1, 50)
	}
}

// shapePostponing delays postponed copies as long as a real node does, much longer, or not at all.
func (c *Config) shapePostponing(r *random) {
	c.postpone = 1
	if r.percent(60) {
		c.postpone = int64(r.between(0, 20))
	}
}

// shapeAge gives clocks so many actors that their copies share them, and that reports leave them out.
func (c *Config) shapeAge(r *random) {
	if r.percent(15) {
		c.endedActors = r.between(6, 16)
	}
}

// shapeSizes draws whether all collections use the large form, whatever their size.
func (c *Config) shapeSizes(r *random) {
	if c.grown = r.percent(60); c.grown && r.percent(40) {
		c.heavy = r.between(1, 4)
	}
}

// shapeCaches gives nearly all values a short TTL, so that rows are collected while owners are down.
func (c *Config) shapeCaches(r *random) {
	if !c.faults || c.vanish || c.corruptions > 0 || c.sequence || c.counts || c.elements || c.pairs || !r.percent(25) {
		return
	}
	c.expiry, c.ages, c.caches = true, true, r.between(50, 100)
	c.gcEvery, c.load = int64(r.between(20, 200)), max(c.load, 4000)
}

// calm is the usual pause between two faults, at most.
const calm = 900

func (c *Config) shapeFaults(r *random) {
	// A replica's in-sync state is valid only while at most W-1 copies were lost: see Syncer.
	c.careful = c.n > 3 || c.w != 2
	c.pause, c.storm = calm, calm
	if !c.faults {
		c.skew, c.wild = r.between(0, 500), c.wild && r.percent(50)
		return
	}
	c.skew = r.between(0, 300)
	c.kills, c.losses, c.cuts = r.percent(60), r.percent(70), r.percent(60)
	if c.wild {
		c.loss, c.double, c.late = r.between(0, 20), r.between(0, 10), r.between(0, 4)
	}
	if c.joins && r.percent(50) {
		c.members, c.storm, c.kills, c.cuts = max(c.members, 5), r.between(50, 400), true, true
	}
	switch r.below(9) {
	case 0:
		c.focusOnLoss(r)
	case 1:
		c.focusOnReads(r)
	case 2:
		c.focusOnFlushes(r)
	case 3, 4:
		c.focusOnRetirement(r)
	}
}

// focusOnRetirement loses half of the copies of writes and every unsynced tail, and retires actors with lost dots at
// once.
func (c *Config) focusOnRetirement(r *random) {
	c.wild, c.losses, c.kills, c.cuts, c.always, c.joins = true, true, false, r.percent(50), false, false
	c.lostWrites, c.lostWhole = 50, true
	c.loss, c.late = r.between(0, 5), r.between(0, 6)
	c.retireAfter, c.pause, c.syncs = int64(r.between(10, 200)), r.between(200, 1200), int64(r.between(500, 4000))
	c.every, c.gcEvery, c.load = int64(r.between(200, 2000)), int64(r.between(20, 200)), int64(r.between(3000, 5000))
	c.keys, c.clients = r.between(1, 3), r.between(2, 4)
	c.careful = c.n > 3 || c.w != 2
	if c.members < 3 {
		c.members = 3
	}
}

// focusOnReads makes clients read values that only their coordinator holds, before that coordinator fails.
func (c *Config) focusOnReads(r *random) {
	c.n, c.r, c.w, c.careful = 3, 2, 2, false
	c.strict, c.owned, c.wild, c.kills, c.cuts = true, false, true, true, true
	c.keys, c.clients, c.loss, c.pause = 1, 4, r.between(20, 50), 400
	c.flushes, c.expiry, c.contexts = false, false, true
}

// focusOnFlushes makes flushes from clocks with gaps.
func (c *Config) focusOnFlushes(r *random) {
	c.flushes, c.wild, c.cuts, c.owned = true, true, true, false
	c.keys, c.clients, c.loss, c.entries = 4, 4, r.between(10, 40), 1000
}

// focusOnLoss loses many tails, most of them large, while quorums are read. A mix of faults rarely does that.
func (c *Config) focusOnLoss(r *random) {
	c.strict, c.always, c.losses, c.kills, c.cuts = true, false, true, true, r.percent(50)
	c.syncs, c.pause = int64(r.between(1000, 5000)), r.between(100, 600)
	c.joins, c.load = false, 4000
	switch r.below(3) {
	case 0:
		c.n, c.r, c.w, c.members = 3, 1, 3, 3
	case 1:
		c.n, c.r, c.w, c.members = 5, 3, 3, 5
	}
	c.careful = c.n > 3 || c.w != 2
}
