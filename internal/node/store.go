package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"shoal/antientropy"
	"shoal/engine"
	"shoal/internal/causal"
	"shoal/internal/discovery"
	"shoal/internal/loglimit"
	"shoal/internal/strong"
	"shoal/internal/wire"
	"shoal/ring"
)

// store adapts the engine to member.Store.
type store struct {
	*engine.Store
	log        *slog.Logger
	tasks      *tasks
	onFatal    func(error)    // Options.OnFatal
	logFailure loglimit.Limit // every incremental sync hits an unreadable log again

	// The executor sets these.
	changes changes
	ringMap func() *ring.Map
	written func(key []byte) // called for every row that is stored
}

// fatal stops the node after a disk failure. Continuing could acknowledge writes that are not stored.
func (s *store) fatal(err error) {
	s.log.Error("the disk failed: stopping", "err", err)
	if s.onFatal != nil {
		s.onFatal(err)
	}
	s.tasks.fail(fmt.Errorf("the disk failed: %w", err))
}

// lazySyncEvery is the number of seconds between fsyncs with appendfsync no. They are still needed then, because peers
// trim their logs by what this node has on its disk.
const lazySyncEvery = 5

// syncPeriodically fsyncs deferred writes as often as the current appendfsync asks, until ctx ends.
func (s *store) syncPeriodically(ctx context.Context, appendfsync func() engine.Durability) {
	t := time.NewTicker(time.Second)
	defer t.Stop()
	for second := 1; ; second++ {
		select {
		case <-ctx.Done():
			return
		case <-t.C:
		}
		if d := appendfsync(); d == engine.Always || d == engine.No && second%lazySyncEvery != 0 {
			continue
		}
		if err := s.Sync(); err != nil && ctx.Err() == nil {
			s.fatal(err)
		}
	}
}

// KeepMap stores a ring map durably. The format comes first, so that no older release opens what the map allows.
func (s *store) KeepMap(r *ring.Map) bool {
	return s.kept(s.RaiseFormat(r.Level())) && s.kept(s.SetMeta(metaMap, r.Append(nil)))
}

// KeepAcceptor durably stores what the node has promised and accepted in the agreement on ring maps.
func (s *store) KeepAcceptor(x *ring.AcceptorState) bool {
	return s.kept(s.SetMeta(metaAcceptor, x.Append(nil)))
}

// kept reports whether a write succeeded. Any error but a full disk is fatal.
func (s *store) kept(err error) bool {
	if err != nil && !errors.Is(err, engine.ErrFull) {
		s.fatal(err)
	}
	return err == nil
}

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

func (s *store) Renew(p ring.Partition) error {
	s.log.Error("a row is corrupt or missing; the replica takes a new actor ID", "partition", p)
	return s.Store.Renew(p)
}

// contentsOf counts everything that erasing the store would lose. m may be nil.
func contentsOf(s *engine.Store, m *ring.Map, now int64) discovery.Contents {
	hints, _ := s.HintStats()
	held := discovery.Contents{Tombstones: s.Stats().Tombstones, Hints: int64(hints)}
	for _, p := range s.Partitions() {
		if m == nil || !strong.IsLog(m.Q, p) {
			held.Keys += s.Count(p, now)
		}
	}
	return held
}
