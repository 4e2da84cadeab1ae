package sim

import (
	"slices"

	"shoal/antientropy"
	"shoal/coord"
	"shoal/handoff"
	"shoal/internal/causal"
	"shoal/internal/member"
	"shoal/internal/runner"
	"shoal/internal/wire"
	"shoal/ring"
)

// node is one member: a disk that outlives boots, and the state of the current boot.
type node struct {
	w      *World
	index  int
	id     ring.NodeID
	member ring.Member
	offset int64      // of its clock, ms, always
	rate   int64      // of the clock that leases use, in thousandths
	slept  int64      // ms that this clock has missed, for a planted bug
	drift  int64      // the current jump of its clock, ms
	level  ring.Level // that its program supports
	disk   *disk
	lent   lender

	bootID   int // boot number; 0 before the first
	up       bool
	lostTail bool  // by the last stop
	frozen   int64 // it stands still until then
	worked   int64 // its own time of the last tick, for a planted bug
	*member.Member
	front       *frontend                    // nil unless the node is up in a world with a workload
	actor       causal.Actor                 // the incarnation: the first replica's actor ID, if the boot finds one
	boots       map[ring.NodeID]causal.Actor // of the peers, as last connected
	session     []int                        // by peer: the current connection as this node sees it; 0: none
	heard       []int64                      // by peer: when its newest frame was sent
	inbox       []input
	working     bool                    // the end of the tick is planned
	waiting     map[uint64][]*operation // by token
	opAt        map[*byte]*operation    // by the memory of its key: the machine hands that to the store
	asked       map[question]wire.Ref   // sent requests, for planted bugs
	checked     map[question][]byte     // the partitions of checks, for planted bugs
	standIns    map[uint64][]int        // the nodes that were asked for a hint, for a planted bug
	lateMaps    []wire.Out              // held back, for a planted bug
	postpones   bool                    // the release of postponed copies is planned
	fresh       []causal.Dot            // dots that this tick made
	early       map[ring.Partition]bool // taken too early, for a planted bug
	misled      *ring.Map               // see VotedOutsideHome
	known       []ring.NodeID           // by peer: the node ID at the other end of the newest connection
	emptyBuffer coord.CausalBuffer      // as it is after a boot, for a planted bug
	backup      state                   // an earlier copy of the synced state; nil: none
	delivered   map[string]causal.Row   // by key: delivered hints that a backup has restored
	drained     map[int]causal.Clock    // by partition: the clocks of deleted replicas that a backup has restored
	job         func()                  // that has begun; nil: none
	beforeJob   map[string]causal.Row   // by key, for a planted bug: see staleRow
	inJob       bool                    // a job is beginning or finishing, for that bug
	traced      []string                // by partition: see traceReplicas
}

type question struct {
	peer int
	id   uint64
}

// forward identifies a forwarded operation by its sender and its ID.
type forward struct {
	from causal.Actor
	id   uint64
}

// input is one input of a tick.
type input struct {
	kind  eventKind
	peer  int
	frame []byte
	sent  int64
	twice bool
	actor causal.Actor // evUp, evFrame: the peer's incarnation
	ops   []*operation
	call  func(now int64) // evCall
	id    ring.NodeID     // evUp: the peer's
	level ring.Level      // evUp: the peer's
}

// now returns the node's monotonic time, and wall the time of its clock.
func (n *node) now() int64 {
	if bug(TimersByWallClock) {
		return n.wall()
	}
	return n.w.now + epochMs + n.offset
}

func (n *node) wall() int64 { return n.w.now + epochMs + n.offset + n.drift }

const epochMs = 1_700_000_000_000

