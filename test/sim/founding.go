package sim

import (
	"fmt"
	"slices"

	"shoal/ring"
)

// Foundings: machines start in any order, with the same command line and empty folders, crash, lose their folders and
// are cut off, and nothing may ever make two clusters of them. Ring maps are kept as who is in them; what follows after
// the founding (a map that is agreed by a majority) is taken for granted here: TestSeeds and package ring look at that.

// foundingFault is what a world of foundings did wrong.
type foundingFault struct {
	seed uint64
	what string
}

// foundings is one such world.
type foundings struct {
	rand     *random
	now      int64
	seq      int
	queue    []foundingEvent
	machines []*foundingMachine
	expect   int
	listed   int // the first so many are those that all are told to join
	cut      map[[2]int]bool
	clusters int
	loss     int // percent of messages
	late     int // percent that stay in a buffer, perhaps while their sender ends
	slow     int // mean delay, in ms
	patience int // how long a round waits for answers, in ms
	pace     int // most ms between two faults
	calm     bool
	trace    func(string)
	fault    string
}

// foundedMap is a ring map: a cluster, an epoch, and its members by machine.
type foundedMap struct {
	cluster, epoch int
	members        map[int]ring.NodeID
}

func (m *foundedMap) has(machine int, id ring.NodeID) bool {
	return m != nil && m.members[machine] == id
}

// foundingMachine is a machine with its folder, and the process on it.
type foundingMachine struct {
	index int
	id    ring.NodeID
	disk  *foundedMap // nil: an empty folder

	up    bool
	life  int
	f     *ring.Bootstrap
	round struct {
		number, open int
		promised     uint64
		maps         []foundedAt
	}
}

type foundedAt struct {
	machine int
	m       *foundedMap
}

type foundingKind int

const (
	foundAsk foundingKind = iota // a node begins a round
	foundQuestion
	foundAnswer
	foundLate // the round has taken long enough
	foundJoin // a node without a map asks a member to be taken in
	foundJoined
	foundFault
	foundRob // who has founded a cluster loses its folder before all have the map
)

type foundingEvent struct {
	at       int64
	seq      int
	kind     foundingKind
	from, to int
	life     int // of the process that it is for, or that asked
	round    int
	promised uint64
	word     ring.BootstrapMessage
	id       ring.NodeID
	m        *foundedMap
}

// runFounding runs one seed: trouble for a while, and then all must be members of one cluster.
func runFounding(seed uint64, trace func(string)) *foundingFault {
	w := &foundings{rand: newRandom(seed), cut: map[[2]int]bool{}, trace: trace}
	w.listed = w.rand.between(1, 5)
	w.expect = w.listed
	if w.rand.percent(15) {
		w.expect = 0 // an operator founds it
	}
	w.loss = []int{0, 5, 30}[w.rand.below(3)]
	w.late = []int{0, 5, 30}[w.rand.below(3)]
	w.slow = []int{1, 5, 20}[w.rand.below(3)]
	w.patience = []int{90, 90, 10_000}[w.rand.below(3)]
	w.pace = []int{30, 100, 400, 2000}[w.rand.below(4)]
	strangers := 0
	if w.rand.percent(20) {
		strangers = 1 // told to join the others, who are not told of it
	}
	for i := range w.listed + strangers {
		w.machines = append(w.machines, &foundingMachine{index: i, id: w.newID()})
	}
	for _, m := range w.machines {
		if w.rand.percent(80) {
			w.boot(m)
		}
	}
	told := w.expect > 0
	w.push(foundingEvent{at: int64(w.rand.between(1, 200)), kind: foundFault})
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
			w.insist()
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
	return &foundingFault{seed, w.fault}
}

func (w *foundings) say(format string, args ...any) {
	if w.trace != nil {
		w.trace(fmt.Sprintf("%6d ", w.now) + fmt.Sprintf(format, args...))
	}
}

func (w *foundings) newID() ring.NodeID { return ring.NodeID(w.rand.uint64() | 1) }

func (w *foundings) push(e foundingEvent) {
	w.seq++
	e.seq = w.seq
	w.queue = append(w.queue, e)
}

