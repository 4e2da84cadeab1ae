package strong

import (
	"bytes"
	"cmp"
	"math"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// Only the leader's clock decides what has expired. It logs the removal before any client learns of it, so a successor
// with a slower clock cannot bring the value back.

const (
	never = math.MaxInt64

	tombstoneAge = 2000 // ms for which a deletion stays, so that WATCH notices a key that has come and gone
	sweepAgain   = 1000 // ms after which a row is swept again, in case its entry is lost
	sweepRows    = 256  // per sweep, and two more for each row written since the last
	entryFields  = 2048 // expired hash fields after which an entry removes no more, because they stall every replica
)

// expiresAt returns when the row's value or its first field expires.
func expiresAt(row causal.Row) int64 {
	return min(cmp.Or(row.ExpiresAt(), never), cmp.Or(row.Deadlines().First, never))
}

// removableAt returns when a row that has no value, not even an expired one, can be removed.
func removableAt(row causal.Row, now int64) int64 {
	if row.Visible(types.BeforeAllDeadlines) != nil {
		return never
	}
	at := int64(0)
	for i := range row.Versions {
		if written := int64(row.Versions[i].HLC >> 16); written <= now+tombstoneAge { // or else the clock was set back
			at = max(at, written+tombstoneAge)
		}
	}
	return at
}

// expire removes what has expired in a key at now. It does nothing during an import, whose source sends expirations.
func (e *evaluator) expire(key []byte, now int64) {
	if e.importing() {
		return
	}
	err := causal.Try(func() {
		for e.expireSome(key, now) {
		}
	})
	e.corrupt = cmp.Or(e.corrupt, err)
}

func (e *evaluator) expireSome(key []byte, now int64) (again bool) {
	row, err := e.reads.look(key)
	if err != nil || expiresAt(row) > now {
		return false
	}
	if at := row.ExpiresAt(); at != 0 && at <= now {
		e.remove(recordExpire, key)
		if e.runner.Rules.Events&types.ExpiredEvents != 0 {
			e.emit(key, types.Event{Class: types.ExpiredEvents, Name: "expired"})
		}
		e.stats.Expired++
		return false
	}
	if e.keepExpired || e.open.reclaimed >= entryFields {
		return false
	}
	before := e.last
	res := e.runOnRow(&wire.Op{Code: types.Reclaim, Key: key, Args: types.ReclaimArgs(now)}, row)
	e.stats.ExpiredFields += uint64(res.Int)
	e.open.reclaimed += int(res.Int)
	return e.last != before
}

// sweep removes some expired values and old tombstones that no client touches, and reports whether more are due.
func (e *evaluator) sweep() (more bool) {
	more = !e.health.ClockSkewed && !e.disk.refusesWrites() && e.removeDue(e.wall())
	e.written = 0 // also if nothing was swept: a later sweep that made up for it would stall the node
	return more
}

// removeDue is sweep, whatever the node's health.
func (e *evaluator) removeDue(now int64) (more bool) {
	if e.keepExpired || e.modes[e.disk.db].Mode.Switching() {
		return false
	}
	if e.runner.Uses != nil {
		e.runner.Uses.Overlook(true)
		defer e.runner.Uses.Overlook(false)
	}
	limit := sweepRows + 2*e.written
	var due [][]byte
	examine := func(_ ring.Slot, key []byte, row causal.Row) (_ causal.Dot, again int64) {
		at := min(expiresAt(row), removableAt(row, now))
		if at <= now {
			due, at = append(due, bytes.Clone(key)), now+sweepAgain
		}
		if at == never {
			return causal.Dot{}, 0
		}
		return causal.Dot{}, at
	}
	more = e.store.Dead(e.disk.rows(), now, causal.Frontier{}, limit, examine)
	for _, key := range due {
		if row, err := e.reads.look(key); err == nil && !row.Empty() && removableAt(row, now) <= now {
			e.remove(recordCollect, key)
		} else {
			e.expire(key, now)
		}
	}
	e.written = 0
	return more
}
