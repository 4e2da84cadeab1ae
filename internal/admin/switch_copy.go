package admin

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"shoal/internal/causal"
	"shoal/internal/sleep"
	"shoal/internal/strong"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/resp/plan"
	"shoal/ring"
)

// RowStore is a Switcher's access to the keys.
type RowStore interface {
	// Exec executes operations as for a client, but ignores maxmemory: the keys briefly exist twice.
	Exec(ops []wire.Op) []wire.Result
	// Merging takes a snapshot of this node's replica of the partition that holds a database.
	Merging(db int) (Snapshot, error)
	// Strong takes a snapshot of this node's replica of a strong database, once it has applied a log index.
	Strong(db int, index uint64) (Snapshot, error)
}

// Snapshot is a replica as it was at one moment.
type Snapshot struct {
	strong.RowReader
	At   int64 // unix ms
	Keys int64 // of the database
}

// The limits of a batch of operations. A larger key is sent alone.
const (
	batchOps   = 512
	batchBytes = 1 << 20
)

// copyKeys writes the database's keys in a snapshot to one side, and closes the snapshot.
func (a *attempt) copyKeys(ctx context.Context, source Snapshot, to wire.Side) error {
	a.note(a.db, func(p *SwitchProgress) { *p = SwitchProgress{Step: StepCopying, Keys: source.Keys} })
	return a.forEachRow(ctx, source, to, func(key []byte, row causal.Row) (op wire.Op, err error) {
		saved, err := types.SaveRow(nil, row, source.At)
		if err != nil || len(saved) == 0 {
			return op, err
		}
		saved, collapsed, err := types.CollapseSaved(saved)
		if err != nil {
			return op, err
		}
		a.note(a.db, func(p *SwitchProgress) {
			p.Copied++
			if collapsed {
				p.Collapsed++
			}
		})
		return restoreOp(key, saved), nil
	})
}

// restoreOp returns VRESTORE with REPLACE.
func restoreOp(storedKey, saved []byte) wire.Op {
	db, key := ring.DatabaseOf(storedKey)
	call := [][]byte{[]byte("vrestore"), key, saved, []byte("replace")}
	p, _ := types.Named("vrestore").Command().Plan(call, nil) // the call is well-formed
	return plan.Session{DB: db}.Op(&p, 0)
}

// dropMergingKeys deletes the database's merging keys. That includes expired ones, which are live by a slower clock.
func (a *attempt) dropMergingKeys(ctx context.Context) error {
	rows, err := a.Rows.Merging(a.db)
	if err != nil {
		return err
	}
	return a.forEachRow(ctx, rows, wire.MergingSide, func(key []byte, row causal.Row) (op wire.Op, _ error) {
		if row.Visible(types.BeforeAllDeadlines) != nil {
			op = wire.Op{Code: types.Drop, Key: key}
		}
		return op, nil
	})
}

// forEachRow executes the operation that opFor returns for each of the database's rows, unless it is the zero Op. It
// closes the snapshot.
func (a *attempt) forEachRow(ctx context.Context, rows Snapshot, side wire.Side,
	opFor func([]byte, causal.Row) (wire.Op, error),
) error {
	defer rows.Close()
	var ops []wire.Op
	for size := 0; ; {
		key, row, err := rows.Next()
		if err == io.EOF {
			return a.write(ctx, side, ops)
		}
		if err != nil {
			return err
		}
		db, name := ring.DatabaseOf(key)
		if db != a.db {
			continue
		}
		var op wire.Op
		unreadable := causal.Try(func() { op, err = opFor(bytes.Clone(key), row) })
		if err = cmp.Or(unreadable, err); err != nil {
			return fmt.Errorf("key %q: %w", name, err)
		}
		if op.Code == wire.OpInvalid {
			continue
		}
		size += op.Size()
		if len(ops) == batchOps || size > batchBytes {
			if err := a.write(ctx, side, ops); err != nil {
				return err
			}
			ops, size = nil, op.Size()
		}
		ops = append(ops, op)
	}
}

// maxRepeats bounds how often a write is sent again, so that an election does not make a long copy start over.
const maxRepeats = 10

// write executes writes on one side, and fails unless all succeed. It repeats those that were not applied. Of those
// that may still be applied, it repeats only copies of keys into a Raft group, where a second one changes nothing.
func (a *attempt) write(ctx context.Context, side wire.Side, ops []wire.Op) error {
	for repeats := 0; len(ops) > 0; repeats++ {
		var again []wire.Op
		for i, r := range a.exec(side, ops) {
			harmless := r.Refused() || r.Status == wire.Uncertain && side == wire.StrongSide && ops[i].Code.Keyed()
			switch {
			case r.Status == wire.OK:
			case a.superseded():
				return errSuperseded
			case harmless && repeats < maxRepeats && ctx.Err() == nil:
				again = append(again, ops[i])
			case r.Status == wire.Failed && ops[i].Code.Keyed():
				_, name := ring.DatabaseOf(ops[i].Key)
				return fmt.Errorf("key %q: %s", name, r.Err)
			default:
				return failure(r)
			}
		}
		if ops = again; len(ops) > 0 {
			sleep.For(ctx, retryEvery)
		}
	}
	return nil
}

// readIndex returns a log index that covers every acknowledged write of the Raft group.
func (a *attempt) readIndex() (uint64, error) {
	r := a.exec(wire.StrongSide, a.onDatabase(wire.OpReadIndex))[0]
	if r.Status != wire.OK {
		return 0, failure(r)
	}
	return uint64(r.Int), nil
}

func (a *attempt) onDatabase(code types.Code) []wire.Op {
	return []wire.Op{{Code: code, Slot: ring.SlotOfDatabase(a.db)}}
}

func (a *attempt) exec(side wire.Side, ops []wire.Op) []wire.Result {
	for i := range ops {
		ops[i].Side, ops[i].Attempt = side, a.mode.Attempt
	}
	return a.Rows.Exec(ops)
}

func failure(r wire.Result) error { return errors.New(cmp.Or(r.Err, "too few replicas have answered")) }
