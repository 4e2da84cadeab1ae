package admin

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"shoal/internal/causal"
	"shoal/internal/member"
	"shoal/internal/strong"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
	"shoal/test/bubble"
)

const switchedDB = 1

// switchFault is the fault injected into one of a Switcher's calls.
type switchFault string

const (
	noFault      switchFault = "no fault"
	refusedOnce  switchFault = "the call is refused"
	lostAnswer   switchFault = "the call takes effect, and its answer is lost"
	delayedWrite switchFault = "the call times out, and takes effect later"
	longOutage   switchFault = "calls of this kind fail for ten minutes"
	crash        switchFault = "the node restarts"
	cancellation switchFault = "the operator cancels the switch"
	recovery     switchFault = "the new Raft group is recovered without its keys"
)

// keySet holds stored keys. The value of each is its name.
type keySet map[string]bool

// switchWorld is a cluster as a Switcher sees it: its Membership, Peers, RowStore and Settler. It injects one fault.
// After every change, the side that serves clients, or will again after a cancellation, must have all keys and no
// other.
type switchWorld struct {
	Membership // for the methods that a Switcher does not use
	Peers      // likewise
	t          *testing.T
	ring       *ring.Map
	switcher   *Switcher
	stop       context.CancelFunc

	keys     keySet // of the database
	sides    map[wire.Side]keySet
	unsynced bool // the merging side has writes that a power failure could lose
	lagging  bool // a voter lacks writes of the strong side
	open     int  // snapshots
	delayed  []wire.Op
	lateMap  *ring.Map // decided at lateFrom, unless another is first
	lateFrom time.Time

	fault     switchFault
	faultAt   int
	calls     []string
	down      string // the kind of calls that fail
	downUntil time.Time
	random    uint64
}

func storedKey(db int, name string) string { return string(ring.InDatabase(db, []byte(name))) }

// neighbor is a key of another database in the same partition.
var neighbor = storedKey(0, "neighbor")

func newSwitchWorld(t *testing.T, mode ring.Mode, fault switchFault, at int) *switchWorld {
	w := &switchWorld{t: t, keys: keySet{}, fault: fault, faultAt: at}
	for i := range batchOps + 2 {
		w.keys[storedKey(switchedDB, fmt.Sprint("k", i))] = true
	}
	source, target := wire.MergingSide, wire.StrongSide
	if mode == ring.BecomingMerging {
		source, target = target, source
	}
	w.sides = map[wire.Side]keySet{source: maps.Clone(w.keys), target: {storedKey(switchedDB, "left over"): true}}
	w.sides[wire.MergingSide][neighbor] = true
	self := ring.Member{ID: 1, Name: "n1", Client: "n1:1", Peer: "n1:2", Weight: 1}
	first := ring.NewMap(ring.ClusterID{1}, [32]byte{}, 1, 4, self).AtLevel(ring.Level3)
	w.ring = first.WithModes(ring.Modes{switchedDB: {Mode: mode, Generation: 7}})
	w.start()
	return w
}

// start runs a new Switcher. It inherits only the ring map from the previous one.
func (w *switchWorld) start() {
	ctx, stop := context.WithCancel(w.t.Context())
	w.stop = stop
	w.switcher = &Switcher{
		Operator: &Operator{
			Self: w.ring.Members[0], Membership: w, Peers: w, Settler: Settler{Map: w.Map, Ask: w.settle},
			Random: func() uint64 { w.random++; return w.random },
		},
		Rows: w, Log: slog.New(slog.DiscardHandler),
		Go: func(f func(context.Context)) { go f(ctx) },
	}
	w.switcher.Install(w.ring)
}

func (w *switchWorld) mode() ring.DatabaseMode { return w.ring.Modes()[switchedDB] }

// call records a call, and returns its fault: noFault, refusedOnce, lostAnswer or delayedWrite.
func (w *switchWorld) call(kind string) switchFault {
	w.calls = append(w.calls, kind)
	if len(w.calls) != w.faultAt {
		if kind == w.down && time.Now().Before(w.downUntil) {
			return refusedOnce
		}
		return noFault
	}
	switch x := w.mode(); w.fault {
	case longOutage:
		w.down, w.downUntil = kind, time.Now().Add(10*time.Minute)
		return refusedOnce
	case crash:
		w.stop()
		time.AfterFunc(time.Minute, func() {
			synctest.Wait() // so that the race detector knows that the previous Switcher has ended
			w.start()
		})
		return lostAnswer
	case cancellation:
		if x.Mode.Switching() {
			w.setMode(reversed(x, 1<<30))
		}
	case recovery:
		if x.Mode == ring.BecomingStrong {
			x.Generation++
			clear(w.sides[wire.StrongSide])
			w.setMode(x)
		}
	default:
		return w.fault
	}
	return noFault
}

