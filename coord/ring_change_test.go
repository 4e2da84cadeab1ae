package coord

import (
	"slices"
	"testing"

	"shoal/internal/wire"
	"shoal/ring"
)

// owned installs a map in which these nodes own the partition.
func (x *cluster) owned(by ...int) {
	next := *x.machines[a].ring
	next.Owners = [][]ring.NodeID{nil}
	for _, n := range by {
		next.Owners[0] = append(next.Owners[0], x.ids[n])
	}
	for _, m := range x.machines {
		m.Install(x.now, &next)
	}
	x.settle()
}

// A coordinator loses its position while its copies are in transit, and regains it before any acknowledgement. Its own
// copy still counts.
func TestACoordinatorThatIsAnOwnerAgainCounts(t *testing.T) {
	x := newCluster(t)
	x.machines[a].cfg.Strict = true
	x.held[[2]int{a, b}], x.held[[2]int{a, c}], x.held[[2]int{a, d}] = true, true, true
	id := x.begin(a, plainSet("v"))
	x.owned(b, c, d)
	x.owned(b, a)
	x.expectOpen(id)
	x.answer(a, b, wire.Message{Kind: wire.MsgAck})
	if r, ok := x.done[id]; !ok || r.Status != wire.OK {
		t.Fatalf("ended: %v, status %d", ok, r.Status)
	}
}

// A delta is buffered on the owner that forwarded the write. Meanwhile the coordinator loses its position, so its copy
// no longer counts.
func TestACopyThatWaitedCountsByTheNewestMap(t *testing.T) {
	for _, moves := range []bool{false, true} {
		x := filled(t, "hset")
		x.held[[2]int{a, b}] = true
		x.begin(a, op("hset", "b misses it", "v"))
		x.held[[2]int{a, b}] = false
		x.machines[b].Exec(x.now, 77, []wire.Op{op("hset", "new", "v")})
		x.hand(b, a)
		x.hand(a, b) // b asks for all of it
		x.expectOpen(77)
		if moves {
			next := *x.machines[b].ring
			next.Owners = [][]ring.NodeID{{x.ids[b], x.ids[c], x.ids[d]}}
			x.machines[b].Install(x.now, &next)
			x.held[[2]int{b, c}], x.held[[2]int{b, d}] = true, true
		}
		x.settle()
		if r, ok := x.done[77]; ok == moves || ok && r.Status != wire.OK {
			t.Errorf("moves: %v, ended: %v, status %d", moves, ok, r.Status)
		}
	}
}

func TestARemovedNodeLeavesNoOutbox(t *testing.T) {
	x := newCluster(t)
	x.expect(x.do(a, plainSet("v")), wire.OK)
	m := x.machines[a]
	hasOutbox := func(n int) bool {
		return slices.ContainsFunc(m.Effects().Peers, func(o Outbox) bool { return o.To == x.ids[n] })
	}
	if !hasOutbox(b) || !hasOutbox(c) {
		t.Fatal("the write has not used the outboxes of both other owners")
	}
	next := *m.ring
	next.Owners = [][]ring.NodeID{{x.ids[a], x.ids[b], x.ids[d]}}
	next.Members = slices.DeleteFunc(slices.Clone(next.Members), func(o ring.Member) bool { return o.ID == x.ids[c] })
	m.Install(x.now, &next)
	m.Reset()
	if !hasOutbox(b) || hasOutbox(c) {
		t.Errorf("the member has an outbox: %v, the removed node has one: %v", hasOutbox(b), hasOutbox(c))
	}
}

// The other owner has just been given its position, and does not serve it yet when a flush asks for its clock.
func TestAFlushWaitsForAnOwnerThatIsTakingOver(t *testing.T) {
	x := newCluster(t)
	next := *x.machines[a].ring
	next.Owners, next.Prior = [][]ring.NodeID{{x.ids[a], x.ids[b]}}, [][]ring.NodeID{{0, x.ids[c]}}
	for _, m := range x.machines {
		m.Install(x.now, &next)
	}
	x.stores[b].replica.Syncing = true
	id := x.begin(a, wire.Op{Code: wire.OpFlush})
	x.stores[b].replica.Syncing = false
	x.wait(20)
	x.ends(id, wire.OK)
}

// The owners change while a forwarded write is in flight, so its result waits for another write round. By then the
// frame that brought the result has been reused.
func TestATakenOverWriteKeepsItsOwnCopyOfTheResult(t *testing.T) {
	x := newCluster(t)
	x.expect(x.do(a, plainSet("old")), wire.OK)
	coordinator, forwarder := x.machines[a], x.machines[b]
	forwarder.Exec(x.now, 77, []wire.Op{op("getset", "new")})
	next := *forwarder.ring
	next.Owners = [][]ring.NodeID{{x.ids[b], x.ids[c], x.ids[d]}}
	forwarder.Install(x.now, &next)
	x.hand(b, a)
	x.hand(a, b) // the quorum read
	x.hand(b, a)
	var frame []wire.Message
	for _, o := range coordinator.Effects().Peers {
		if o.To == x.ids[b] {
			frame = lasting(o.Items)
		}
	}
	coordinator.Reset()
	if len(frame) != 1 || frame[0].Kind != wire.MsgWritten {
		t.Fatalf("the coordinator sent %+v", frame)
	}
	forwarder.Step(x.now, x.ids[a], frame)
	if !forwarder.Retains() {
		clear(frame[0].Result.Value)
	}
	x.settle()
	if r := x.done[77]; r.Status != wire.OK || string(r.Value) != "old" {
		t.Fatalf("status %d, value %q", r.Status, r.Value)
	}
}
