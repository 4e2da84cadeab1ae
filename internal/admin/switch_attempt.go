package admin

import (
	"context"
	"errors"
	"strings"
	"time"

	"shoal/internal/sleep"
	"shoal/internal/wire"
	"shoal/ring"
)

// attempt is one attempt at a switch.
type attempt struct {
	*Switcher
	db   int
	mode ring.DatabaseMode // that the ring map must have; zero until the attempt is in the map
}

func (a *attempt) run(ctx context.Context) error {
	if err := a.claim(ctx); err != nil {
		return err
	}
	if a.mode.Mode.Switching() {
		a.note(a.db, func(p *SwitchProgress) { *p = SwitchProgress{Step: StepWaiting} })
	}
	// Afterwards every member refuses clients, and this node's merging replica has every write.
	if err := a.settle(ctx, false); err != nil {
		return err
	}
	switch a.mode.Mode {
	case ring.BecomingStrong:
		return a.toStrong(ctx)
	case ring.BecomingMerging:
		return a.toMerging(ctx)
	}
	return a.deleteMerging(ctx)
}

// claim puts the attempt into the ring map.
func (a *attempt) claim(ctx context.Context) error {
	o, number := a.Operator, a.Operator.newAttempt()
	var claimed ring.DatabaseMode
	err := o.changeMode(ctx, a.db, func(x ring.DatabaseMode) bool { claimed = x; return x.Attempt == number },
		func(m *ring.Map, x ring.DatabaseMode) (ring.DatabaseMode, error) {
			if !unfinished(x) || switcherOf(m, a.db) != o.Self.ID {
				return x, errSuperseded
			}
			x.Attempt = number
			return x, nil
		})
	if err == nil {
		a.mode = claimed
	}
	return err
}

func (a *attempt) toStrong(ctx context.Context) error {
	if err := a.await(ctx, a.groupIsServing); err != nil {
		return err
	}
	// A recovery after this point may lose copied keys.
	generation := a.Operator.Membership.Map().Modes()[a.db].Generation
	a.noteStep(StepClearing)
	if err := a.write(ctx, wire.StrongSide, a.onDatabase(wire.OpFlushDatabase)); err != nil {
		return err
	}
	source, err := a.Rows.Merging(a.db)
	if err != nil {
		return err
	}
	if err := a.copyKeys(ctx, source, wire.StrongSide); err != nil { // a majority has fsynced each write
		return err
	}
	a.noteStep(StepSyncing)
	if err := a.awaitVoters(ctx); err != nil {
		return err
	}
	err = a.advance(ctx, func(x ring.DatabaseMode) (ring.DatabaseMode, error) {
		x.Mode = ring.Strong
		if x.Generation != generation {
			return x, errors.New("the database was recovered while its keys were being copied")
		}
		return x, nil
	})
	if err != nil {
		return err
	}
	return a.deleteMerging(ctx)
}

// awaitVoters waits until all voters have the copy. Those in another site may lag far behind the majority, and that
// site would have no keys to recover from once the merging copy is gone.
func (a *attempt) awaitVoters(ctx context.Context) error {
	var copied uint64
	return a.await(ctx, func() string {
		if copied == 0 {
			var err error
			if copied, err = a.readIndex(); err != nil {
				return err.Error()
			}
		}
		s := a.Operator.survey(a.Operator.Membership.Map())
		waitsFor := s.group(a.db).lacking(copied)
		if full := s.fullDisks(); waitsFor != "" && len(full) > 0 {
			return waitsFor + ", and the disk of " + strings.Join(full, ", ") + " is full"
		}
		return waitsFor
	})
}

func (a *attempt) toMerging(ctx context.Context) error {
	a.noteStep(StepClearing)
	if err := a.dropMergingKeys(ctx); err != nil {
		return err
	}
	source, err := a.strongRows(ctx)
	if err != nil {
		return err
	}
	if err := a.copyKeys(ctx, source, wire.MergingSide); err != nil {
		return err
	}
	a.noteStep(StepSyncing)
	if err := a.settle(ctx, true); err != nil {
		return err
	}
	return a.finish(ctx, func(ring.DatabaseMode) (ring.DatabaseMode, error) { return ring.DatabaseMode{}, nil })
}

// deleteMerging is the last step for a database that is strong.
func (a *attempt) deleteMerging(ctx context.Context) error {
	a.noteStep(StepDeleting)
	if err := a.dropMergingKeys(ctx); err != nil {
		return err
	}
	if err := a.settle(ctx, true); err != nil {
		return err
	}
	return a.finish(ctx, func(x ring.DatabaseMode) (ring.DatabaseMode, error) {
		x.Attempt = 0
		return x, nil
	})
}

