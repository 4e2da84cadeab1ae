package coord

import (
	"strconv"
	"testing"

	"shoal/internal/runner"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// appender is a types.Scripts whose only script appends "+" to the key {k}a. If hurried is set, the script exceeds the
// limits of a short run.
type appender struct {
	hurried bool
	calls   *int
	reads   int // other keys that it touches first
}

func (x appender) Eval(s *types.Space, _ [][]byte, _ bool) types.Reply {
	*x.calls++
	if x.hurried {
		return types.Reply{Form: types.Error, Err: types.ErrLongScript}
	}
	for i := range x.reads {
		s.Has([]byte("{k}" + strconv.Itoa(i)))
	}
	return s.Do(types.Named("append"), []byte("{k}a"), [][]byte{[]byte("+")})
}

func (x appender) Call(s *types.Space, args [][]byte, readOnly bool) types.Reply {
	return x.Eval(s, args, readOnly)
}

type directHost struct{}

func (directHost) Exclusive(f func()) { f() }
func (directHost) Prefetch(wire.Ref)  {}
func (directHost) Pause() error       { return nil }

// longCluster is a cluster in which every script is long-running.
type longCluster struct {
	*cluster
	shortRuns int
}

func newLongCluster(t *testing.T) *longCluster {
	x := &longCluster{cluster: newCluster(t)}
	for _, m := range x.machines {
		m.cfg.Travel, m.Eval.runner.Rules.Scripts = wire.UsualTravel, appender{hurried: true, calls: &x.shortRuns}
	}
	x.group(a, "OK", "set {k}a v")
	return x
}

func scriptOn(key string) wire.Op {
	args := [][]byte{[]byte("script"), []byte("1"), []byte(key)}
	return wire.Op{Code: types.Named("eval"), Key: args[2], Args: args}
}

// execute executes the only run that has been emitted.
func (x *longCluster) execute() *runner.LongRun {
	x.t.Helper()
	if len(x.runs) != 1 {
		x.t.Fatalf("%d runs have been emitted", len(x.runs))
	}
	r := x.runs[0]
	x.runs = nil
	r.Execute(appender{calls: new(int)}, directHost{})
	return r
}

func (x *longCluster) ran(at int, r *runner.LongRun) {
	r.Finish(x.now, false)
	x.settle()
}

// writeBeside sets {k}a at a coordinator that ignores the lock of the preferred one.
func (x *longCluster) writeBeside(at int, value string) {
	set := wire.Op{Code: types.Named("set"), Key: []byte("{k}a"), Args: [][]byte{[]byte(value)}}
	set.Slot = ring.SlotOf(set.Key)
	x.machines[at].coordinate(&set, origin{token: 1 << 40, handedOver: true, deadline: x.now + 1000})
	x.settle()
}

// declineAsEarlierRelease answers the request that a node has forwarded as an earlier release would.
func (x *longCluster) declineAsEarlierRelease(at int) {
	m := x.machines[at]
	p := m.ops.first()
	m.Step(x.now, p.forward.target, []wire.Message{{
		Kind: wire.MsgResult, ID: p.id,
		Result: &wire.Result{Status: wire.Failed, Form: types.Error, Err: types.ErrLongScript},
	}})
	x.settle()
}

func TestALongScriptOutlastsDeadlinesAndIsRenumbered(t *testing.T) {
	x := newLongCluster(t)
	script := x.begin(d, scriptOn("{k}a"))
	r := x.execute()
	write := x.begin(b, groupOp(nil, "append {k}a w"))
	for range 50 {
		x.wait(100)
	}
	x.expect(x.do(b, groupOp(nil, "set {other}a 1")), wire.OK)
	x.group(c, "v", "get {k}a")
	x.ran(a, r)
	x.ends(script, wire.OK)
	x.ends(write, wire.OK)
	x.group(c, "v+w", "get {k}a")
	if rep := x.stores[b].replica; rep.Clock.Base(x.stores[a].replica.ActorID) != 4 {
		t.Errorf("four writes have left the clock %v", rep.Clock)
	}
}

func TestALargeCommitExtendsTheDeadlinesOfWaitingWrites(t *testing.T) {
	x := newLongCluster(t)
	script, write := x.begin(d, scriptOn("{k}a")), x.begin(d, groupOp(nil, "append {k}a w"))
	r := x.runs[0]
	r.Execute(appender{calls: new(int), reads: 20_000}, directHost{})
	x.ran(a, r)
	x.now += 2500 // the commit stalls the coordinator
	x.machines[d].Tick(x.now)
	x.wait(0)
	x.ends(script, wire.OK)
	x.ends(write, wire.OK)
}

func TestALongScriptRunsAgainIfItsRowsChange(t *testing.T) {
	for changes, want := range map[int]wire.Status{1: wire.OK, maxLongRuns: wire.TryAgain} {
		x := newLongCluster(t)
		script := x.begin(a, scriptOn("{k}a"))
		for i := range changes {
			r := x.execute()
			x.writeBeside(b, strconv.Itoa(i))
			x.ran(a, r)
		}
		value := strconv.Itoa(changes - 1)
		if want == wire.OK {
			x.ran(a, x.execute())
			value += "+"
		}
		x.ends(script, want)
		x.group(c, value, "get {k}a")
	}
}

// The runs have ended, and their operation waits at its second barrier when the map arrives.
func TestAReorderOfTheOwnersUsesUpNoRunOfALongScript(t *testing.T) {
	x := newLongCluster(t)
	script := x.begin(a, scriptOn("{k}a"))
	for i := range maxLongRuns + 1 {
		x.execute().Finish(x.now, false)
		x.owned([][]int{{a, c, b}, {a, b, c}}[i%2]...)
	}
	x.ran(a, x.execute())
	x.ends(script, wire.OK)
	x.group(c, "v+", "get {k}a")
}

func TestLongScriptsOfDifferentSlotsTakeTurns(t *testing.T) {
	x := newLongCluster(t)
	first, second := x.begin(a, scriptOn("{k}a")), x.begin(a, scriptOn("{other}a"))
	x.ran(a, x.execute())
	x.ends(first, wire.OK)
	x.ran(a, x.execute())
	if got := x.done[second].Err; got != types.ErrCrossSlot {
		t.Errorf("the second script returns %q", got)
	}
}

// When a lock ends, the scripts that waited for it are admitted together. Only one of them may waste a short run.
func TestScriptsLetALongOnePass(t *testing.T) {
	x := newLongCluster(t)
	for range 5 {
		x.begin(a, scriptOn("{k}a"))
	}
	for i := 1; i <= 5; i++ {
		if x.shortRuns != i {
			t.Fatalf("%d short runs before long run %d", x.shortRuns, i)
		}
		x.ran(a, x.execute())
	}
	x.group(b, "v+++++", "get {k}a")
}

// A second coordinator would not isolate the script from the writes that the first one accepts.
func TestALongWriteIsRefusedIfItsCoordinatorIsOfAnEarlierRelease(t *testing.T) {
	for _, at := range []int{b, d} {
		x := newLongCluster(t)
		x.held[[2]int{at, a}] = true
		script := x.begin(at, scriptOn("{k}a"))
		x.declineAsEarlierRelease(at)
		if r := x.done[script]; r.Status != wire.TryAgain || r.Err != errLongEarlier || len(x.runs) > 0 {
			t.Errorf("node %d returns %+v after %d runs", at, r, len(x.runs))
		}
	}
}
