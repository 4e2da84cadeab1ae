package executor

import (
	"log/slog"
	"time"

	"shoal/antientropy"
	"shoal/engine"
	"shoal/internal/causal"
	"shoal/internal/loglimit"
	"shoal/internal/wire"
	"shoal/ring"
)

// store adapts the engine to member.Store.
type store struct {
	*engine.Store
	MapStore
	log        *slog.Logger
	logFailure loglimit.Limit // every incremental sync hits an unreadable log again
	writes     writeHistory

	// Executor.attach sets these.
	changes changes
	ringMap func() *ring.Map
	written func(key []byte) // called for every row that is stored
}

// bytes returns the size of a partition's rows.
func (s *store) bytes(p ring.Partition) int64 { return s.Sampler().Bytes(p) }

// Full reports whether the engine refuses writes at this moment. The state machines use member.Member.Full.
func (s *store) Full() bool { return s.Store.Full() != nil }

func (s *store) CountSlot(slot ring.Slot, now int64) int64 {
	keys, err := s.Store.CountSlot(s.ringMap().PartitionOfSlot(slot), slot, now)
	if err != nil {
		s.log.Error("cannot read some rows of a slot; they are not counted", "slot", slot, "err", err)
	}
	return keys
}

func (s *store) Log(p ring.Partition, lacks *causal.Clock, fn func(wire.LogEntry) bool) error {
	err := s.Store.Log(p, lacks, 0, fn)
	if err == nil {
		return nil
	}
	if _, due := s.logFailure.Due(time.Minute); due {
		s.log.Error("the log of a partition cannot be read", "partition", p, "err", err)
	}
	return err
}

// Walk adapts the engine's walk for anti-entropy.
func (s *store) Walk(p ring.Partition, deep bool) antientropy.Walk {
	return walk{s.Store.Walk(p, deep).AsStored()}
}

type walk struct{ *engine.Walk }

func (w walk) Next(limit int, fn func(ring.Slot, []byte, causal.Row, error)) bool {
	return w.Walk.Next(limit, func(r engine.Row) { fn(r.Slot, r.Key, r.State, r.Err) })
}

// Range returns rows in order, for a full sync.
func (s *store) Range(
	p ring.Partition, first bool, after wire.Ref, limit, maxBytes int,
	fn func(ring.Slot, []byte, causal.Row, error),
) (bool, error) {
	return s.Store.Range(p, first, after, limit, maxBytes, fn)
}

// logForcedRenewal is member.Config.ForcedRenewal.
func (s *store) logForcedRenewal(p ring.Partition) {
	s.log.Error("a row is corrupt or missing, or a vote has an unknown outcome; the replica takes a new actor ID",
		"partition", p)
}