// boot creates the state machines from the disk. lost says whether a tail may have been lost since the last boot.
func (n *node) boot(lost bool) {
	w, d := n.w, n.disk
	n.bootID++
	n.up, n.worked = true, 0
	n.session, n.heard, n.known = make([]int, len(w.nodes)), make([]int64, len(w.nodes)), make([]ring.NodeID,
		len(w.nodes))
	n.inbox, n.working, n.postpones, n.job = nil, false, false, nil
	n.early, n.beforeJob = map[ring.Partition]bool{}, map[string]causal.Row{}
	n.waiting, n.opAt = map[uint64][]*operation{}, map[*byte]*operation{}
	n.asked, n.standIns = map[question]wire.Ref{}, map[uint64][]int{}
	n.checked = map[question][]byte{}
	n.actor, n.boots = w.newActorID(n.index), map[ring.NodeID]causal.Actor{}
	d.suspect = d.suspect || lost
	for _, r := range d.live {
		if r != nil {
			clear(r.shown) // opening a store finds all dead rows
		}
	}
	if bug(InSyncAfterRestart) {
		d.suspect = lost
	}
	if bug(AcceptorForgets) {
		d.acceptor = ring.AcceptorState{}
	}
	n.Member = member.New(n.settings(), d)
	switch {
	case bug(StaleReplicaCounts):
		n.NewCoordinator(n.coordinator(), func(ring.Partition) bool { return true })
	case bug(PromotedAtOnce), bug(FarOwnerCountsForInSync):
		n.NewCoordinator(n.coordinator(), func(p ring.Partition) bool { return n.Syncer.InSync(p) || n.early[p] })
	case bug(RetiredNotCompared):
		cfg := n.settings().Leave
		cfg.Self = n.id
		n.Leaver = handoff.NewLeaver(cfg, d, n.Syncer.PeerClocks(),
			func(ring.Partition, ring.NodeID) bool { return true })
		n.Mover = handoff.NewMover(n.id, ring.Span{}, n.settings().Settle, d, n.Syncer, n.Leaver)
		n.ListParts()
	}
	if bug(PartialGroupMerged) || w.cfg.taken {
		n.Coord.Buffer.Fetch = nil
	}
	if w.cfg.polls || !shipsWith(plantedBug()) {
		n.Syncer.TakesReports = nil
	}
	if bug(FirstLaneAtOnce) {
		n.Coord.Eval.FirstLaneIf(nil)
	}
	n.emptyBuffer = n.Coord.Buffer
	if w.workload != nil {
		n.startFrontend()
	}
	n.bootClock()
	n.CheckDiskSpace(n.now(), d.space())
	for p, r := range d.live[:w.cfg.q] {
		if r != nil {
			if p == 0 { // the oracle wants dots to differ between partitions
				d.beginAs(0, n.actor)
			} else {
				d.begin(ring.Partition(p))
			}
		}
	}
	n.Coord.Uptime = n.uptime()
	if bug(LeaseLostOnRestart) { // as if the boot had taken longer
		n.Coord.Uptime = n.uptime() - w.cfg.lease
	}
	if d.ring != nil {
		n.begin(member.Origin{WasMember: true, Replaces: d.replaces})
	}
	n.Coord.Uptime = n.uptime()
	w.push(event{at: w.now + int64(w.rand.between(1, timerEvery)), kind: evTimer, node: n.index, bootID: n.bootID})
	w.push(event{at: w.now + int64(w.rand.between(1, int(w.cfg.syncs))), kind: evSync, node: n.index, bootID: n.bootID})
}

// settings returns those of package node, scaled to a small world.
func (n *node) settings() member.Config {
	w := n.w
	read, write := w.cfg.quorums()
	return member.Config{
		Self: n.id, R: read, W: write, Travel: w.cfg.travel(), Settle: 2000, Level: n.level,
		Coord: n.coordinator(),
		Sync: antientropy.Config{
			Every: w.cfg.every, Retry: 300, MaxEntries: w.cfg.entries, MaxBytes: 1 << 16, MaxInFlight: w.cfg.asked,
		},
		Compare: antientropy.CompareConfig{
			Every: w.cfg.compares, First: w.cfg.compares, Retry: w.cfg.compares/2 + 50,
			Timeout:  max(1500, w.cfg.timeout),
			TickRows: 3, MaxKeys: 2, MaxBytes: 200, Batch: 2, MaxRepairs: 3,
		},
		Handoff: w.cfg.handoff(n.id),
		FullSync: handoff.FullSyncConfig{
			Retry: 300, Repeat: 1000, MaxSyncs: 2, MaxRows: w.cfg.ranges, MaxBytes: 1 << 12, TickRows: 3,
		},
		GC: antientropy.GCConfig{Every: w.cfg.gcEvery, Partitions: 2, Rows: 10},
		Retire: antientropy.RetireConfig{
			Incarnation: n.actor, Every: w.cfg.retireAfter / 4, After: w.cfg.retireAfter, Timeout: 1000, Rows: 2,
			Partitions: 2, Actors: 3,
		},
		Seal: w.cfg.seal,
		Frames: member.FramesConfig{
			Bytes: w.cfg.frameBytes(), Postpone: w.cfg.postpone > 0, Emit: n.emit, Filter: n.outgoing,
		},
		Leave:      handoff.LeaveConfig{Every: int64(w.cfg.every/4 + 20), Grace: w.cfg.timeout, TickRows: 3},
		Clock:      member.ClockConfig{Manual: !w.cfg.judges, Changed: n.clockJudged},
		Moves:      member.MovesConfig{Every: 100, Drain: timerEvery, Announce: 50},
		SpaceAfter: w.cfg.roomAfter, AwayAfter: 300,
		Acceptor: n.disk.acceptor, Random: w.rand.uint64, Combined: n.noteCombined,
		Installed: n.installed, Removed: n.goes, Failed: func(err error) { panic(err) },
		Malformed: func(from ring.NodeID, err error) {
			w.fail("frame: node %d cannot read what node %d says of ring maps: %v", n.index, w.byID(from), err)
		},
	}
}