func (a *attempt) groupIsServing() (waitsFor string) {
	if _, err := a.readIndex(); err != nil {
		return err.Error()
	}
	if a.Operator.Membership.Map().Modes()[a.db].Generation == 0 {
		return "its Raft group has not started"
	}
	return ""
}

// strongRows returns a snapshot that has every write that was or will be acknowledged. A read index covers only the
// former, so an earlier read waits for the writes that were in progress at the freeze.
func (a *attempt) strongRows(ctx context.Context) (rows Snapshot, err error) {
	if err := a.await(ctx, a.groupIsServing); err != nil {
		return rows, err
	}
	err = a.await(ctx, func() string {
		index, err := a.readIndex()
		if err == nil {
			rows, err = a.Rows.Strong(a.db, index)
		}
		if err != nil {
			return err.Error()
		}
		return ""
	})
	return rows, err
}

func (a *attempt) settle(ctx context.Context, fsync bool) error {
	return a.await(ctx, func() string { return a.Operator.Settler.settleDatabase(a.db, fsync) })
}

// await repeats a check until it reports nothing to wait for. An operator sees the check's text, and may cancel the
// switch.
func (a *attempt) await(ctx context.Context, check func() (waitsFor string)) error {
	began := time.Now()
	for ctx.Err() == nil {
		if a.superseded() {
			return errSuperseded
		}
		waitsFor := check()
		if waitsFor == "" {
			a.noteProblem("")
			return nil
		}
		waited := time.Since(began)
		if waited >= time.Second {
			a.noteProblem(waitsFor)
		}
		sleep.For(ctx, min(max(waited/4, pollEvery), time.Second))
	}
	return ctx.Err()
}

func (a *attempt) superseded() bool {
	m := a.Operator.Membership.Map()
	return !a.holds(m.Modes()[a.db]) || switcherOf(m, a.db) != a.Operator.Self.ID
}

func (a *attempt) holds(x ring.DatabaseMode) bool {
	return x.Mode == a.mode.Mode && x.Attempt == a.mode.Attempt
}

// advance changes the database's mode, unless the attempt has been superseded.
func (a *attempt) advance(ctx context.Context, edit func(ring.DatabaseMode) (ring.DatabaseMode, error)) error {
	var next, now ring.DatabaseMode
	err := a.Operator.changeMode(ctx, a.db, func(x ring.DatabaseMode) bool { now = x; return !a.holds(x) },
		func(_ *ring.Map, x ring.DatabaseMode) (_ ring.DatabaseMode, err error) {
			if !a.holds(x) {
				return x, errSuperseded
			}
			next, err = edit(x)
			return next, err
		})
	if err != nil {
		return err
	}
	a.mode = next
	if !a.holds(now) {
		return errSuperseded
	}
	return nil
}

func (a *attempt) finish(ctx context.Context, edit func(ring.DatabaseMode) (ring.DatabaseMode, error)) error {
	if err := a.advance(ctx, edit); err != nil {
		return err
	}
	a.note(a.db, func(p *SwitchProgress) {
		a.Log.Info("a database has finished switching", "db", a.db, "mode", a.mode.Mode, "keys", p.Copied,
			"collapsed", p.Collapsed)
	})
	a.noteStep(StepDone)
	return nil
}

// giveUp cancels the switch, so that the database serves clients again. It reports whether it could.
func (a *attempt) giveUp(ctx context.Context, cause error) bool {
	a.note(a.db, func(p *SwitchProgress) { *p = SwitchProgress{Step: StepFailed, Problem: cause.Error()} })
	if a.advance(ctx, func(x ring.DatabaseMode) (ring.DatabaseMode, error) {
		return reversed(x, a.Operator.newAttempt()), nil
	}) != nil {
		return false
	}
	a.Log.Error("cancelled the switch of a database", "db", a.db, "mode", a.mode.Mode, "err", cause)
	return true
}

// noteStep and noteProblem keep the cause of a cancellation visible while the remaining keys are deleted.
func (a *attempt) noteStep(step SwitchStep) {
	a.note(a.db, func(p *SwitchProgress) {
		if p.Step != StepFailed {
			p.Step, p.Problem = step, ""
		}
	})
}

func (a *attempt) noteProblem(text string) {
	a.note(a.db, func(p *SwitchProgress) {
		if p.Step != StepFailed {
			p.Problem = text
		}
	})
}
