package engine

import (
	"errors"
	"fmt"
	"slices"

	"shoal/engine/format"
	"shoal/engine/sorted"
	"shoal/internal/causal"
	"shoal/ring"
)

// SetLearner makes the replicas learners of kind g, creating those that do not exist. With NoLearner it promotes them
// to owners, and each takes a new actor ID. It ends the current tick and is durable on return.
func (s *lifecycle) SetLearner(g causal.Learner, ps ...ring.Partition) error {
	actorID := causal.Actor(0)
	for _, p := range ps {
		r := s.replicas.of(p)
		fresh := r == nil || r.gone
		if actorID == 0 && (fresh || g == causal.NoLearner) {
			actorID = s.newActor()
		}
		if fresh {
			var err error
			if r, err = s.addReplica(p, causal.Replica{}); err != nil {
				return err
			}
		}
		if fresh || g == causal.NoLearner {
			r.ActorID, r.Seq = actorID, 0
		}
		r.Learner, r.Syncing = g, g != causal.NoLearner
		s.logReplica(p, r)
	}
	return s.EndDurably()
}

// addReplica creates a replica for a partition that has none.
func (s *lifecycle) addReplica(p ring.Partition, state causal.Replica) (*replica, error) {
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
			// Pebble is about to depend on the whole log, including the drop, which a full disk may have delayed.
			if err := errors.Join(s.push(), s.Sync()); err != nil {
				return nil, err
			}
			if err := s.eraseDropped(); err != nil {
				return nil, err
			}
		}
		r.droppedAt, r.loggedKnown = was.droppedAt, true // the log may still hold the old replica's records
	}
	s.place(p, r)
	return r, nil
}

// Drop deletes replicas with all their rows: first in the log, so that earlier records are not replayed, then in the
// sorted store, whose contents are all older. While a checkpoint is in progress, it drops nothing, returns false and
// delays the next checkpoint for a while. It ends the current tick and is durable on return.
func (s *lifecycle) Drop(ps ...ring.Partition) (done bool, err error) {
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
	s.dropsWait = true
	if s.checkpoint != nil { // that tick began a checkpoint, which may hold their rows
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
	// As before a checkpoint. After an error, Open refuses the older counts.
	_ = s.saveCounts()
	if err := s.eraseDropped(); err != nil { // retried by addReplica and by Open
		s.log.Warn("cannot erase the rows of dropped replicas; will retry", "error", err)
	}
	s.dropsWait = false
	if err := s.EndTick(); err != nil {
		return false, err
	}
	s.beginCheckpoint()
	return true, nil
}

// forgetReplica clears a replica's state in memory and logs the drop.
func (s *lifecycle) forgetReplica(p ring.Partition) {
	r := s.replicas.of(p)
	s.sweeps = slices.DeleteFunc(s.sweeps, func(w sweep) bool { return w.partition == p })
	s.collector.forgetDead(p, r)
	s.stats.logEntries.Add(-int64(r.logged.n))
	s.dropRows(r, s.wal.Seq()+1)
	r.Replica, r.gone, r.erase = causal.Replica{}, true, nil
	s.tick.b = format.AppendBlocked(s.tick.b, format.EntryDrop, p, nil, appendReplica(nil, r, nil))
	s.noteLogged(r, 0)
}

// forgetDead removes a partition's rows from the candidates for garbage collection.
func (s *collector) forgetDead(p ring.Partition, r *replica) {
	if s.deadWalk.p == p {
		s.deadWalk = deadWalk{}
	}
	r.dead = deadRows{walkAt: forever}
}

// eraseDropped deletes the data of dropped replicas from Pebble. No checkpoint may be in progress. Afterwards Pebble
// depends on the log up to the current sequence: without the drop records, older records would restore some of the
// rows. It depends on nothing later: if the log has lost what the mark needed, all replicas have been dropped.
func (s *lifecycle) eraseDropped() error {
	t := s.sorted.NewTables(func(int64) error { return nil }, nil) // small enough to use the disk reserve
	s.rows.Pages.Release(func(p ring.Partition) bool { return s.replicas.of(p) != nil && s.replicas.of(p).drops })
	for _, space := range []byte{format.SpaceLog, format.SpaceData, format.SpacePaged, format.SpacePage} {
		for p, r := range s.replicas.all() {
			if prefix := format.AppendSpace(nil, space, p); r.drops && s.sorted.MayHave(prefix, format.After(prefix)) {
				t.Erase(prefix, format.After(prefix))
			}
		}
	}
	m, err := readMark(s.sorted, s.id)
	if err != nil {
		return t.Abandon(err)
	}
	if t.Any() || m.Needs > s.wal.Seq() { // otherwise write nothing: every Open runs this, even on a full disk
		m.Needs = s.wal.Seq()
		row := markRow(s.id, m)
		t.Set(row.name, row.value)
	}
	if err := t.Ingest(); err != nil {
		return err
	}
	var erased []sorted.Span
	for p, r := range s.replicas.all() {
		if r.drops {
			erased = append(erased, namesOf(format.SpaceLog, p), namesOf(format.SpaceData, p))
		}
	}
	if err := s.sorted.CloseErased(erased); err != nil {
		return err
	}
	for _, r := range s.replicas.all() {
		r.drops = false
	}
	return nil
}

// dropRows discards a replica's rows and log entries in memory. It sets drops, so that those in Pebble are erased, and
// droppedAt, so that records before seq never reach Pebble.
func (s *lifecycle) dropRows(r *replica, seq uint64) {
	s.indexDots()
	s.rows.Drop(r.rows)
	r.counts.replace(counts{}, &s.stats)
	s.loader.rowsDropped()
	r.coldDead.names = nil
	s.countIndexed(-r.dots.size())
	r.dots, r.logged, r.loggedKnown = nil, dotSet{}, true
	r.lost, r.drops, r.droppedAt, r.changed = false, true, seq, true
}
