package coord

import (
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// A transaction or script that writes one key saves the acknowledgement, as a plain write does.
func TestAGroupThatWritesOneKeyIsAnsweredWithItsRow(t *testing.T) {
	x := newCluster(t)
	one := x.items(b, groupOp(nil, "set {k}a 1", "get {k}b"))
	for i, s := range x.stores[:3] {
		if v := s.rows["{k}a"].Versions; len(v) != 1 || string(v[0].Payload) != "1" {
			t.Errorf("owner %d holds %+v", i, v)
		}
	}
	if two := x.items(b, groupOp(nil, "set {k}a 2", "set {k}b 2")); one != two-2 {
		t.Errorf("%d messages for one key, and %d for two", one, two)
	}
	x.group(b, "2 OK", "get {k}a", "set {k}b 3") // the written key is not the operation's own
	x.group(c, "2 3", "get {k}a", "get {k}b")
}

func TestAGroupWhoseForwarderCannotStoreItsRowIsUncertain(t *testing.T) {
	x := newCluster(t)
	x.stores[b].corrupted = map[string]bool{"{k}a": true}
	x.expect(x.do(b, groupOp(nil, "set {k}a 1")), wire.Uncertain)
}

const limiter = `local n = redis.call('incr', KEYS[1])
	if n == 1 then redis.call('pexpire', KEYS[1], 60000) end return n`

// newScriptCluster returns a cluster that runs scripts, and whose nodes have announced a level to each other.
func newScriptCluster(t *testing.T, level ring.Level) *cluster {
	x := newCluster(t)
	x.countScripts()
	for _, m := range x.machines {
		for _, id := range x.ids {
			m.Levels.Set(id, level)
		}
	}
	return x
}

// The first call creates the key, so it is a vote. The forwarding owner's copy is the second vote, unless that owner
// runs an earlier release.
func TestAScriptThatCreatesOneKeyIsAnsweredWithItsRow(t *testing.T) {
	const barrier = 2 // messages; a lease saves them
	for level, want := range map[ring.Level]int{ring.Level3: 3, ring.Level3 - 1: 5} {
		x := newScriptCluster(t, level)
		first, second := x.items(b, jobOp("eval", limiter)), x.items(b, jobOp("eval", limiter))
		if first != want+barrier || second != 3+barrier {
			t.Errorf("level %d: %d messages for a new key, and %d for an existing one", level, first, second)
		}
		if r := x.do(c, jobOp("eval", limiter)); r.Int != 3 {
			t.Errorf("level %d: the third call returns %+v", level, r)
		}
	}
}

// refusedByForwarder runs a lock script through B, which receives a version of another actor just before the result.
func refusedByForwarder(t *testing.T, v causal.Version) (*cluster, wire.Result) {
	const lock = `if redis.call('exists', KEYS[1]) == 1 then return 0 end redis.call('set', KEYS[1], 'mine') return 1`
	x := newScriptCluster(t, ring.Level3)
	x.machines[b].Exec(x.now, 1, []wire.Op{jobOp("eval", lock)})
	for _, from := range []int{b, a, b, c} { // the request and the read barrier
		x.relayOnce(from)
	}
	v.Dot = causal.Dot{Actor: 99, Seq: 1}
	x.stores[b].Put(wire.Ref{Key: []byte("{k}")}, causal.Row{}.Add(v), []causal.Dot{v.Dot})
	x.settle()
	if n := x.machines[b].Stats.LostVotes; n != 1 {
		t.Fatalf("B has lost %d votes", n)
	}
	return x, x.done[1]
}

// relayOnce delivers what one node has to send, and nothing that follows from it.
func (x *cluster) relayOnce(from int) {
	for _, o := range x.machines[from].Effects().Peers {
		x.machines[x.index(o.To)].Step(x.now, x.ids[from], lasting(o.Items))
	}
	x.machines[from].Reset()
}

func TestAForwarderThatHoldsARivalWithdrawsTheScript(t *testing.T) {
	x, r := refusedByForwarder(t, causal.Version{Kind: causal.KindString, Payload: []byte("rival"), HLC: 1})
	if r.Status != wire.OK || r.Int != 0 {
		t.Errorf("the result is %+v", r)
	}
	for i, s := range x.stores[:3] {
		if row := s.rows["{k}"]; row.LiveCount(x.now) != 1 || string(row.Visible(x.now).Payload) != "rival" {
			t.Errorf("owner %d holds %+v", i, row)
		}
	}
}

// The coordinator has collected an old tombstone that the forwarder still holds.
func TestAForwarderThatHoldsGarbageVotesAgain(t *testing.T) {
	if _, r := refusedByForwarder(t, causal.Version{Kind: causal.KindTombstone, HLC: 1}); r.Int != 1 {
		t.Errorf("the result is %+v", r)
	}
}

// Another client has taken and released the lock meanwhile.
func TestAForwarderThatHoldsANewerTombstoneIsUncertain(t *testing.T) {
	x, r := refusedByForwarder(t, causal.Version{Kind: causal.KindTombstone, HLC: 1 << 62})
	x.expect(r, wire.Uncertain)
}

func TestAPatchMayAnswerAForwarderThatIsNoLongerAnOwner(t *testing.T) {
	x := newCluster(t)
	x.held[[2]int{b, a}] = true
	id := x.begin(b, plainSet("v"))
	next := *x.machines[b].ring
	next.Epoch++
	next.Owners = [][]ring.NodeID{{x.ids[a], x.ids[d], x.ids[c]}}
	x.machines[b].Install(x.now, &next)
	base, dot := causal.Dot{Actor: 9, Seq: 1}, causal.Dot{Actor: 9, Seq: 2}
	patch := causal.Row{
		Vector: causal.Vector{dot}, Versions: []causal.Version{{Dot: dot, Kind: causal.KindString}},
		Delta: &causal.Delta{Kind: causal.KindString, From: causal.Vector{base}},
	}
	x.answer(b, a, wire.Message{Kind: wire.MsgWritten, ActorID: 9, Row: patch, Result: &wire.Result{}})
	x.wait(3000)
	x.ends(id, wire.Uncertain)
}

// A retired replica takes no copy of another write, and so lacks the predecessor of the delta that it would get.
func TestAPushSucceedsWhileItsForwarderGivesUpItsPosition(t *testing.T) {
	x := filled(t, "rpush")
	planned := *x.machines[b].ring
	planned.Epoch++
	planned.Next = [][]ring.NodeID{{x.ids[a], x.ids[c]}}
	x.machines[b].Install(x.now, &planned)
	for _, at := range []int{a, b} {
		x.token++
		x.machines[at].Exec(x.now, x.token, []wire.Op{op("rpush", "job")})
	}

	moved := planned
	moved.Epoch++
	moved.Owners, moved.Next = planned.Next, nil
	replica := x.stores[b].Replica(0)
	replica.Syncing, replica.Learner = true, causal.LearnerRetired
	x.machines[b].Install(x.now, &moved)
	x.settle()
	x.wait(3000)
	x.ends(x.token, wire.OK)
}
