package coord

import (
	"fmt"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/script"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

const (
	addJob  = `local id = redis.call('incr', KEYS[1]) redis.call('set', KEYS[1] .. id, 'job') return id`
	lastJob = `return redis.call('get', KEYS[1] .. (redis.call('get', KEYS[1]) or 0))`
)

// countedScripts counts the runs of scripts. If lists is set, they behave as if they listed keys.
type countedScripts struct {
	types.Scripts
	runs  int
	lists bool
}

func (c *countedScripts) Eval(s *types.Space, args [][]byte, readOnly bool) types.Reply {
	c.runs++
	if c.lists && !s.NeedCurrent() {
		return types.Reply{Form: types.Error, Err: "void"}
	}
	return c.Scripts.Eval(s, args, readOnly)
}

func (x *cluster) countScripts() *countedScripts {
	scripts := &countedScripts{
		Scripts: &script.Evaluator{Compile: script.Compile, Limits: script.Limits{Steps: 1000, Bytes: 1 << 20}},
	}
	for _, m := range x.machines {
		m.Eval.runner.Rules.Scripts = scripts
	}
	return scripts
}

func jobOp(name, text string) wire.Op {
	o := op(name, text, "1", "{k}")
	o.Key = o.Args[2]
	return o
}

// catchUp does what an incremental sync would, and reports its end.
func (x *cluster) catchUp(at, from int) {
	rep := &x.stores[at].replica
	for key, row := range x.stores[from].rows {
		ref := wire.Ref{Key: []byte(key)}
		own, _ := x.stores[at].Look(ref)
		admitted := rep.Admit(own, row)
		x.stores[at].Put(ref, admitted.Row, admitted.Fresh)
	}
	rep.Clock.Union(&x.stores[from].replica.Clock)
	x.machines[at].Fetched(x.now, 0, x.ids[from])
	x.settle()
}

// behind returns a cluster whose first owner lacks three jobs that the others added without it.
func behind(t *testing.T) (*cluster, *countedScripts) {
	x := newCluster(t)
	scripts := x.countScripts()
	x.down(a)
	for range 3 {
		x.expect(x.do(b, jobOp("eval", addJob)), wire.OK)
	}
	for i := b; i <= d; i++ {
		x.machines[a].Up(x.ids[i])
		x.machines[i].Up(x.ids[a])
	}
	scripts.runs = 0
	return x, scripts
}

func TestScriptsOfOneTickShareAClockRequestAndRunOnce(t *testing.T) {
	x := newCluster(t)
	scripts := x.countScripts()
	for token := range uint64(8) {
		x.machines[a].Exec(x.now, 100+token, []wire.Op{jobOp("eval", addJob)})
	}
	if out := x.machines[a].Effects().Peers; len(out) != 1 || len(out[0].Items) != 1 {
		t.Fatalf("requests: %+v", out)
	}
	x.settle()
	for token := range uint64(8) {
		if r := x.done[100+token]; r.Status != wire.OK || r.Int != int64(token)+1 {
			t.Errorf("script %d: %+v", token, r)
		}
	}
	if scripts.runs != 8 || len(x.machines[a].barrier.requests.open) > 0 {
		t.Fatalf("%d runs, %d open requests", scripts.runs, len(x.machines[a].barrier.requests.open))
	}
}

func TestAScriptDoesNotUseAClockThatWasRequestedBeforeItArrived(t *testing.T) {
	x := newCluster(t)
	x.countScripts()
	x.machines[a].Exec(x.now, 101, []wire.Op{jobOp("eval", addJob)})
	x.hand(a, b)
	x.machines[a].Exec(x.now, 102, []wire.Op{jobOp("eval", addJob)})
	x.hand(b, a)
	if n := x.stores[a].replica.Seq; n != 2 {
		t.Fatalf("%d dots, want those of one script", n)
	}
	x.settle()
	x.ends(102, wire.OK)
}

func TestACoordinatorThatIsBehindSyncsBeforeItRunsAScript(t *testing.T) {
	x, scripts := behind(t)
	var fetched []ring.NodeID
	x.machines[a].Buffer.Fetch = func(_ int64, _ ring.Partition, peer ring.NodeID) bool {
		fetched = append(fetched, peer)
		return true
	}
	id := x.begin(a, jobOp("eval", addJob))
	if _, ended := x.done[id]; ended || scripts.runs > 0 || len(fetched) != 1 || fetched[0] != x.ids[b] {
		t.Fatalf("ended: %v, %d runs, synced from %v", ended, scripts.runs, fetched)
	}
	x.catchUp(a, b)
	if r := x.done[id]; r.Int != 4 || scripts.runs != 1 {
		t.Fatalf("%+v after %d runs", r, scripts.runs)
	}
}

func TestKeysAreReadOneByOneWhereTheBarrierCannotBePassed(t *testing.T) {
	for name, hinder := range map[string]func(*cluster){
		"a large backlog": func(x *cluster) {
			x.machines[a].Buffer.Fetch = func(int64, ring.Partition, ring.NodeID) bool { return false }
		},
		"not in sync": func(x *cluster) { x.inSync[a] = false },
	} {
		x, _ := behind(t)
		hinder(x)
		if r := x.do(a, jobOp("eval", addJob)); r.Status != wire.OK || r.Int != 4 {
			t.Errorf("%s: %+v", name, r)
		}
	}
}

func TestAScriptThatListsKeysWaitsForTheBacklog(t *testing.T) {
	for _, syncs := range []bool{true, false} {
		x, scripts := behind(t)
		scripts.lists = true
		id := x.begin(a, jobOp("eval", addJob))
		x.wait(500)
		if _, ended := x.done[id]; ended {
			t.Fatalf("%+v", x.done[id])
		}
		if syncs {
			x.catchUp(a, b)
			x.ends(id, wire.OK)
		} else {
			x.wait(500)
			x.ends(id, wire.TryAgain)
		}
	}
}

// The last job is on the coordinator alone when the script reads it.
func TestAScriptThatWritesNothingRunsOnceAndLeavesItsRowsOnAQuorum(t *testing.T) {
	for _, name := range []string{"eval", "eval_ro"} {
		x := newCluster(t)
		scripts := x.countScripts()
		x.machines[a].Exec(x.now, 101, []wire.Op{jobOp("eval", addJob)})
		x.hand(a, b)
		x.hand(b, a)
		x.machines[a].Reset() // the copies are lost
		scripts.runs = 0
		if r := x.do(a, jobOp(name, lastJob)); string(r.Value) != "job" || scripts.runs != 1 {
			t.Fatalf("%s: %+v after %d runs", name, r, scripts.runs)
		}
		if x.stores[b].rows["{k}1"].Empty() {
			t.Fatalf("%s returned a value that one owner holds", name)
		}
	}
}

func TestAReadOnlyScriptTakesOneRoundTripOnAnyOwner(t *testing.T) {
	x := newCluster(t)
	x.countScripts()
	x.do(a, jobOp("eval", addJob))
	for at := a; at <= c; at++ {
		x.sent = 0
		if r := x.do(at, jobOp("eval_ro", lastJob)); string(r.Value) != "job" || x.sent != 2 {
			t.Errorf("at %d: %+v after %d messages", at, r, x.sent)
		}
	}
}

// An owner that withholds replies, or runs an earlier release, does not set FlagRevealable.
func TestAClockConfirmsRowsOnlyIfTheyMayBeRevealed(t *testing.T) {
	var clock causal.Clock
	clock.Add(causal.Dot{Actor: 1, Seq: 1})
	s := barrierState{clocks: []ownerClock{{1, &clock, false}, {2, &clock, true}}}
	for seq, want := range map[uint64]string{1: "100", 2: "0"} {
		rows := []wire.KeyRow{{Row: causal.Row{Vector: causal.Vector{{Actor: 1, Seq: seq}}}}}
		if got := fmt.Sprintf("%b", s.holders(rows)); got != want {
			t.Errorf("dot %d is held by %s, want %s", seq, got, want)
		}
	}
}

func TestTheBarrierTurnsToAnotherOwner(t *testing.T) {
	for _, disconnects := range []bool{true, false} {
		x := newCluster(t)
		x.countScripts()
		x.held[[2]int{a, b}] = true
		id := x.begin(a, jobOp("eval", addJob))
		if disconnects {
			x.down(b)
		}
		x.wait(10)
		x.wait(10)
		x.ends(id, wire.OK)
		x.wait(10)
		if len(x.machines[a].barrier.requests.open) > 0 {
			t.Fatal("the unanswered request is kept")
		}
	}
}

// A script that writes nothing may fail or run again until a quorum holds the rows that it has read.
func TestAScriptThatOnlyPublishesDoesSoWhenItSucceeds(t *testing.T) {
	for _, confirmed := range []bool{true, false} {
		x := newCluster(t)
		m := x.machines[a]
		x.countScripts()
		m.Exec(x.now, 101, []wire.Op{withKey("{k}", plainSet("v"))})
		m.Reset() // the copies are lost
		m.Exec(x.now, 102, []wire.Op{jobOp("eval", `return redis.call('publish', 'news', redis.call('get', KEYS[1]))`)})
		x.hand(a, b) // the barrier
		x.hand(b, a)
		x.hand(a, b) // the read round
		x.hand(b, a)
		published, want, status := len(m.Effects().Events), 0, wire.ClusterDown
		if confirmed {
			want, status = 1, wire.OK
			x.hand(a, b) // the write-back
			x.hand(b, a)
		} else {
			m.Reset()
			m.Tick(x.now + 1000)
		}
		published += len(m.Effects().Events)
		x.settle()
		x.ends(102, status)
		if published != want {
			t.Errorf("status %d with %d messages", status, published)
		}
	}
}
