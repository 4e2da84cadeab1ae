package sim

import (
	"fmt"
	"slices"

	"shoal/ring"
)

// This file simulates bootstrap. Machines start in any order, with the same command line and empty data directories.
// They crash, lose their directories and are cut off, and must never form two clusters. A ring map is modelled as its
// members. Agreement on later maps is assumed here; TestSeeds and package ring test that.

// bootstrapFailure is a violated check of a bootstrapWorld.
type bootstrapFailure struct {
	seed uint64
	what string
}

// bootstrapWorld is one run of this simulation.
type bootstrapWorld struct {
	rand     *random
	now      int64
	seq      int
	queue    []bootstrapEvent
	machines []*bootstrapMachine
	expect   int
	listed   int // all machines are told to join the first this many
	cut      map[[2]int]bool
	clusters int
	loss     int // percent of messages
	late     int // percent that are delayed, perhaps until their sender has stopped
	slow     int // mean delay, in ms
	timeout  int // how long a round waits for answers, in ms
	pace     int // most ms between two faults
	calm     bool
	trace    func(string)
	fault    string
}

// bootstrapMap models a ring map: a cluster, an epoch, and its members by machine.
type bootstrapMap struct {
	cluster, epoch int
	members        map[int]ring.NodeID
}

func (m *bootstrapMap) has(machine int, id ring.NodeID) bool {
	return m != nil && m.members[machine] == id
}

// bootstrapMachine is a machine with its data directory and its process.
type bootstrapMachine struct {
	index int
	id    ring.NodeID
	disk  *bootstrapMap // nil: an empty folder

	up     bool
	bootID int
	f      *ring.Bootstrap
	round  struct {
		number, open int
		promised     uint64
		maps         []heardMap
	}
}

type heardMap struct {
	machine int
	m       *bootstrapMap
}

type bootstrapEventKind int

const (
	stepAsk bootstrapEventKind = iota // a node begins a round
	stepQuestion
	stepAnswer
	stepTimeout // the round has timed out
	stepJoin    // a node without a map asks a member to admit it
	stepJoined
	stepFault
	stepWipe // the node that bootstrapped loses its directory before all have the map
)

type bootstrapEvent struct {
	at       int64
	seq      int
	kind     bootstrapEventKind
	from, to int
	bootID   int // boot number of the process that it is for, or that asked
	round    int
	promised uint64
	message  ring.BootstrapMessage
	id       ring.NodeID
	m        *bootstrapMap
}

// runBootstrap runs one seed: after a period of faults, all machines must be members of one cluster.
func runBootstrap(seed uint64, trace func(string)) *bootstrapFailure {
	w := &bootstrapWorld{rand: newRandom(seed), cut: map[[2]int]bool{}, trace: trace}
	w.listed = w.rand.between(1, 5)
	w.expect = w.listed
	if w.rand.percent(15) {
		w.expect = 0 // an operator founds it
	}
	w.loss = []int{0, 5, 30}[w.rand.below(3)]
	w.late = []int{0, 5, 30}[w.rand.below(3)]
	w.slow = []int{1, 5, 20}[w.rand.below(3)]
	w.timeout = []int{90, 90, 10_000}[w.rand.below(3)]
	w.pace = []int{30, 100, 400, 2000}[w.rand.below(4)]
	unlisted := 0
	if w.rand.percent(20) {
		unlisted = 1 // it is told to join the others, which do not know of it
	}
	for i := range w.listed + unlisted {
		w.machines = append(w.machines, &bootstrapMachine{index: i, id: w.newID()})
	}
	for _, m := range w.machines {
		if w.rand.percent(80) {
			w.boot(m)
		}
	}
	told := w.expect > 0
	w.push(bootstrapEvent{at: int64(w.rand.between(1, 200)), kind: stepFault})
	calmAt := int64(w.rand.between(500, 12_000))
	for w.fault == "" && w.now < calmAt+60_000 {
		if !w.calm && w.now >= calmAt {
			w.heal()
		}
		if !told && w.now > calmAt/2 {
			told = w.tell(w.machines[w.rand.below(w.listed)])
		}
		if w.calm {
			if w.settled() {
				return nil
			}
			w.repeatInit()
		}
		e := w.pop()
		w.now = e.at
		w.step(e)
	}
	if w.fault == "" {
		w.fault = "not all are members of one cluster a minute after the last fault"
		for _, m := range w.machines {
			w.say("n%d is %v and has %+v", m.index, m.id, m.disk)
		}
	}
	return &bootstrapFailure{seed, w.fault}
}

