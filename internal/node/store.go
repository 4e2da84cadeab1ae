package node

import (
	"errors"
	"log/slog"
	"time"

	"shoal/antientropy"
	"shoal/engine"
	"shoal/internal/causal"
	"shoal/internal/loglimit"
	"shoal/internal/wire"
	"shoal/ring"
)

// store shows the engine to the machines: coord.Store and antientropy.Store.
type store struct {
	*engine.Store
	log         *slog.Logger
	logUnread   *loglimit.Limit // of what every pull meets again
	changes     *changes
	fatal       func(error)
	partitionOf func(ring.Slot) ring.Partition
	written     func(key []byte) // is told of every row that is stored
}

// KeepMap keeps a ring map.
func (s *store) KeepMap(r *ring.Map) bool { return s.keep(metaMap, r.Append(nil)) }

// KeepAcceptor keeps what the node has promised and accepted.
func (s *store) KeepAcceptor(x *ring.AcceptorState) bool { return s.keep(metaAcceptor, x.Append(nil)) }

func (s *store) keep(name string, raw []byte) bool {
	err := s.SetMeta(name, raw)
	if err != nil && !errors.Is(err, engine.ErrFull) {
		s.fatal(err)
	}
	return err == nil
}

// Full reports whether the engine refuses writes at this moment. The machines go by member.Member.Full.
func (s *store) Full() bool { return s.Store.Full() != nil }

func (s *store) CountSlot(slot ring.Slot, now int64) int64 {
	keys, err := s.Store.CountSlot(s.partitionOf(slot), slot, now)
	if err != nil {
		s.log.Error("rows of a slot cannot be read: they are not counted", "slot", slot, "err", err)
	}
	return keys
}

func (s *store) Log(p ring.Partition, lacks *causal.Clock, fn func(wire.LogEntry) bool) error {
	err := s.Store.Log(p, lacks, 0, fn)
	if err == nil {
		return nil
	}
	if _, due := s.logUnread.Due(time.Minute); due {
		s.log.Error("the log of a partition cannot be read", "partition", p, "err", err)
	}
	return err
}

// Walk shows the engine's walk to the comparison of replicas.
func (s *store) Walk(p ring.Partition, deep bool) antientropy.Walk {
	return walk{s.Store.Walk(p, deep)}
}

type walk struct{ *engine.Walk }

func (w walk) Next(limit int, fn func(ring.Slot, []byte, causal.Row, error)) bool {
	return w.Walk.Next(limit, func(r engine.Row) { fn(r.Slot, r.Key, r.Container, r.Err) })
}

// Range shows rows in order to a refill.
func (s *store) Range(
	p ring.Partition, first bool, after wire.Ref, limit, maxBytes int,
	fn func(ring.Slot, []byte, causal.Row, error),
) (bool, error) {
	return s.Store.Range(p, first, after, limit, maxBytes, fn)
}

func (s *store) Renew(p ring.Partition) error {
	s.log.Error("a row was damaged or lost: the partition's replica begins a new life", "partition", p)
	return s.Store.Renew(p)
}
