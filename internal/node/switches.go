package node

import (
	"context"
	"errors"
	"time"

	"shoal/internal/admin"
	"shoal/internal/wire"
	"shoal/ring"
)

// The node's side of the STRONG commands.

func (b *backend) StrongCommand(args []string) (string, error) {
	return b.operator.RunStrong(b.tasks.ctx, b.Ring(), args)
}

func newSwitcher(e env, exec *executor, operator *admin.Operator) *admin.Switcher {
	return &admin.Switcher{Operator: operator, Rows: switchRows{exec}, Log: e.log, Go: func(f func(context.Context)) {
		if !e.tasks.stopping() {
			e.tasks.spawn(func() { f(e.tasks.ctx) })
		}
	}}
}

// switchRows implements admin.RowStore.
type switchRows struct{ exec *executor }

var errStopping = errors.New("the node is stopping")

func (s switchRows) Exec(ops []wire.Op) []wire.Result {
	x, v := s.exec, &batch{out: make([]wire.Result, len(ops)), left: len(ops), done: make(chan struct{}, 1)}
	later := false
	x.tick(func(now int64) {
		if later = !x.service.closed; later {
			x.evictor.execute(now, x.batches.add(v), ops)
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
			rows.At = x.clock.wall()
			rows.Keys, _, _ = x.store.CountDatabase(p, db, rows.At)
			rows.RowReader, err = x.store.TakeSnapshot(p)
		}
	})
	return rows, err
}

// reportDatabases adds what the STRONG commands need to a report. The node must have a ring map.
func (x *executor) reportDatabases(h *admin.Report) {
	h.StrongKeys, h.Conflicts = map[int]int64{}, map[int]int64{}
	x.locked(func() {
		if x.service.closed {
			return
		}
		h.Strong = x.member.Strong.Statuses()
		for _, st := range h.Strong {
			if st.Generation != 0 && x.store.Replica(st.Rows) != nil {
				h.StrongKeys[st.DB], _, _ = x.store.CountDatabase(st.Rows, st.DB, x.clock.wall())
			}
		}
		for db := 1; db < ring.Databases; db++ {
			if n := x.store.CountConflicts(x.member.Map().Home(db), db); n > 0 {
				h.Conflicts[db] = n
			}
		}
	})
}

// recoverDatabase starts a new generation of a strong database from this node's replica.
func (x *executor) recoverDatabase(q admin.RecoverRequest) (err error) {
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

// recoverTimeout leaves time for applying a replica's whole log.
const recoverTimeout = 5 * time.Second

func (c *cluster) Recover(at ring.Member, q admin.RecoverRequest) error {
	if at.ID == c.self.ID {
		return c.recoverOwn(q)
	}
	replies := c.sendTo([]ring.Member{at}, recoverTimeout, request{Recover: &q})
	switch {
	case len(replies) == 0:
		return errors.New("it does not answer")
	case replies[0].Refused != "":
		return errors.New(replies[0].Refused)
	}
	return nil
}