func (w *bootstrapWorld) say(format string, args ...any) {
	if w.trace != nil {
		w.trace(fmt.Sprintf("%6d ", w.now) + fmt.Sprintf(format, args...))
	}
}

func (w *bootstrapWorld) newID() ring.NodeID { return ring.NodeID(w.rand.uint64() | 1) }

func (w *bootstrapWorld) push(e bootstrapEvent) {
	w.seq++
	e.seq = w.seq
	w.queue = append(w.queue, e)
}

func (w *bootstrapWorld) pop() bootstrapEvent {
	least := 0
	for i, e := range w.queue {
		if e.at < w.queue[least].at || e.at == w.queue[least].at && e.seq < w.queue[least].seq {
			least = i
		}
	}
	e := w.queue[least]
	w.queue = slices.Delete(w.queue, least, least+1)
	return e
}

// send delivers an event later, or loses it.
func (w *bootstrapWorld) send(e bootstrapEvent) {
	if w.cut[[2]int{e.from, e.to}] || e.from != e.to && !w.calm && w.rand.percent(w.loss) {
		return
	}
	e.at = w.now + w.rand.delay(w.slow)
	if !w.calm && w.rand.percent(w.late) {
		e.at += int64(w.rand.between(1, []int{1000, 8000}[w.rand.below(2)]))
	}
	w.push(e)
}

func (w *bootstrapWorld) member(m *bootstrapMachine) ring.Member {
	return ring.Member{ID: m.id, Name: fmt.Sprint("n", m.index), Client: "a:1", Peer: "a:2", Weight: 1}
}

func (w *bootstrapWorld) boot(m *bootstrapMachine) {
	m.up, m.f, m.round.open = true, nil, 0
	m.bootID++
	if m.disk == nil {
		m.f = ring.NewBootstrap(w.member(m), w.expect, 0)
	}
	w.push(bootstrapEvent{at: w.now + int64(w.rand.between(0, 20)), kind: stepAsk, to: m.index, bootID: m.bootID})
}

func (w *bootstrapWorld) tell(m *bootstrapMachine) bool {
	if !m.up || m.f == nil {
		return m.disk != nil
	}
	w.say("an operator tells n%d to bootstrap", m.index)
	m.f.RequestInit()
	return true
}

func (w *bootstrapWorld) step(e bootstrapEvent) {
	if e.kind == stepFault {
		w.injectFault()
		return
	}
	m := w.machines[e.to]
	if !m.up || e.bootID != 0 && e.bootID != m.bootID {
		if e.kind == stepQuestion && e.from != e.to { // its address refuses
			w.send(bootstrapEvent{
				kind: stepAnswer, from: e.to, to: e.from, bootID: w.machines[e.from].bootID, round: e.round,
			})
		}
		return
	}
	switch e.kind {
	case stepAsk:
		w.ask(m)
	case stepQuestion:
		answer := bootstrapEvent{
			kind: stepAnswer, from: e.to, to: e.from, bootID: int(e.promised), round: e.round, id: m.id, m: m.disk,
		}
		if m.disk == nil {
			answer.message = m.f.Answer(w.now, e.message)
		}
		w.send(answer)
	case stepAnswer:
		w.hear(m, e)
	case stepTimeout:
		if e.round == m.round.number && m.f != nil {
			w.end(m)
		}
	case stepJoin:
		w.admit(m, e)
	case stepWipe:
		if !w.calm {
			w.say("n%d is wiped", m.index)
			w.wipe(m)
			w.boot(m)
		}
	case stepJoined:
		w.install(m, e.m, e.promised)
	}
}

