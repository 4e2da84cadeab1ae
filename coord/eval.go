package coord

import (
	"bytes"
	"cmp"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/runner"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// Evaluator runs commands on this node's rows, assigns dots to what they write, and stores it. The Machine decides
// when a command may run, and which owners must receive the result.
type Evaluator struct {
	*local
	runner runner.Runner
	events *[]types.KeyEvent // of this tick
	hlc    uint64
	loader groupLoader // see evaluate
	disk   Disk        // set during DiskWaiter.evaluate
	writer int64       // see Writer

	crossing  *crossing // gets all that is stored, in a cluster with sites
	adoptions []uint64  // by partition: see types.Snapshot
	absences  types.Absences
	ticket    func(key []byte) uint64 // absences.Ticket, bound once

	expiryReported func(ring.Partition) int64        // see Notify; nil until then
	soleFirst      func(ring.Partition) bool         // see FirstLaneIf; nil until then
	settled        func(ring.Partition) causal.Actor // see SealWith; nil until then
}

// run runs an operation's command on a row at the wall-clock time now. It stores nothing; commit does. The call is
// valid until the next run.
func (e *Evaluator) run(now int64, op *wire.Op, row causal.Row) *types.Call {
	snapshot := e.snapshot(now, op)
	snapshot.Row = row
	return e.runner.Run(op, op.Ref(), &snapshot)
}

// snapshot is the state of an operation's replica, without a row, at the wall-clock time now.
func (e *Evaluator) snapshot(now int64, op *wire.Op) types.Snapshot {
	rep := e.store.Replica(op.Partition)
	s := types.Snapshot{Now: now, HLC: e.hlc, Last: causal.Dot{Actor: rep.ActorID, Seq: rep.Seq}, Clock: &rep.Clock}
	s.Lane, s.Ticket, s.Adoptions = e.lane(op.Partition), e.ticket, e.adoptions[op.Partition]
	s.Sealed, s.Horizon = e.horizons(op.Partition, rep)
	if op.Code.Write() && e.runner.Rules.Level >= ring.Level4 {
		s.Flushed = rep.UnstableFlushes(s.Horizon)
	}
	if e.expiryReported != nil {
		s.ExpiryReported = e.expiryReported(op.Partition)
	}
	if byImporter(e.local, op) {
		return s.ForImporter()
	}
	return s
}

// evalRead is a read's result on a row at the wall-clock time now.
func (e *Evaluator) evalRead(now int64, op *wire.Op, row causal.Row) wire.Result {
	return wire.Reply(e.run(now, op, row).Reply)
}

// claimRoom claims disk space for what a command wrote, and reports whether there is enough.
func (e *Evaluator) claimRoom(op *wire.Op, c *types.Call) bool {
	return e.runner.ClaimRoom(0, types.Change{Key: op.Key, After: c.After})
}

func noRoom() wire.Result { return wire.Result{Status: wire.Failed, Err: runner.ErrNoRoom} }

// commit issues the dots of what a command wrote, and stores it. Before a first attempt, the caller calls claimRoom.
func (e *Evaluator) commit(op *wire.Op, c *types.Call) {
	rep := e.store.Replica(op.Partition)
	for range c.Dots {
		rep.Next()
	}
	e.hlc = c.Stamp
	e.seal(op.Partition, rep, &c.After)
	if c.Concurrent {
		e.Stats.Conflicts++
	}
	e.writer = op.ClientID
	e.store.Put(op.Ref(), c.After, c.Dots)
	e.setUse(op)
	e.writer = 0
	if e.sites.others != nil {
		e.crossing.sendRow(op, c.After)
	}
	for _, event := range c.Events {
		*e.events = append(*e.events, types.KeyEvent{Key: op.Key, Event: event})
	}
}

// maxUsualKeys bounds the keys for which a group reserves memory in advance.
const maxUsualKeys = 32

// groupLoader is the state with which the running group loads rows. It is kept so that a run allocates none of it.
type groupLoader struct {
	op    *wire.Op
	group *group
	usual int   // one operation tends to touch as many keys as the one before
	err   error // of the first row that could not be loaded
	keys  replicaKeys
	row   func(key []byte) (causal.Row, bool) // Evaluator.loadKey, bound once
}

// loadKey adds a key to the running group, and returns its row; see types.Space.Row.
func (e *Evaluator) loadKey(key []byte) (causal.Row, bool) {
	l, g := &e.loader, e.loader.group
	if len(g.keys) == 0 {
		g.keys = slices.Grow(g.keys, l.usual)
	}
	g.keys = append(g.keys, wire.KeyRow{Slot: l.op.Slot, Key: key})
	row, err := e.loadRow(l.op, g, len(g.keys)-1)
	l.err = cmp.Or(l.err, err)
	return row, err == nil
}

// evaluate runs a multi-key operation on the current rows of its keys, and adds any other keys that it touches to the
// group. The outcome is in the runner's Space.
func (e *Evaluator) evaluate(now int64, op *wire.Op, g *group) error {
	l := &e.loader
	*l = groupLoader{op: op, group: g, usual: min(e.runner.Space.Keys(), maxUsualKeys), row: l.row}
	if l.row == nil {
		l.row = e.loadKey
	}
	space := e.runner.BeginGroup(op.Slot, e.snapshot(now, op))
	for i := range g.keys {
		row, err := e.loadRow(op, g, i)
		if err != nil {
			return err
		}
		space.AddRow(g.keys[i].Key, row)
	}
	space.Row, space.Current, space.Keyspace = l.row, g.current, e.keyspace(now, op, &l.keys)
	space.Hurried = e.hasLongRuns()
	e.runner.RunGroup(op)
	return l.err
}

// commitAll atomically stores what evaluate has run. It returns res and the written rows, or an error if they are
// too large.
func (e *Evaluator) commitAll(op *wire.Op, g *group, res wire.Result) (_ wire.Result, written []wire.KeyRow) {
	res, changes := e.issueAll(op, g, res)
	if len(changes) == 0 {
		return res, nil
	}
	e.storeAll(op, changes)
	return res, changedRows(op, changes)
}

// storeAll atomically stores the changes from issueAll.
func (e *Evaluator) storeAll(op *wire.Op, changes []types.Change) {
	e.writer = op.ClientID
	defer func() { e.writer = 0 }()
	if len(changes) > 1 {
		e.store.Together(func() { e.putAll(op, changes) }) // this allocates
	} else {
		e.putAll(op, changes)
	}
	switch {
	case e.sites.others == nil:
	case len(changes) == 1 && bytes.Equal(changes[0].Key, op.Key):
		e.crossing.sendRow(op, changes[0].After)
	default:
		e.crossing.send(op, new(rowList(changedRows(op, changes))))
	}
	*e.events = append(*e.events, e.runner.Space.Events...)
}

func (e *Evaluator) putAll(op *wire.Op, changes []types.Change) {
	for i := range changes {
		e.store.Put(op.Ref().WithKey(changes[i].Key), changes[i].After, changes[i].Dots)
	}
}

func changedRows(op *wire.Op, changes []types.Change) []wire.KeyRow {
	rows := make([]wire.KeyRow, len(changes))
	for i := range changes {
		rows[i] = wire.KeyRow{Slot: op.Slot, Key: changes[i].Key, Row: changes[i].After}
	}
	return rows
}

// issueAll issues the dots of what evaluate has run, and stores nothing. It returns res and the changes, or an error
// if they are too large.
func (e *Evaluator) issueAll(op *wire.Op, g *group, res wire.Result) (wire.Result, []types.Change) {
	changes := e.runner.Space.Changes()
	if len(changes) == 0 {
		*e.events = append(*e.events, e.runner.Space.Events...)
		return res, nil
	}
	if text := e.runner.TooLarge(changes, nil); text != "" {
		return wire.Result{Status: wire.Failed, Err: text}, nil
	}
	if len(g.dots) == 0 && !e.runner.ClaimRoom(0, changes...) { // after a first attempt, the error would be untrue
		return noRoom(), nil
	}
	rep := e.store.Replica(op.Partition)
	g.dots, g.creates = g.dots[:0], e.runner.Space.Creates()
	if e.runner.Space.SettledDots != nil { // too many to copy in the tick
		g.dots = e.runner.Space.SettledDots
	} else {
		for i := range changes {
			g.dots = append(g.dots, changes[i].Dots...)
		}
	}
	for range g.dots {
		rep.Next()
	}
	for i := range changes {
		e.seal(op.Partition, rep, &changes[i].After)
	}
	g.wrote = append(g.wrote[:0], make([]bool, len(g.keys))...)
	for i, next := 0, 0; i < len(g.keys) && next < len(changes); i++ { // both lists are in the same order
		if g.wrote[i] = string(changes[next].Key) == string(g.keys[i].Key); g.wrote[i] {
			next++
		}
	}
	e.hlc = e.runner.Space.Stamp()
	return res, changes
}

// Notify sets which keyspace events are wanted. An event is published when the coordinator has stored its write,
// because every later read asks the coordinator too. It is published even if a stored write then loses its vote.
// expiryReported supplies types.Snapshot.ExpiryReported.
func (e *Evaluator) Notify(wanted types.Events, expiryReported func(ring.Partition) int64) {
	e.runner.Rules.Events, e.expiryReported = wanted, expiryReported
}

// Writer is the client, by Op.ClientID, whose write is being stored, or 0 if it is unknown. The Store may call it
// during Put.
func (e *Evaluator) Writer() int64 { return e.writer }

// DropRows is runner.Runner.DropRows.
func (e *Evaluator) DropRows() { e.runner.DropRows() }

// TrackUses sets the usage tracker; nil turns tracking off.
func (e *Evaluator) TrackUses(u runner.Uses) { e.runner.Uses = u }

// setUse gives a key the initial usage that its command specifies. Reading the row to replicate it counts as a use, so
// this is repeated when the operation finishes.
func (e *Evaluator) setUse(op *wire.Op) {
	if u, ok := e.runner.InitialUse(op); ok {
		e.runner.Uses.Set(op.Ref(), u)
	}
}
