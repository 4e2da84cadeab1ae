package engine

import (
	"errors"
	"fmt"
	"slices"

	"shoal/engine/format"
	"shoal/internal/causal"
	"shoal/ring"
)

// Host makes replicas guests of a kind, and makes those that are not there; NoLearner: they take their places, and each
// begins a new life. Durable before return; the tick so far is ended with it.
func (s *lives) Host(g causal.Learner, ps ...ring.Partition) error {
	life := causal.Actor(0)
	for _, p := range ps {
		r := s.replicas.of(p)
		fresh := r == nil || r.gone
		if life == 0 && (fresh || g == causal.NoLearner) {
			life = s.newActor(s.knownActor)
		}
		if fresh {
			var err error
			if r, err = s.addReplica(p, causal.Replica{}); err != nil {
				return err
			}
		}
		if fresh || g == causal.NoLearner {
			r.ActorID, r.Seq = life, 0
		}
		r.Learner, r.Syncing = g, g != causal.NoLearner
		s.begun(p, r)
	}
	return s.EndDurably()
}

// addReplica puts a replica where there is none.
func (s *lives) addReplica(p ring.Partition, state causal.Replica) (*replica, error) {
	r := newReplica(state)
	if was := s.replicas.of(p); was != nil {
		if was.drops && s.checkpoint != nil {
			if err := s.EndTick(); err != nil {
				return nil, err
			}
			if !s.endCheckpoints() {
				return nil, fmt.Errorf("engine: the dropped replica of partition %d has not been erased yet", p)
			}
		}
		if was.drops {
			// Pebble is about to count on all of the log, and on the drop, which a full disk may have kept out of it.
			if err := errors.Join(s.push(), s.Sync()); err != nil {
				return nil, err
			}
			if err := s.eraseDropped(); err != nil {
				return nil, err
			}
		}
		r.droppedAt, r.loggedKnown = was.droppedAt, true // the log may still have records of what was dropped
	}
	s.place(p, r)
	return r, nil
}

// Drop deletes replicas with all their rows: first in the log, so that nothing before that is replayed again, then in
// the sorted store, where all that there is is older. It answers false, with none dropped, while a checkpoint is under
// way, and then keeps the next one waiting for a while. Durable before return; the tick so far is ended with it.
func (s *lives) Drop(ps ...ring.Partition) (done bool, err error) {
	for _, p := range ps {
		if r := s.replicas.of(p); r == nil || r.gone {
			return false, fmt.Errorf("engine: this node has no replica of partition %d", p)
		}
	}
	s.dropsWait = true
	if s.checkpoint != nil {
		return false, nil
	}
	if err := s.EndTick(); err != nil {
		return false, err
	}
	if s.dropsWait = true; s.checkpoint != nil { // that tick has filled the log, and rows of theirs may be gathered
		return false, nil
	}
	for _, p := range ps {
		s.forgetReplica(p)
	}
	if err := s.push(); err != nil { // the end of a tick might begin a checkpoint
		return false, err
	}
	if err := s.Sync(); err != nil {
		return false, err
	}
	if err := s.eraseDropped(); err != nil { // it is tried again before they are made again, and by Open
		s.log.Warn("cannot erase the rows of dropped replicas; will retry", "error", err)
	}
	s.dropsWait = false
	if err := s.EndTick(); err != nil {
		return false, err
	}
	s.beginCheckpoint()
	return true, nil
}

// forgetReplica leaves a partition as one without a replica.
func (s *lives) forgetReplica(p ring.Partition) {
	r := s.replicas.of(p)
	s.sweeps = slices.DeleteFunc(s.sweeps, func(w sweep) bool { return w.partition == p })
	if s.deadWalk.p == p {
		s.deadWalk = deadWalk{}
	}
	r.dead = deadRows{walkAt: forever}
	r.counts.clear(&s.stats)
	s.stats.rows.Add(-r.counts.rows)
	s.stats.bytes.Add(-r.counts.bytes)
	s.stats.logEntries.Add(-int64(r.logged.n))
	r.counts = counts{}
	s.dropRows(r, s.wal.Seq()+1)
	r.Replica, r.gone, r.erase = causal.Replica{}, true, nil
	s.tick.b = format.AppendBlocked(s.tick.b, format.EntryDrop, p, nil, appendReplica(nil, r, nil))
	s.noteLogged(r, 0)
}

// eraseDropped deletes from Pebble what dropped replicas had there. No checkpoint may be under way. From then on Pebble
// counts on the log up to here: without the records that say so older ones would bring back a part of the rows.
func (s *lives) eraseDropped() error {
	t := s.sorted.NewTables(func(int64) error { return nil }, nil) // a few bytes, of those that are to stay free
	for _, space := range []byte{format.SpaceLog, format.SpaceData} {
		for p, r := range s.replicas.all() {
			if prefix := format.AppendSpace(nil, space, p); r.drops && s.sorted.MayHave(prefix, format.After(prefix)) {
				t.Erase(prefix, format.After(prefix))
			}
		}
	}
	if t.Any() { // else nothing is written: each Open comes here again, also on a full disk
		m, err := s.readMark()
		if err != nil {
			t.End()
			return err
		}
		m.Needs = s.wal.Seq()
		row := markRow(m)
		t.Set(row.name, row.value)
	}
	if err := t.Ingest(); err != nil {
		return err
	}
	for _, r := range s.replicas.all() {
		r.drops = false
	}
	return nil
}

// dropRows forgets all rows and log entries of a replica, those in memory; drops says that those in Pebble are to go,
// and droppedAt, a sequence, that those of earlier records are not to come there.
func (s *lives) dropRows(r *replica, seq uint64) {
	s.indexDots()
	s.rows.Drop(r.rows)
	s.countIndexed(-r.dots.size())
	r.dots, r.logged, r.loggedKnown = nil, dotSet{}, true
	r.lost, r.drops, r.droppedAt, r.changed = false, true, seq, true
}
