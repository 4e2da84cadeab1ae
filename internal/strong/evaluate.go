package strong

import (
	"cmp"
	"fmt"
	"slices"

	"shoal/internal/causal"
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

	call  types.Call
	space types.Space
	reads rowReads

	absences types.Absences          // they last for one term, in which every write passes through commit
	ticket   func(key []byte) uint64 // absences.Ticket, bound once
}

func newEvaluator(d *disk) *evaluator {
	e := &evaluator{env: d.env, overlay: newOverlay(d), last: d.state.lastDot(), hlc: d.state.hlc}
	e.call.Rules, e.space.Rules = &d.rules, &d.rules
	e.absences = types.AbsencesFrom(e.newID())
	e.ticket = e.absences.Ticket
	e.reads.look = func(key []byte) (causal.Row, error) { return e.look(d.ref(key)) }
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
	errPanicked  = "ERR the command met a defect in shoal and wrote nothing: please report it, with the log of the " +
		"database's leader"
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
	if e.uses != nil && (op.NoTouch || op.Code.ReadsUse()) {
		e.uses.Overlook(true)
		defer e.uses.Overlook(false)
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

func (e *evaluator) importing() bool { return e.rules.Imports.Has(e.disk.db) }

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
	c := &e.call
	c.Code, c.Key, c.Args, c.Snapshot = op.Code, op.Key, op.Args, e.snapshot(op)
	c.Row = row
	if e.uses != nil && op.Code.ReadsUse() {
		c.Used = e.uses.Of(e.disk.ref(op.Key))
	}
	if !contain(e.cfg.Panicked, op.Code, c.Run) {
		*c = types.Call{Rules: c.Rules}
		return failure(errPanicked)
	}
	if len(c.Dots) == 0 {
		return wire.Reply(c.Reply)
	}
	if text := e.commit(op, []types.Change{{Key: op.Key, After: c.After, Dots: c.Dots}}, c.Stamp); text != "" {
		return failure(text)
	}
	for _, event := range c.Events {
		e.emit(op.Key, event)
	}
	if e.uses != nil {
		if use := op.Code.RestoredUse(op.Args); use.By != types.Unused {
			e.open.uses = append(e.open.uses, keyUse{string(op.Key), use})
		}
	}
	return wire.Reply(c.Reply)
}

// contain runs a command, and reports whether it has ended without a panic. A command changes only its own snapshot,
// so the node can go on. A page that cannot be loaded is no defect, and is left to causal.Try.
func contain(panicked func(types.Code, any), code types.Code, run func()) (ok bool) {
	defer func() {
		if cause := recover(); cause != nil {
			if _, fault := cause.(causal.PageFault); fault || panicked == nil {
				panic(cause)
			}
			panicked(code, cause)
		}
	}()
	run()
	return true
}

// begin prepares a Space for an operation.
func (e *evaluator) begin(s *types.Space, op *wire.Op) {
	slot := types.AnySlot
	if e.disk.db > 0 {
		slot = ring.SlotOfDatabase(e.disk.db)
	}
	s.Begin(slot, e.snapshot(op))
	s.HeavyFrom = e.cfg.HeavyFrom
}

func (e *evaluator) runOnSpace(op *wire.Op, drained bool) (wire.Result, obstacle) {
	s := &e.space
	e.begin(s, op)
	s.Row, s.Keyspace = e.reads.row, e.keyspace(&e.reads)
	s.Current, s.Hurried = drained, true
	switch ok := contain(e.cfg.Panicked, op.Code, func() { s.Run(op.Code, op.Key, op.Args) }); {
	case !ok:
		return failure(errPanicked), noObstacle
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
	if text := e.commit(op, s.Changes(), s.Stamp()); text != "" {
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

// commit adds the changes of an operation to the open entry, unless they are too large.
func (e *evaluator) commit(op *wire.Op, changes []types.Change, hlc uint64) (errText string) {
	if len(changes) == 0 {
		return ""
	}
	dots := 0
	for i := range changes {
		if errText = e.tooLarge(&changes[i]); errText != "" {
			return errText
		}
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

// tooLarge applies the limit of merging databases, so that every key can switch back. It never prevents a removal.
func (e *evaluator) tooLarge(c *types.Change) (errText string) {
	most, bytes := e.cfg.MaxRow/e.ring.N, c.After.Bytes()
	if bytes <= most || e.cfg.MaxRow == 0 {
		return ""
	}
	if before, _ := e.reads.look(c.Key); bytes <= before.Bytes() {
		return ""
	}
	return fmt.Sprintf("ERR the values of the key would total %d bytes, and the limit is %d: write less", bytes, most)
}
