package engine

import (
	"fmt"
	"slices"

	"shoal/engine/format"
	"shoal/internal/causal"
	"shoal/ring"
)

// Create makes empty replicas with a fresh actor. Durable before return; the tick so far is ended with it.
func (s *lives) Create(ps ...ring.Partition) error { return s.create(ps, false) }

// CreateSyncing is Create for replicas that are to be filled: see FullSync.
func (s *lives) CreateSyncing(ps ...ring.Partition) error {
	if len(ps) > 0 {
		if err := s.distrust(); err != nil {
			return err
		}
	}
	return s.create(ps, true)
}

func (s *lives) create(ps []ring.Partition, filling bool) error {
	for i, p := range ps {
		if s.Replica(p) != nil || slices.Contains(ps[:i], p) {
			return fmt.Errorf("engine: this node already has a replica of partition %d", p)
		}
	}
	life := s.newActor(s.knownActor)
	for _, p := range ps {
		r, err := s.addReplica(p, causal.Replica{ActorID: life, Syncing: filling})
		if err != nil {
			return err
		}
		s.begun(p, r)
	}
	return s.EndDurably()
}

// Renew begins a new life of a replica, as it must after an unreadable row: the clock covers dots whose effect may be
// lost, so no further dot may be issued by that life. Durable before return; the tick so far is ended with it.
func (s *lives) Renew(p ring.Partition) error {
	r := s.replicas.of(p)
	if r == nil {
		return fmt.Errorf("engine: this node has no replica of partition %d", p)
	}
	r.ActorID, r.Seq = s.newActor(s.knownActor), 0
	s.begun(p, r)
	return s.EndDurably()
}

// FullSync marks a replica as being filled, or as no longer so. Either begins a new life, as Renew does. Durable before
// return; the tick so far is ended with it. It stays so over Open. From then on the store is as one that may have lost
// a tail: a replica that was filled is not whole before it has pulled, which a boot in between must not forget.
func (s *lives) FullSync(p ring.Partition, on bool) error {
	if err := s.distrust(); err != nil {
		return err
	}
	if r := s.replicas.of(p); r != nil {
		r.Syncing = on
	}
	return s.Renew(p)
}

// distrust makes TailMayBeLost true, durably.
func (s *lives) distrust() error {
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

// begun logs a replica that was created or renewed.
func (s *lives) begun(p ring.Partition, r *replica) {
	s.tick.b = format.AppendBlocked(s.tick.b, format.EntryReplica, p, nil, appendReplica(nil, r, nil))
	s.noteLogged(r, 0)
}

// newActor draws an actor that was neither issued in this run nor is refused by taken.
func (s *lives) newActor(taken func(causal.Actor) bool) causal.Actor {
	for {
		a := causal.NewActor(s.opt.Now(), s.opt.Random())
		if !slices.Contains(s.born, a) && !taken(a) {
			s.born = append(s.born, a)
			return a
		}
	}
}

func (s *lives) knownActor(a causal.Actor) bool {
	for _, r := range s.replicas.all() {
		if r.Clock.Max(a) > 0 || r.Flushed.Max(a) > 0 {
			return true
		}
	}
	return false
}

// Incarnation is the actor of this run: fresh, and never one that an earlier run of this or any copied directory used.
func (s *lives) Incarnation() causal.Actor { return s.run.incarnation }

// TailMayBeLost reports whether writes that were acknowledged may be missing: an earlier run deferred its fsyncs, did
// not stop cleanly, and the machine has booted since, or may have. It stays so over further runs until TailRestored.
func (s *lives) TailMayBeLost() bool { return s.run.tailLost }

// TailRestored says that every replica here has taken in from others what it may have lost. Durable before return.
func (s *lives) TailRestored() error {
	if !s.run.tailLost {
		return nil
	}
	if err := s.Sync(); err != nil { // what was taken in must not be younger than the mark
		return err
	}
	s.run.tailLost = false
	return writeRun(s.fs, s.opt.Dir, s.run)
}