// ask begins a round, or makes a member check that its cluster still exists.
func (w *bootstrapWorld) ask(m *bootstrapMachine) {
	w.push(bootstrapEvent{at: w.now + int64(w.rand.between(100, 300)), kind: stepAsk, to: m.index, bootID: m.bootID})
	if m.disk != nil {
		w.checkCluster(m)
		return
	}
	if m.round.open > 0 {
		return
	}
	m.round.number++
	m.round.open, m.round.maps, m.round.promised = w.listed, nil, m.f.Promised()
	message := m.f.StartRound(w.now)
	for i := range w.listed {
		w.send(bootstrapEvent{
			kind: stepQuestion, from: m.index, to: i, round: m.round.number, message: message,
			promised: uint64(m.bootID),
		})
	}
	w.push(bootstrapEvent{
		at: w.now + int64(w.timeout), kind: stepTimeout, to: m.index, bootID: m.bootID, round: m.round.number,
	})
}

func (w *bootstrapWorld) hear(m *bootstrapMachine, e bootstrapEvent) {
	if m.f == nil || e.round != m.round.number || m.round.open == 0 {
		return
	}
	switch {
	case e.m != nil:
		m.round.maps = append(m.round.maps, heardMap{e.from, e.m})
	case e.id != 0:
		m.f.RecordAnswer(e.message)
	}
	m.round.open--
	if m.round.open == 0 {
		w.end(m)
	}
}

func (w *bootstrapWorld) end(m *bootstrapMachine) {
	m.round.open, m.round.number = 0, m.round.number+1
	if len(m.round.maps) > 0 {
		x := m.round.maps[0]
		if x.m.has(m.index, m.id) {
			w.install(m, x.m, m.round.promised)
		} else {
			w.send(bootstrapEvent{kind: stepJoin, from: m.index, to: x.machine, id: m.id, promised: m.f.Promised()})
		}
		return
	}
	members := endRound(m.f)
	if bug(BootstrapAlone) && len(m.f.Round()) == 0 {
		members = []ring.Member{w.member(m)}
	}
	if members == nil {
		return
	}
	w.clusters++
	made := &bootstrapMap{cluster: w.clusters, epoch: 1, members: map[int]ring.NodeID{}}
	for _, x := range members {
		i := 0
		_, _ = fmt.Sscanf(x.Name, "n%d", &i)
		made.members[i] = x.ID
	}
	w.say("n%d bootstraps cluster %d with %d members", m.index, made.cluster, len(members))
	w.keep(m, made)
	if !w.calm && w.rand.percent(50) {
		w.push(bootstrapEvent{at: w.now + int64(w.rand.between(1, 300)), kind: stepWipe, to: m.index, bootID: m.bootID})
	}
}

// endRound ends a round of a node. With the planted bug, it suffices that all peers have followed it in one round.
func endRound(f *ring.Bootstrap) []ring.Member {
	if bug(BootstrapInOneRound) {
		heard := f.Round()
		f.StartRound(0)
		for _, x := range heard {
			f.RecordAnswer(x)
		}
	}
	members, _ := f.EndRound()
	return members
}

// install installs a map that lists this node, unless a later promise has invalidated it.
func (w *bootstrapWorld) install(m *bootstrapMachine, made *bootstrapMap, promised uint64) {
	if m.f == nil || !made.has(m.index, m.id) {
		return
	}
	if !m.f.AcceptMap(promised) && !bug(LateMapAccepted) {
		return
	}
	w.say("n%d takes the map of cluster %d, epoch %d", m.index, made.cluster, made.epoch)
	w.keep(m, made)
}

func (w *bootstrapWorld) keep(m *bootstrapMachine, made *bootstrapMap) {
	m.disk, m.f = made, nil
	// An unlisted machine may be the remainder of a cluster whose initial members all lost their directories.
	for _, x := range w.machines[:w.listed] {
		if x.disk != nil && x.disk.cluster != made.cluster && m.index < w.listed {
			w.fault = fmt.Sprintf("two clusters: n%d is a member of %d and n%d of %d",
				m.index, made.cluster, x.index, x.disk.cluster)
		}
	}
}