func (n *node) coordinator() coord.Config {
	read, write := n.w.cfg.quorums()
	cfg := coord.Config{
		Self: n.id, R: read, W: write, Strict: n.w.cfg.strict, Timeout: n.w.cfg.timeout, Hedge: n.w.cfg.hedge,
		SiblingMax: 20, MaxPending: 1000, Travel: n.w.cfg.travel(), Lease: n.w.cfg.lease, LeaseFrom: 1, LeaseKeys: 8,
		Silence: 700, Heard: n.hears, Proposed: n.proposed, NoElection: n.w.cfg.noElection,
		Config: runner.Config{HeavyFrom: causal.HeavyFrom(n.w.cfg.heavy), PatchFrom: n.w.cfg.patchFrom()},
	}
	if n.w.workload != nil {
		cfg.Scripts, cfg.Keys = n.w.newScripts(n), n.disk
	}
	if shipsWith(plantedBug()) {
		cfg.Entries = n.disk
	}
	cfg.Congested = func(ring.NodeID) bool { return n.w.cfg.congested }
	cfg.OfferBytes = n.w.cfg.offerBytes
	cfg.NoChecks = n.w.cfg.noChecks || !shipsWith(plantedBug())
	if bug(AnsweredBeforeW) {
		cfg.W = 1
	}
	return cfg
}

const timerEvery = 20

// begin gives the node the ring map that is on its disk.
func (n *node) begin(origin member.Origin) {
	if err := n.Start(n.now(), n.disk.ring, origin); err != nil {
		panic(err)
	}
}

// adopt installs a first or newer map that did not arrive over a connection.
func (n *node) adopt(m *ring.Map) {
	if n.disk.ring != nil {
		n.Adopt(n.now(), m)
		return
	}
	if m.Knows(n.id) {
		n.disk.ring, n.level = m, max(n.level, m.Level()) // an older release is refused, and is upgraded
		n.begin(member.Origin{Replaces: n.disk.replaces && !n.disk.untold})
	}
}

// installed is called with each map that the state machines install.
func (n *node) installed(was, now *ring.Map) {
	if bug(HintOnLeavingNode) {
		n.Keeper.Install(n.now(), hostsHints(now))
	}
	if n.front != nil {
		n.front.install(now, n.SiteMap())
	}
	n.w.checkLevel(now)
	n.w.checkPreference(now)
	n.w.noteSites(was)
	n.w.oracle.decided(now.Epoch, n.w.maps.encode(now), n.index)
	if was != nil {
		n.w.trace(" node %d has map %d", n.index, now.Epoch)
	}
	for _, x := range n.w.nodes {
		n.w.mayConnect(n, x)
	}
}

// take queues an input and opens a tick if none is open.
func (n *node) take(in input) {
	n.inbox = append(n.inbox, in)
	if !n.working {
		n.working = true
		n.w.push(event{at: n.w.now + int64(n.w.rand.below(2)), kind: evWork, node: n.index, bootID: n.bootID})
	}
}

// later runs f in the node's next tick, unless the node stops before.
func (n *node) later(f func(now int64)) { n.take(input{kind: evCall, call: f}) }

