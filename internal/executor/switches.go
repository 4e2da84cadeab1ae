package executor

import (
	"errors"

	"shoal/internal/admin"
	"shoal/internal/strong"
	"shoal/internal/wire"
	"shoal/ring"
)

// switchRows implements admin.RowStore.
type switchRows struct{ exec *Executor }

// SwitchRows returns the access to the replicas for switching a database between the modes.
func (x *Executor) SwitchRows() admin.RowStore { return switchRows{x} }

var errStopping = errors.New("the node is stopping")

func (s switchRows) Exec(ops []wire.Op) []wire.Result {
	x, v := s.exec, &batch{out: make([]wire.Result, len(ops)), left: len(ops), done: make(chan struct{}, 1)}
	later := false
	x.tick(func(now int64) {
		if later = !x.service.closed; later {
			x.disk.execute(now, x.batches.add(v), ops)
		}
	})
	if later {
		<-v.done
	} else {
		v.abandon()
	}
	return v.out
}

func (s switchRows) Merging(db int) (admin.Snapshot, error) {
	return s.snapshot(db, func() (ring.Partition, error) {
		p := s.exec.member.Map().Home(db)
		if r := s.exec.store.Replica(p); r == nil || r.Syncing || !s.exec.member.Syncer.InSync(p) {
			return 0, errors.New(s.exec.self.Name + " has no replica that is in sync")
		}
		return p, nil
	})
}

func (s switchRows) Strong(db int, index uint64) (admin.Snapshot, error) {
	return s.snapshot(db, func() (ring.Partition, error) {
		if p, ok := s.exec.member.Strong.Rows(db); ok && strongStatus(s.exec.member, db).Applied >= index {
			return p, nil
		}
		return 0, errors.New(s.exec.self.Name + " has not caught up with the leader")
	})
}

// snapshot takes a snapshot of the partition that choose returns. choose runs under the lock.
func (s switchRows) snapshot(db int, choose func() (ring.Partition, error)) (rows admin.Snapshot, err error) {
	x := s.exec
	x.tick(func(int64) {
		var p ring.Partition
		switch {
		case x.service.closed:
			err = errStopping
		case x.member.Clock.Skewed(): // it would leave out keys that have not expired
			err = errors.New("the clock of " + x.self.Name + " is wrong")
		default:
			p, err = choose()
		}
		if err == nil {
			rows.At = x.clock.Wall()
			rows.Keys, _, _ = x.store.CountDatabase(p, db, rows.At)
			rows.RowReader, err = x.store.TakeSnapshot(p)
		}
	})
	return rows, err
}

// Recover starts a new generation of a strong database from this node's replica.
func (x *Executor) Recover(q admin.RecoverRequest) (err error) {
	x.tick(func(now int64) {
		switch modes := x.member.Map().Modes(); {
		case x.service.closed:
			err = errStopping
		case q.DB < 0 || q.DB >= len(modes) || q.Generation == 0 || modes[q.DB].Generation != q.Generation:
			err = errors.New("its ring map has another generation of the database")
		default:
			err = x.member.Strong.Recover(now, q.DB)
		}
	})
	return err
}

// StrongStatuses describes the databases that are strong or switching.
func (x *Executor) StrongStatuses() (list []strong.Status) {
	x.locked(func() { list = x.member.Strong.Statuses() })
	return list
}
