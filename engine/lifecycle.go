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
	actorID := s.newActor()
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
	r.ActorID, r.Seq = s.newActor(), 0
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
	if s.tailLost {
		return nil
	}
	if err := s.run.update(func(r *runState) { r.tailLostIn |= s.id.bit() }); err != nil {
		return err
	}
	s.tailLost = true
	return nil
}

// logReplica logs the state of a replica that was created or renewed.
func (s *lifecycle) logReplica(p ring.Partition, r *replica) {
	s.tick.b = format.AppendBlocked(s.tick.b, format.EntryReplica, p, nil, appendReplica(nil, r, nil))
	s.noteLogged(r, 0)
}

func (s *lifecycle) newActor() causal.Actor { return s.actors.issue(s.knownActor, s.highestHorizon()) }

// highestHorizon returns the actor ID below which some replica takes no more dots.
func (s *lifecycle) highestHorizon() (horizon causal.Actor) {
	for _, r := range s.replicas.all() {
		horizon = max(horizon, r.Clock.Horizon())
	}
	return horizon
}

func (s *lifecycle) knownActor(a causal.Actor) bool {
	for _, r := range s.replicas.all() {
		if r.Clock.Max(a) > 0 || r.Flushed.Max(a) > 0 {
			return true
		}
	}
	return false
}

// TailMayBeLost reports whether acknowledged writes may be missing: an earlier run deferred its fsyncs and did not stop
// cleanly, and the machine may have rebooted since. It stays true across restarts until TailRestored is called.
func (s *lifecycle) TailMayBeLost() bool { return s.tailLost }

// TailRestored records that every local replica has fetched from its peers what it may have lost. Once all stores
// have done so, that is durable.
func (s *lifecycle) TailRestored() error {
	if !s.tailLost {
		return nil
	}
	if err := s.Sync(); err != nil { // the fetched data must be durable before the flag is cleared
		return err
	}
	s.tailLost = false
	return s.run.update(func(r *runState) { r.tailLostIn &^= s.id.bit() })
}

// StateLost reports whether the store may lack writes that it had fsynced, because the directory was restored from a
// copy or a log was corrupt. Unlike TailMayBeLost, it is not set by a power failure. It stays true across restarts.
func (s *lifecycle) StateLost() bool { return s.stateLost }

// ForgetStateLost clears StateLost, after it has fsynced what the caller wrote in response. Once all stores have done
// so, that is durable.
func (s *lifecycle) ForgetStateLost() error {
	if err := s.EndDurably(); err != nil {
		return err
	}
	if err := s.run.update(func(r *runState) { r.stateLostIn &^= s.id.bit() }); err != nil {
		return err
	}
	s.stateLost = false
	return nil
}
