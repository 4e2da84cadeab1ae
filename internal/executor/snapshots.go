package executor

import (
	"context"
	"errors"
	"fmt"
	"time"

	"shoal/internal/causal"
	"shoal/internal/snapshot/online"
	"shoal/internal/strong"
	"shoal/internal/wire"
	"shoal/ring"
)

// Snapshots implements online.Node.
type Snapshots struct{ set *Set }

// Snapshots returns the access to the replicas for backups and TOPKEYS.
func (s *Set) Snapshots() Snapshots { return Snapshots{s} }

func (s Snapshots) Now() int64 { return s.set.first().clock.Now() }

func (s Snapshots) WithReplica(p ring.Partition, f func(online.Replica)) error {
	x, err := s.set.ForPartition(p), errors.New("it is starting or stopping")
	x.tick(func(now int64) {
		switch m := x.member.Map(); {
		case m == nil || x.service.closed:
		case int(p) >= m.Q || m.Position(p, x.self.ID) < 0:
			err = errors.New("it no longer owns the partition")
		case x.store.Replica(p) == nil || x.store.Replica(p).Syncing:
			err = errors.New("it is still copying the partition")
		case x.member.Clock.Skewed(): // it would leave out keys that have not expired
			err = errors.New("its clock is wrong")
		default:
			err = nil
			f(lockedReplica{x, p, now})
		}
	})
	return err
}

func (s Snapshots) AwaitStrong(ctx context.Context, dbs ring.DatabaseSet) error {
	list := dbs.List()
	ctx, cancel := context.WithTimeout(ctx, applyTimeout)
	defer cancel()
	for i, index := range s.set.readIndexes(list) {
		if index.Status != wire.OK {
			return fmt.Errorf("it cannot reach a majority of the replicas of strong database %d", list[i])
		}
		if err := s.set.forDatabase(list[i]).awaitApplied(ctx, list[i], uint64(index.Int)); err != nil {
			return err
		}
	}
	return nil
}

// A snapshot waits for applyTimeout until the replicas of strong databases have caught up.
const (
	applyTimeout = 10 * time.Second
	applyPoll    = time.Millisecond
)

func (x *Executor) awaitApplied(ctx context.Context, db int, index uint64) error {
	for {
		applied, live := uint64(0), false
		x.locked(func() {
			_, live = x.member.Strong.Rows(db)
			applied = strongStatus(x.member, db).Applied
		})
		switch {
		case !live:
			return errNoStrongReplica(db)
		case applied >= index:
			return nil
		case ctx.Err() != nil:
			return fmt.Errorf("its replica of strong database %d has not caught up", db)
		}
		x.tasks.Sleep(applyPoll)
	}
}

func errNoStrongReplica(db int) error {
	return fmt.Errorf("it has no replica of strong database %d", db)
}

// Rest gives a snapshot the share of time that repair has, but at most a quarter while clients are active.
func (s Snapshots) Rest(worked time.Duration) time.Duration {
	const longest = time.Second
	x, percent := s.set.first(), 100
	x.locked(func() {
		if m := x.member; m.Throttled(s.Now()) {
			percent = min(max(m.RatePercent(), 10), 25)
		}
	})
	return min(worked*time.Duration(100-percent)/time.Duration(percent), longest)
}

// lockedReplica implements online.Replica.
type lockedReplica struct {
	exec      *Executor
	partition ring.Partition
	now       int64
}

func (r lockedReplica) CatchUp(since int64) online.CatchUp {
	if r.Map().DatabasesIn(r.partition)&^online.KeptStrong(r.Map()) == 0 { // it has no merging keys to wait for
		return online.CatchUp{Quorum: true, Done: true}
	}
	return online.CatchUp(r.exec.member.Syncer.CatchUpSince(r.now, r.partition, since))
}

func (r lockedReplica) Clock() *causal.Clock { return &r.exec.store.Replica(r.partition).Clock }

func (r lockedReplica) Freeze() (online.Rows, int64, error) {
	rows, err := r.exec.store.TakeSnapshot(r.partition)
	return rows, r.exec.clock.Wall(), err
}

func (r lockedReplica) Map() *ring.Map { return r.exec.member.Map() }

func (r lockedReplica) FreezeStrong(db int, partial bool) (online.Rows, error) {
	p, live := r.exec.member.Strong.Rows(db)
	if !live {
		st := strongStatus(r.exec.member, db)
		if p = st.Rows; !partial || st.Role != strong.Retired || r.exec.store.Replica(p) == nil {
			return nil, errNoStrongReplica(db)
		}
	}
	return r.exec.store.TakeSnapshot(p)
}
