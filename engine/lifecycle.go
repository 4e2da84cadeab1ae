package engine

import (
	"fmt"
	"slices"

	"shoal/engine/format"
	"shoal/internal/causal"
	"shoal/ring"
)

// Create creates empty replicas with a new actor ID. It ends the current tick and is durable on return.
func (s *lifecycle) Create(ps ...ring.Partition) error { return s.create(ps, false) }

// CreateSyncing is Create for replicas that need a full sync; see FullSync.
func (s *lifecycle) CreateSyncing(ps ...ring.Partition) error {
	if len(ps) > 0 {
		if err := s.markTailLost(); err != nil {
			return err
		}
	}
	return s.create(ps, true)
}

func (s *lifecycle) create(ps []ring.Partition, syncing bool) error {
	for i, p := range ps {
		if s.Replica(p) != nil || slices.Contains(ps[:i], p) {
			return fmt.Errorf("engine: this node already has a replica of partition %d", p)
		}
	}
	actorID := s.newActor(s.knownActor)
	for _, p := range ps {
		r, err := s.addReplica(p, causal.Replica{ActorID: actorID, Syncing: syncing})
		if err != nil {
			return err
		}
		s.logReplica(p, r)
	}
	return s.EndDurably()
}

// Renew gives a replica a new actor ID. That is required after an unreadable row: the clock covers dots whose effect
// may be lost, so the old actor must issue no more dots. It ends the current tick and is durable on return.
func (s *lifecycle) Renew(p ring.Partition) error {
	r := s.replicas.of(p)
	if r == nil {
		return fmt.Errorf("engine: this node has no replica of partition %d", p)
	}
	r.ActorID, r.Seq = s.newActor(s.knownActor), 0
	s.logReplica(p, r)
	return s.EndDurably()
}

// FullSync marks the start or the end of a replica's full sync. Either gives it a new actor ID, as Renew does. It ends
// the current tick and is durable on return, and the mark survives a restart. It also sets TailMayBeLost: after a full
// sync a replica is not in sync until it has completed an incremental sync, and a restart in between must not forget
// that.
func (s *lifecycle) FullSync(p ring.Partition, on bool) error {
	if err := s.markTailLost(); err != nil {
		return err
	}
	if r := s.replicas.of(p); r != nil {
		r.Syncing = on
	}
	return s.Renew(p)
}

// markTailLost durably sets TailMayBeLost.
func (s *lifecycle) markTailLost() error {
	if s.run.tailLost {
		return nil
	}
	doubted := s.run
	doubted.tailLost = true
	if err := writeRun(s.fs, s.opt.Dir, doubted); err != nil {
		return err
	}
	s.run.tailLost = true
	return nil
}

// logReplica logs the state of a replica that was created or renewed.
func (s *lifecycle) logReplica(p ring.Partition, r *replica) {
	s.tick.b = format.AppendBlocked(s.tick.b, format.EntryReplica, p, nil, appendReplica(nil, r, nil))
	s.noteLogged(r, 0)
}

// newActor returns a random actor ID that was not issued in this run and is not taken.
func (s *lifecycle) newActor(taken func(causal.Actor) bool) causal.Actor {
	for {
		a := causal.NewActor(s.opt.Now(), s.opt.Random())
		if !slices.Contains(s.issuedActors, a) && !taken(a) {
			s.issuedActors = append(s.issuedActors, a)
			return a
		}
	}
}

func (s *lifecycle) knownActor(a causal.Actor) bool {
	for _, r := range s.replicas.all() {
		if r.Clock.Max(a) > 0 || r.Flushed.Max(a) > 0 {
			return true
		}
	}
	return false
}

// Incarnation returns the actor ID of this run. No earlier run of this data directory, or of a copy of it, has used it.
func (s *lifecycle) Incarnation() causal.Actor { return s.run.incarnation }

// TailMayBeLost reports whether acknowledged writes may be missing: an earlier run deferred its fsyncs and did not stop
// cleanly, and the machine may have rebooted since. It stays true across restarts until TailRestored is called.
func (s *lifecycle) TailMayBeLost() bool { return s.run.tailLost }

// TailRestored records that every local replica has fetched from its peers what it may have lost. It is durable on
// return.
func (s *lifecycle) TailRestored() error {
	if !s.run.tailLost {
		return nil
	}
	if err := s.Sync(); err != nil { // the fetched data must be durable before the flag is cleared
		return err
	}
	s.run.tailLost = false
	return writeRun(s.fs, s.opt.Dir, s.run)
}