func (w *switchWorld) setMode(x ring.DatabaseMode) {
	w.install(w.ring.WithModes(ring.Modes{switchedDB: x}))
}

func (w *switchWorld) install(m *ring.Map) {
	was := w.mode()
	w.ring = m
	if was.Mode == ring.BecomingMerging && w.mode().Mode == ring.Merging && w.unsynced {
		w.t.Errorf("the Raft group is deleted before the copy is durable, after %q", w.calls)
	}
	if was.Mode == ring.BecomingStrong && w.mode().Mode == ring.Strong && w.lagging {
		w.t.Errorf("the database is strong before all voters have the copy, after %q", w.calls)
	}
	if was.Mode == ring.Strong && was.Attempt != 0 && w.mode().Attempt == 0 && w.unsynced {
		w.t.Errorf("the switch ends before its deletions are durable, after %q", w.calls)
	}
	if w.mode().Mode == ring.Merging {
		clear(w.sides[wire.StrongSide])
	}
	w.check()
	w.switcher.Install(m)
}

func (w *switchWorld) check() {
	merging := maps.Clone(w.sides[wire.MergingSide])
	delete(merging, neighbor)
	serving := merging
	if mode := w.mode().Mode; mode == ring.Strong || mode == ring.BecomingMerging {
		serving = w.sides[wire.StrongSide]
	}
	if !maps.Equal(serving, w.keys) || !w.sides[wire.MergingSide][neighbor] {
		w.t.Errorf("in mode %v the database has %d keys instead of %d, or its neighbor is lost, after %q",
			w.mode().Mode, len(serving), len(w.keys), w.calls)
	}
}

func (w *switchWorld) Map() *ring.Map {
	if m := w.lateMap; m != nil && m.Epoch == w.ring.Epoch+1 && !time.Now().Before(w.lateFrom) {
		w.install(m)
	}
	return w.ring
}

func (w *switchWorld) Live(ring.NodeID) bool   { return true }
func (w *switchWorld) Withdraw(*ring.Map) bool { return false }

var errInjected = errors.New("injected failure")

func (w *switchWorld) Propose(m *ring.Map, plan Planner) error {
	fault := w.call("propose")
	if fault == refusedOnce || m != w.ring {
		return errInjected
	}
	next, err := plan(m, nil)
	switch {
	case err != nil:
		return err
	case fault == delayedWrite:
		w.lateMap, w.lateFrom = next, time.Now().Add(agreeTimeout+time.Microsecond)
	default:
		w.install(next)
	}
	return nil
}

func (w *switchWorld) settle(members []ring.Member, q SettleRequest) (map[ring.NodeID]member.Obstacle, bool) {
	if w.call("settle") != noFault {
		return nil, true
	}
	if q.Step == settleSteps[len(settleSteps)-1] {
		w.unsynced = w.unsynced && !q.Fsync
	}
	return map[ring.NodeID]member.Obstacle{members[0].ID: {}}, true
}

func (w *switchWorld) Exec(ops []wire.Op) []wire.Result {
	if w.mode().Attempt != 0 && len(w.delayed) > 0 && ops[0].Attempt != w.delayed[0].Attempt {
		defer w.applyDelayed() // behind the first write of the next attempt
	}
	fault, results := w.call(fmt.Sprint("exec ", ops[0].Code, " on side ", ops[0].Side)), make([]wire.Result, len(ops))
	for i, op := range ops {
		switch {
		case fault == noFault || i < len(ops)/2:
			results[i] = w.apply(op)
		case fault == refusedOnce:
			results[i].Status = wire.TryAgain
		case fault == lostAnswer:
			w.apply(op)
			results[i].Status = wire.Uncertain
		default:
			w.delayed = append(w.delayed, op)
			results[i].Status = wire.Uncertain
		}
	}
	w.check()
	return results
}

func (w *switchWorld) applyDelayed() {
	for _, op := range w.delayed {
		w.apply(op)
	}
	w.check()
}

func (w *switchWorld) apply(op wire.Op) wire.Result {
	if op.Superseded(w.mode()) {
		return wire.Result{Status: wire.Loading}
	}
	switch side := w.sides[op.Side]; op.Code {
	case wire.OpReadIndex:
		return wire.Result{Int: lastIndex}
	case wire.OpFlushDatabase:
		clear(side)
	case types.Drop:
		delete(side, string(op.Key))
	default:
		saved, _ := types.SaveRow(nil, rowOf(string(op.Key)), 1)
		saved, _, _ = types.CollapseSaved(saved)
		if !slices.Equal(op.Args[0], saved) {
			w.t.Errorf("%q is copied with another value", op.Key)
		}
		side[string(op.Key)] = true
	}
	w.unsynced = w.unsynced || op.Side == wire.MergingSide
	w.lagging = w.lagging || op.Side == wire.StrongSide
	return wire.Result{}
}

