package strong

import (
	"cmp"
	"fmt"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/runner"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// evaluator runs a leader's operations, and adds what they write to the overlay.
type evaluator struct {
	*env
	overlay
	last    causal.Dot // the newest that was issued
	hlc     uint64
	written int   // rows since the last sweep
	corrupt error // of the first unreadable row

	reads   rowReads
	readRow func(key []byte) (causal.Row, bool) // reads.row, bound once
	keys    keyspace                            // of the running operation

	absences types.Absences          // they last for one term, in which every write passes through commit
	ticket   func(key []byte) uint64 // absences.Ticket, bound once
}

func newEvaluator(d *disk) *evaluator {
	e := &evaluator{env: d.env, overlay: newOverlay(d), last: d.state.lastDot(), hlc: d.state.hlc}
	e.absences = types.AbsencesFrom(e.newID())
	e.ticket = e.absences.Ticket
	e.reads.look = func(key []byte) (causal.Row, error) { return e.look(d.ref(key)) }
	e.readRow = e.reads.row
	return e
}

// rowReads reads the rows of one operation.
type rowReads struct {
	look    func(key []byte) (causal.Row, error)
	now     int64
	expired [][]byte // the keys in which something has expired at now
	listed  bool     // it has listed or counted keys, without the expired ones
	err     error
}

func (l *rowReads) row(key []byte) (causal.Row, bool) {
	row, err := l.look(key)
	l.err = cmp.Or(l.err, err)
	if err == nil && expiresAt(row) <= l.now {
		l.expired = append(l.expired, key)
	}
	return row, err == nil
}

// obstacle is why an operation has not run.
type obstacle uint8

const (
	noObstacle   obstacle = iota
	needsDrain            // it lists keys, which only the store can do
	needsLongRun          // it takes too long for a tick
)

const (
	errSwitching = "the database is switching between the merging and the strong mode"
	errNoRoom    = "the disks of the strong database's leader or of too many replicas are full: free disk space"
	errDots      = "ERR a strong database has no siblings and no causal contexts: use the ordinary commands"
)

var siblingCommands = []types.Code{types.Named("vget"), types.Named("vset"), types.Named("vdel")}

func failure(text string) wire.Result { return wire.Result{Status: wire.Failed, Err: text} }

// refusal returns the result of an operation that must not run, or one with the status OK.
func (e *evaluator) refusal(op *wire.Op) wire.Result {
	mode := e.modes[e.disk.db]
	switch switching := mode.Mode.Switching(); {
	case switching && op.Side != wire.StrongSide || op.Superseded(mode):
		return wire.Result{Status: wire.Loading, Err: errSwitching}
	case !switching && op.Side != wire.AnySide:
		return wire.Result{Status: wire.TryAgain, Err: "the database is not switching between modes"}
	case slices.Contains(siblingCommands, op.Code):
		return failure(errDots)
	case op.Code.Write() && e.disk.refusesWrites():
		return wire.Result{Status: wire.NoReplicas, Err: errNoRoom}
	}
	return wire.Result{}
}

// run runs an operation. drained says that all earlier writes are applied.
func (e *evaluator) run(op *wire.Op, drained bool) (res wire.Result, why obstacle) {
	if res = e.refusal(op); res.Status != wire.OK {
		return res, noObstacle
	}
	if !op.Code.Keyed() && !op.Code.Write() && !drained {
		return res, needsDrain
	}
	if e.runner.Uses != nil && runner.IsNoUse(op) {
		e.runner.Uses.Overlook(true)
		defer e.runner.Uses.Overlook(false)
	}
	l := &e.reads
	*l = rowReads{look: l.look, now: e.snapshot(op).Now, expired: l.expired[:0]}
	fault := causal.Try(func() {
		switch {
		case !op.Code.Keyed():
			res = e.runOnDatabase(op)
		case op.Code.Spans():
			res, why = e.runOnSpace(op, drained)
		default:
			res = e.runOnKey(op)
		}
	})
	return e.conclude(l, res, fault), why
}

// conclude ends an operation: it logs the expiry of what the operation has seen expired.
func (e *evaluator) conclude(l *rowReads, res wire.Result, fault error) wire.Result {
	if err := cmp.Or(fault, l.err); err != nil {
		e.corrupt = cmp.Or(e.corrupt, err)
		return wire.Result{Status: wire.TryAgain, Err: "a row is unreadable on the leader of the strong database"}
	}
	for _, key := range l.expired {
		e.expire(key, l.now)
	}
	clear(l.expired)
	if l.listed {
		e.removeDue(l.now)
	}
	return res
}

// noDots is the clock that commands see. Only causal contexts are compared with it.
var noDots causal.Clock

func (e *evaluator) snapshot(op *wire.Op) types.Snapshot {
	s := types.Snapshot{Now: e.wall(), HLC: e.hlc, Last: e.last, Clock: &noDots, Ticket: e.ticket}
	if op.Importer && e.importing() {
		return s.ForImporter()
	}
	return s
}

func (e *evaluator) importing() bool { return e.runner.Rules.Imports.Has(e.disk.db) }

func (e *evaluator) runOnKey(op *wire.Op) wire.Result {
	row, ok := e.reads.row(op.Key)
	if !ok {
		return wire.Result{}
	}
	if !op.Code.Write() {
		hit := row.Visible(e.reads.now) != nil
		e.stats.Hits, e.stats.Misses = e.stats.Hits+bit(hit), e.stats.Misses+bit(!hit)
	}
	return e.runOnRow(op, row)
}

func (e *evaluator) runOnRow(op *wire.Op, row causal.Row) wire.Result {
	snapshot := e.snapshot(op)
	snapshot.Row = row
	c := e.runner.Run(op, e.disk.ref(op.Key), &snapshot)
	if len(c.Dots) == 0 {
		return wire.Reply(c.Reply)
	}
	if text := e.commit(op, []types.Change{{Key: op.Key, After: c.After, Dots: c.Dots}}, c.Stamp); text != "" {
		return failure(text)
	}
	for _, event := range c.Events {
		e.emit(op.Key, event)
	}
	if use, ok := e.runner.InitialUse(op); ok {
		e.open.uses = append(e.open.uses, keyUse{string(op.Key), use})
	}
	return wire.Reply(c.Reply)
}

// slot is the slot of the database's keys.
func (e *evaluator) slot() ring.Slot {
	if e.disk.db == 0 {
		return types.AnySlot
	}
	return ring.SlotOfDatabase(e.disk.db)
}

func (e *evaluator) runOnSpace(op *wire.Op, drained bool) (wire.Result, obstacle) {
	s := e.runner.BeginGroup(e.slot(), e.snapshot(op))
	e.keys = e.keyspace(&e.reads)
	s.Row, s.Keyspace = e.readRow, &e.keys
	s.Current, s.Hurried = drained, true
	e.runner.RunGroup(op)
	switch {
	case e.reads.err != nil:
		return wire.Result{}, noObstacle
	case s.WantsCurrent:
		return wire.Result{}, needsDrain
	case s.Reply.Err == types.ErrLongScript:
		return wire.Result{}, needsLongRun
	}
	return e.commitSpace(op, s), noObstacle
}

func (e *evaluator) commitSpace(op *wire.Op, s *types.Space) wire.Result {
	changes := s.Changes()
	if text := e.runner.TooLarge(changes, e.rowBefore); text != "" {
		return failure(text)
	}
	if text := e.commit(op, changes, s.Stamp()); text != "" {
		return failure(text)
	}
	if s.Flushed {
		e.open.data = e.record(recordFlushed)
	}
	for _, event := range s.Events {
		e.emit(event.Key, event.Event)
	}
	return wire.Reply(s.Reply)
}

// rowBefore returns the row that a change replaces. The operation has read it without an error.
func (e *evaluator) rowBefore(key []byte) causal.Row {
	row, _ := e.reads.look(key)
	return row
}

// commit adds the changes of an operation to the open entry, unless that would not fit a frame or the disk.
func (e *evaluator) commit(op *wire.Op, changes []types.Change, hlc uint64) (errText string) {
	if len(changes) == 0 {
		return ""
	}
	if !e.runner.ClaimRoom(e.pendingBytes(), changes...) {
		return runner.ErrNoRoom
	}
	dots := 0
	for i := range changes {
		dots += len(changes[i].Dots)
	}
	if !e.put(changes, op.ClientID) {
		return fmt.Sprintf("ERR the command would write more than %d bytes: write less at once", e.cfg.MaxRow)
	}
	for i := range changes {
		e.absences.Written(changes[i].Key)
	}
	e.last.Seq, e.hlc, e.written = e.last.Seq+uint64(dots), hlc, e.written+len(changes)
	return ""
}