// work runs one tick: it processes the inputs and timers, ends the store's tick, and only then sends frames and
// replies.
func (n *node) work(timer bool) {
	n.working = false
	now := n.now()
	n.fresh = n.fresh[:0]
	n.Coord.Uptime = n.uptime()
	n.CheckDiskSpace(now, n.disk.space())
	n.hidePause(now)
	for i := range n.inbox {
		n.input(now, &n.inbox[i])
	}
	clear(n.inbox)
	n.inbox = n.inbox[:0]
	n.continueJob(now)
	n.checkLosses() // at once, before another owner takes new writes
	if timer {
		n.pace(now)
		n.tick(now)
		n.checkLosses()
		n.reclaim()
		n.mangleMoves()
		n.mangleHome(now)
		n.raiseLevel(now)
		n.move(now)
		if n.w.cfg.flushes && n.w.rand.percent(5) {
			n.disk.sweepFlushed()
		}
		// In a wild session a frame may be lost while the connection stays. Clock skew is detected from frames, and
		// members with so few partitions may have none to send to each other.
		if (n.w.cfg.wild || n.w.cfg.judges) && n.w.rand.percent(2) {
			for peer, s := range n.session {
				if s != 0 {
					n.SendMap(n.known[peer])
				}
			}
		}
	}
	if n.front != nil {
		n.expireBlocked(now)
		n.endFrontendTick(now)
		return
	}
	n.endStoreTick()
	if bug(NoReadRepair) {
		n.acknowledgeUnsent()
	}
	n.send()
	n.deliver()
	n.reset()
}

// endStoreTick ends the tick of the store, and checks the node's data.
func (n *node) endStoreTick() {
	if n.disk.suspect && n.CaughtUp() {
		n.disk.sync() // synced rows must be durable before the mark that they are missing is cleared
		n.disk.suspect = false
	}
	n.disk.endTick()
	n.traceReplicas()
	n.w.checkLeases(n)
	if _, scripted := n.w.workload.(*scripts); scripted || n.w.pairs != nil {
		n.w.checkPair(n)
	}
}

// reset releases the memory of a tick.
func (n *node) reset() {
	if n.w.cfg.reuses {
		n.lent.release(n.Coord.Retains())
	}
	n.Reset()
}

// pace delays some timers, as on a busy machine.
func (n *node) pace(now int64) {
	if n.w.cfg.busy == 0 {
		return
	}
	late := 0
	if !n.w.healing && n.w.rand.percent(n.w.cfg.busy) {
		late = n.w.rand.between(1, 50)
	}
	n.UpdateRateLimit(now, int64(late), false)
}

func (n *node) input(now int64, in *input) {
	switch in.kind {
	case evUp:
		n.known[in.peer] = in.id
		n.boots[in.id] = in.actor
		n.Up(now, in.id, in.actor, in.level)
	case evDown:
		n.gone(now, in.peer)
	case evRelease:
		n.postpones = false
		n.Frames.Release()
	case evJudge:
		n.judgeClock(now)
	case evClient:
		n.exec(now, in.ops)
	case evCall:
		in.call(now)
	case evFrame:
		n.frame(now, in)
	}
}

func (n *node) exec(now int64, list []*operation) {
	token, ops := n.batch(list)
	if n.front == nil {
		n.Exec(now, token, ops)
	} else {
		n.Combine(now, token, ops)
	}
}

// batch registers operations under a new token, and returns them as the coordinator takes them.
func (n *node) batch(list []*operation) (token uint64, ops []wire.Op) {
	n.w.token++
	n.waiting[n.w.token] = list
	ops = make([]wire.Op, len(list))
	for i, op := range list {
		ops[i] = op.wire(n.wall(), n.w.cfg.jumps > 0)
		n.w.cfg.lockAtHome(&ops[i])
		n.note(&ops[i], op)
	}
	return n.w.token, ops
}

// note maps the keys of an operation to it. An operation on several keys has them among its arguments.
func (n *node) note(x *wire.Op, op *operation) {
	if len(x.Key) > 0 {
		n.opAt[&x.Key[0]] = op
	}
	if x.Code.Spans() {
		for _, arg := range x.Args {
			if len(arg) > 0 {
				n.opAt[&arg[0]] = op
			}
		}
	}
}

// opOf finds the operation that a key's memory belongs to.
func (n *node) opOf(key []byte) *operation { return n.opAt[&key[0]] }