// lastIndex is that of the strong side's log.
const lastIndex = 10

// Reports shows a voter that lags once, after which it has caught up.
func (w *switchWorld) Reports(*ring.Map) map[ring.NodeID]*Report {
	if w.call("reports") != noFault {
		return nil
	}
	leader := strong.Status{
		DB: switchedDB, Role: strong.Leader, Generation: w.mode().Generation, Term: 1, LastIndex: lastIndex,
		Serving: true, Settled: true,
	}
	if w.lagging {
		leader.Lag, w.lagging = 1, false
	}
	return map[ring.NodeID]*Report{w.ring.Members[0].ID: {Strong: []strong.Status{leader}}}
}

func rowOf(key string) causal.Row {
	dot := causal.Dot{Actor: 1, Seq: 1}
	return causal.Row{
		Versions: []causal.Version{{Dot: dot, Kind: causal.KindString, Payload: []byte(key)}},
		Vector:   causal.Vector{dot},
	}
}

func (w *switchWorld) Merging(int) (Snapshot, error)        { return w.snapshot(wire.MergingSide) }
func (w *switchWorld) Strong(int, uint64) (Snapshot, error) { return w.snapshot(wire.StrongSide) }

func (w *switchWorld) snapshot(side wire.Side) (Snapshot, error) {
	if w.call(fmt.Sprint("snapshot of side ", side)) != noFault {
		return Snapshot{}, errInjected
	}
	w.open++
	rows := &keyReader{
		keys: slices.Sorted(maps.Keys(w.sides[side])), closed: func() { w.open-- },
		fails: func() bool { return w.call("read") != noFault },
	}
	return Snapshot{RowReader: rows, At: 1}, nil
}

// keyReader may fail at its last row, which follows the first batch.
type keyReader struct {
	keys   []string
	fails  func() bool
	closed func()
}

func (r *keyReader) Close() { r.closed() }

func (r *keyReader) Next() ([]byte, causal.Row, error) {
	switch {
	case len(r.keys) == 0:
		return nil, causal.Row{}, io.EOF
	case len(r.keys) == 1 && r.fails():
		return nil, causal.Row{}, causal.ErrUnreadable
	}
	key := r.keys[0]
	r.keys = r.keys[1:]
	return []byte(key), rowOf(key), nil
}

// runSwitch runs a switch to its end, with a fault at the call of the given number.
func runSwitch(t *testing.T, mode ring.Mode, fault switchFault, at int) (calls []string, cancelled bool) {
	bubble.Test(t, func(t *testing.T) {
		w := newSwitchWorld(t, mode, fault, at)
		time.Sleep(time.Hour)
		synctest.Wait()
		w.applyDelayed()
		end, step := w.mode(), w.switcher.Progress()[switchedDB].Step
		calls, cancelled = w.calls, end.Mode != goal(mode)
		switch {
		case unfinished(end) || w.open != 0:
			t.Errorf("the mode is still %+v, and %d snapshots are open", end, w.open)
		case end.Mode == ring.Strong && len(w.sides[wire.MergingSide]) != 1:
			t.Errorf("%d merging keys are left", len(w.sides[wire.MergingSide])-1)
		case cancelled && fault != cancellation && (fault != longOutage || step == StepDone):
			t.Errorf("the switch was cancelled, and its step is %q", step)
		}
	})
	return calls, cancelled
}

func TestASwitchLosesNoKeyWhicheverStepFails(t *testing.T) {
	faults := []switchFault{refusedOnce, lostAnswer, delayedWrite, longOutage, crash, cancellation, recovery}
	for _, mode := range []ring.Mode{ring.BecomingStrong, ring.BecomingMerging} {
		calls, _ := runSwitch(t, mode, noFault, 0)
		gaveUp := false
		for _, fault := range faults {
			for i, call := range calls {
				t.Run(fmt.Sprintf("%v/%s/%d %s", mode, fault, i+1, call), func(t *testing.T) {
					_, cancelled := runSwitch(t, mode, fault, i+1)
					gaveUp = gaveUp || cancelled && fault == longOutage
				})
			}
		}
		if !gaveUp {
			t.Errorf("%v: no outage has made the switch give up", mode)
		}
	}
}