func (w *foundings) pop() foundingEvent {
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
func (w *foundings) send(e foundingEvent) {
	if w.cut[[2]int{e.from, e.to}] || e.from != e.to && !w.calm && w.rand.percent(w.loss) {
		return
	}
	e.at = w.now + w.rand.delay(w.slow)
	if !w.calm && w.rand.percent(w.late) {
		e.at += int64(w.rand.between(1, []int{1000, 8000}[w.rand.below(2)]))
	}
	w.push(e)
}

func (w *foundings) member(m *foundingMachine) ring.Member {
	return ring.Member{ID: m.id, Name: fmt.Sprint("n", m.index), Client: "a:1", Peer: "a:2", Weight: 1}
}

func (w *foundings) boot(m *foundingMachine) {
	m.up, m.f, m.round.open = true, nil, 0
	m.life++
	if m.disk == nil {
		m.f = ring.NewBootstrap(w.member(m), w.expect, 0)
	}
	w.push(foundingEvent{at: w.now + int64(w.rand.between(0, 20)), kind: foundAsk, to: m.index, life: m.life})
}

func (w *foundings) tell(m *foundingMachine) bool {
	if !m.up || m.f == nil {
		return m.disk != nil
	}
	w.say("an operator tells n%d to found", m.index)
	m.f.RequestInit()
	return true
}

func (w *foundings) step(e foundingEvent) {
	if e.kind == foundFault {
		w.trouble()
		return
	}
	m := w.machines[e.to]
	if !m.up || e.life != 0 && e.life != m.life {
		if e.kind == foundQuestion && e.from != e.to { // its address refuses
			w.send(foundingEvent{
				kind: foundAnswer, from: e.to, to: e.from, life: w.machines[e.from].life, round: e.round,
			})
		}
		return
	}
	switch e.kind {
	case foundAsk:
		w.ask(m)
	case foundQuestion:
		answer := foundingEvent{
			kind: foundAnswer, from: e.to, to: e.from, life: int(e.promised), round: e.round, id: m.id, m: m.disk,
		}
		if m.disk == nil {
			answer.word = m.f.Answer(w.now, e.word)
		}
		w.send(answer)
	case foundAnswer:
		w.hear(m, e)
	case foundLate:
		if e.round == m.round.number && m.f != nil {
			w.end(m)
		}
	case foundJoin:
		w.admit(m, e)
	case foundRob:
		if !w.calm {
			w.say("n%d is robbed", m.index)
			w.wipe(m)
			w.boot(m)
		}
	case foundJoined:
		w.install(m, e.m, e.promised)
	}
}

// ask begins a round, or has a member look whether its cluster is still there.
func (w *foundings) ask(m *foundingMachine) {
	w.push(foundingEvent{at: w.now + int64(w.rand.between(100, 300)), kind: foundAsk, to: m.index, life: m.life})
	if m.disk != nil {
		w.look(m)
		return
	}
	if m.round.open > 0 {
		return
	}
	m.round.number++
	m.round.open, m.round.maps, m.round.promised = w.listed, nil, m.f.Promised()
	word := m.f.StartRound(w.now)
	for i := range w.listed {
		w.send(foundingEvent{
			kind: foundQuestion, from: m.index, to: i, round: m.round.number, word: word, promised: uint64(m.life),
		})
	}
	w.push(foundingEvent{
		at: w.now + int64(w.patience), kind: foundLate, to: m.index, life: m.life, round: m.round.number,
	})
}

func (w *foundings) hear(m *foundingMachine, e foundingEvent) {
	if m.f == nil || e.round != m.round.number || m.round.open == 0 {
		return
	}
	switch {
	case e.m != nil:
		m.round.maps = append(m.round.maps, foundedAt{e.from, e.m})
	case e.id != 0:
		m.f.RecordAnswer(e.word)
	}
	m.round.open--
	if m.round.open == 0 {
		w.end(m)
	}
}

func (w *foundings) end(m *foundingMachine) {
	m.round.open, m.round.number = 0, m.round.number+1
	if len(m.round.maps) > 0 {
		x := m.round.maps[0]
		if x.m.has(m.index, m.id) {
			w.install(m, x.m, m.round.promised)
		} else {
			w.send(foundingEvent{kind: foundJoin, from: m.index, to: x.machine, id: m.id, promised: m.f.Promised()})
		}
		return
	}
	founders := endRound(m.f)
	if bug(BootstrapAlone) && len(m.f.Round()) == 0 {
		founders = []ring.Member{w.member(m)}
	}
	if founders == nil {
		return
	}
	w.clusters++
	made := &foundedMap{cluster: w.clusters, epoch: 1, members: map[int]ring.NodeID{}}
	for _, x := range founders {
		i := 0
		_, _ = fmt.Sscanf(x.Name, "n%d", &i)
		made.members[i] = x.ID
	}
	w.say("n%d founds cluster %d with %d members", m.index, made.cluster, len(founders))
	w.keep(m, made)
	if !w.calm && w.rand.percent(50) {
		w.push(foundingEvent{at: w.now + int64(w.rand.between(1, 300)), kind: foundRob, to: m.index, life: m.life})
	}
}

// endRound ends a round of a node. The planted bug: it is enough that all have followed it in one.
func endRound(f *ring.Bootstrap) []ring.Member {
	if bug(BootstrapInOneRound) {
		heard := f.Round()
		f.StartRound(0)
		for _, x := range heard {
			f.RecordAnswer(x)
		}
	}
	founders, _ := f.EndRound()
	return founders
}

// install takes a map that lists this node, if it still counts.
func (w *foundings) install(m *foundingMachine, made *foundedMap, promised uint64) {
	if m.f == nil || !made.has(m.index, m.id) {
		return
	}
	if !m.f.AcceptMap(promised) && !bug(LateMapAccepted) {
		return
	}
	w.say("n%d takes the map of cluster %d, epoch %d", m.index, made.cluster, made.epoch)
	w.keep(m, made)
}

func (w *foundings) keep(m *foundingMachine, made *foundedMap) {
	m.disk, m.f = made, nil
	// a stranger may be what is left of a cluster whose founders all lost their folders
	for _, x := range w.machines[:w.listed] {
		if x.disk != nil && x.disk.cluster != made.cluster && m.index < w.listed {
			w.fault = fmt.Sprintf("two clusters: n%d is a member of %d and n%d of %d",
				m.index, made.cluster, x.index, x.disk.cluster)
		}
	}
}

// admit takes a node in, or gives it the place that its machine had, if a majority of the members is there to agree.
func (w *foundings) admit(m *foundingMachine, e foundingEvent) {
	if m.disk == nil || m.disk.has(e.from, w.machines[e.from].id) { // the member that is to be replaced is not gone
		return
	}
	if !m.disk.has(e.from, e.id) {
		newest, holders := m.disk, []*foundingMachine(nil)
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
		next := &foundedMap{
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
	w.send(foundingEvent{
		kind: foundJoined, from: m.index, to: e.from, life: w.machines[e.from].life, m: m.disk, promised: e.promised,
	})
}

// look: a member that finds others in the places of a majority, and holds nothing, starts over; one that is behind
// catches up.
func (w *foundings) look(m *foundingMachine) {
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

func (w *foundings) wipe(m *foundingMachine) {
	m.disk, m.id, m.up, m.f = nil, w.newID(), false, nil
}

func (w *foundings) trouble() {
	if w.calm {
		return
	}
	w.push(foundingEvent{at: w.now + int64(w.rand.between(1, w.pace)), kind: foundFault})
	m := w.machines[w.rand.below(len(w.machines))]
	switch k := w.rand.below(10); {
	case !m.up:
		w.boot(m)
	case k < 3:
		w.say("n%d crashes", m.index)
		m.up, m.f = false, nil
	case k < 5:
		w.say("n%d loses its folder", m.index)
		w.wipe(m)
		if w.rand.percent(50) {
			w.boot(m)
		}
	case k < 8:
		link := [2]int{m.index, w.rand.below(len(w.machines))}
		w.cut[link] = link[0] != link[1] && !w.cut[link]
	}
}

func (w *foundings) heal() {
	w.say("calm")
	w.calm = true
	clear(w.cut)
	for _, m := range w.machines {
		if !m.up {
			w.boot(m)
		}
	}
}

// insist: an operator who finds no cluster tells a node again.
func (w *foundings) insist() {
	if w.expect == 0 && !slices.ContainsFunc(w.machines, func(m *foundingMachine) bool { return m.disk != nil }) {
		w.tell(w.machines[0])
	}
}

func (w *foundings) settled() bool {
	for _, m := range w.machines {
		if m.disk == nil || m.disk.cluster != w.machines[0].disk.cluster {
			return false
		}
	}
	return true
}