// admit adds a node, or lets it replace its machine's old identity, if a majority of the members is up to agree.
func (w *bootstrapWorld) admit(m *bootstrapMachine, e bootstrapEvent) {
	if m.disk == nil || m.disk.has(e.from, w.machines[e.from].id) { // the member that is to be replaced is not gone
		return
	}
	if !m.disk.has(e.from, e.id) {
		newest, holders := m.disk, []*bootstrapMachine(nil)
		for i, id := range m.disk.members {
			x := w.machines[i]
			if x.up && x.id == id && x.disk != nil && x.disk.cluster == m.disk.cluster {
				holders = append(holders, x)
				if x.disk.epoch > newest.epoch {
					newest = x.disk
				}
			}
		}
		if newest != m.disk || len(holders) <= len(m.disk.members)/2 {
			return
		}
		next := &bootstrapMap{
			cluster: newest.cluster, epoch: newest.epoch + 1, members: map[int]ring.NodeID{e.from: e.id},
		}
		for i, id := range newest.members {
			if i != e.from {
				next.members[i] = id
			}
		}
		for _, x := range holders {
			x.disk = next
		}
	}
	w.send(bootstrapEvent{
		kind: stepJoined, from: m.index, to: e.from, bootID: w.machines[e.from].bootID, m: m.disk, promised: e.promised,
	})
}

// checkCluster makes an empty member start over if a majority of the members was replaced. A member with an old map
// catches up.
func (w *bootstrapWorld) checkCluster(m *bootstrapMachine) {
	gone := 0
	for i, id := range m.disk.members {
		x := w.machines[i]
		switch {
		case i == m.index || !x.up || w.cut[[2]int{m.index, i}] || w.cut[[2]int{i, m.index}]:
		case x.id != id && !x.disk.has(m.index, m.id):
			gone++
		case x.disk != nil && x.disk.cluster == m.disk.cluster && x.disk.epoch > m.disk.epoch &&
			x.disk.has(m.index, m.id):
			m.disk = x.disk
			return
		}
	}
	if len(m.disk.members)-gone <= len(m.disk.members)/2 {
		w.say("n%d gives up cluster %d", m.index, m.disk.cluster)
		w.wipe(m)
		w.boot(m)
	}
}

func (w *bootstrapWorld) wipe(m *bootstrapMachine) {
	m.disk, m.id, m.up, m.f = nil, w.newID(), false, nil
}

func (w *bootstrapWorld) injectFault() {
	if w.calm {
		return
	}
	w.push(bootstrapEvent{at: w.now + int64(w.rand.between(1, w.pace)), kind: stepFault})
	m := w.machines[w.rand.below(len(w.machines))]
	switch k := w.rand.below(10); {
	case !m.up:
		w.boot(m)
	case k < 3:
		w.say("n%d crashes", m.index)
		m.up, m.f = false, nil
	case k < 5:
		w.say("n%d loses its directory", m.index)
		w.wipe(m)
		if w.rand.percent(50) {
			w.boot(m)
		}
	case k < 8:
		link := [2]int{m.index, w.rand.below(len(w.machines))}
		w.cut[link] = link[0] != link[1] && !w.cut[link]
	}
}

func (w *bootstrapWorld) heal() {
	w.say("calm")
	w.calm = true
	clear(w.cut)
	for _, m := range w.machines {
		if !m.up {
			w.boot(m)
		}
	}
}

// repeatInit repeats the operator's request while no cluster exists.
func (w *bootstrapWorld) repeatInit() {
	if w.expect == 0 && !slices.ContainsFunc(w.machines, func(m *bootstrapMachine) bool { return m.disk != nil }) {
		w.tell(w.machines[0])
	}
}

func (w *bootstrapWorld) settled() bool {
	for _, m := range w.machines {
		if m.disk == nil || m.disk.cluster != w.machines[0].disk.cluster {
			return false
		}
	}
	return true
}