func (n *node) frame(now int64, in *input) {
	decode := n.w.frames.decode
	if n.w.cfg.reuses {
		decode = n.lent.decode
	}
	h, msgs, err := decode(in.frame)
	if err != nil {
		n.w.fail("frame: node %d cannot decode a frame of node %d: %v", n.index, in.peer, err)
		return
	}
	from := n.known[in.peer]
	if n.Fenced(from, in.actor) && !bug(RetireWithoutFence) && !bug(FenceForgotten) {
		return
	}
	if in.sent >= n.heard[in.peer] {
		n.heard[in.peer] = in.sent
		n.OnHeader(now, from, h, !n.w.cfg.large(in.frame))
	} else { // TCP keeps the order, so an overtaken frame's report about its sender is outdated
		n.Coord.View.Heard(now, from, h.HLC)
	}
	if !n.admits(now, in, from, h.Epoch, msgs) {
		return
	}
	for i := range msgs {
		msg := &msgs[i]
		if msg.Kind == wire.MsgOp {
			if in.twice { // a second evaluation would be a second write; TCP does not do that
				*msg = wire.Message{}
				continue
			}
			if msg.Op.Code.Keyed() {
				n.note(msg.Op, n.w.forwarded[forward{in.actor, msg.ID}])
			}
		}
		n.refuseFull(msg, in.peer)
		n.mangleIn(in.peer, msg)
		n.mangleCheck(in.peer, msg, false)
	}
	if n.deferHeavy(from, in) {
		return
	}
	n.traceItems(in.peer, msgs)
	n.Step(now, from, msgs)
	if bug(NewerEpochAccepted) {
		n.Admit(now, from, 0, msgs)
	}
	if bug(LateAnswerCounts) {
		for i := range msgs {
			if msgs[i].Kind == wire.MsgSynced {
				n.Coord.Fetched(now, msgs[i].Partition, from)
			}
		}
	}
}

// send encodes the member's messages for each peer. A ring map precedes all messages that depend on it.
func (n *node) send() {
	h := n.Header(n.now())
	n.Transmit(h)
	n.startJob()
	for _, o := range n.lateMaps {
		wire.AppendFrames(nil, h, wire.Encoded{}, []wire.Message{o.Msg}, n.w.cfg.frameBytes(), 0, func(frame []byte) {
			n.emit(o.To, ring.Span{}, frame)
		})
	}
	n.lateMaps = nil
	if !n.postpones && n.Frames.Waiting() {
		n.postpones = true
		n.w.push(event{at: n.w.now + n.w.cfg.postpone, kind: evRelease, node: n.index, bootID: n.bootID})
	}
}

// outgoing passes the outgoing messages to the oracle and the planted bugs.
func (n *node) outgoing(to ring.NodeID, msgs []wire.Message) []wire.Message {
	for i := range msgs {
		switch msg := &msgs[i]; {
		case msg.Kind == wire.MsgRetireActor:
			n.w.oracle.noteRetired(msg)
		case msg.Kind == wire.MsgOp && msg.Op.Code.Keyed():
			n.w.forwarded[forward{n.actor, msg.ID}] = n.opOf(msg.Op.Key)
		case msg.Kind == wire.MsgLock && bug(HomeMovesUnderLocks):
			msg.Flags &^= wire.FlagAtHome
		case msg.Kind != wire.MsgMap || len(msg.Blob) == 0 || len(msgs) > 1:
		case bug(NewerEpochAccepted):
			n.lateMaps = append(n.lateMaps, wire.Out{To: to, Msg: *msg})
			return nil
		case bug(RemovedNodeNotTold) && !n.disk.ring.Knows(to):
			return nil
		}
	}
	if peer, ok := n.connected(to); ok {
		for i := range msgs {
			n.mangleCheck(peer, &msgs[i], true)
		}
		return n.mangleOut(peer, msgs)
	}
	return nil
}

func (n *node) connected(id ring.NodeID) (peer int, ok bool) {
	peer = slices.Index(n.known, id)
	return peer, peer >= 0 && n.session[peer] != 0
}

func (n *node) emit(to ring.NodeID, _ ring.Span, frame []byte) {
	if peer, ok := n.connected(to); ok {
		n.w.transmit(n, peer, n.w.sent.clone(frame))
	}
}

func (n *node) deliver() {
	for _, d := range n.Effects().Done {
		if d.Token&coord.CombinedToken != 0 {
			n.endChain(&d)
		}
		n.Split(&d, n.deliverOne)
	}
}

func (n *node) deliverOne(token uint64, index int, r wire.Result) {
	switch list := n.waiting[token]; {
	case index >= len(list):
		n.w.fail("answered nobody: node %d has a result for a batch that none of its clients sent", n.index)
	case list[index].done:
		n.w.fail("answered twice: op %d", list[index].id)
	default:
		n.w.finished(list[index], r)
	}
}
