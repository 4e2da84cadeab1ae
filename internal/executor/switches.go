package executor

import (
	"errors"

	"shoal/internal/admin"
	"shoal/internal/strong"
	"shoal/internal/wire"
	"shoal/ring"
)

// switchRows implements admin.RowStore.
type switchRows struct{ set *Set }

// SwitchRows returns the access to the replicas for switching a database between the modes.
func (s *Set) SwitchRows() admin.RowStore { return switchRows{s} }

var errStopping = errors.New("the node is stopping")

// Exec takes operations on one database.
func (s switchRows) Exec(ops []wire.Op) []wire.Result {
	if len(ops) == 0 {
		return nil
	}
	x := s.set.all[s.set.layout.Load().ofOperation(&ops[0])]
	v := &batch{out: make([]wire.Result, len(ops)), left: len(ops), done: make(chan struct{}, 1)}
	later := false
	x.tick(func(now int64) {
		if later = !x.service.closed; later {
			x.disk.execute(now, x.batches.add(v), ops)
		}
	})
	if later {
		<-v.done
	} else {
		abandon(v.out)
	}
	return v.out
}

func (s switchRows) Merging(db int) (admin.Snapshot, error) {
	x := s.set.forDatabase(db)
	return x.snapshotOf(db, func() (ring.Partition, error) {
		p := x.member.Map().Home(db)
		if r := x.store.Replica(p); r == nil || r.Syncing || !x.member.Syncer.InSync(p) {
			return 0, errors.New(x.self.Name + " has no replica that is in sync")
		}
		return p, nil
	})
}

func (s switchRows) Strong(db int, index uint64) (admin.Snapshot, error) {
	x := s.set.forDatabase(db)
	return x.snapshotOf(db, func() (ring.Partition, error) {
		if p, ok := x.member.Strong.Rows(db); ok && strongStatus(x.member, db).Applied >= index {
			return p, nil
		}
		return 0, errors.New(x.self.Name + " has not caught up with the leader")
	})
}

// snapshotOf takes a snapshot of the partition that choose returns. choose runs under the lock.
func (x *Executor) snapshotOf(db int, choose func() (ring.Partition, error)) (rows admin.Snapshot, err error) {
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
func (s *Set) Recover(q admin.RecoverRequest) (err error) {
	s.Map() // so that no executor lags
	x := s.forDatabase(min(max(q.DB, 0), ring.Databases-1))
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
func (s *Set) StrongStatuses() (list []strong.Status) {
	for _, x := range s.all {
		x.locked(func() { list = append(list, x.member.Strong.Statuses()...) })
	}
	return list
}
