package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"shoal/engine"
	"shoal/engine/files"
	"shoal/internal/process"
	"shoal/ring"
)

// store is the node's open data directory. The executors work on its rows.
type store struct {
	*engine.Directory
	log     *slog.Logger
	tasks   *process.Tasks
	onFatal func(error) // Options.OnFatal

	survivors []ring.Member // of the RING FORCE that caused this start, if one did

	mapMu     sync.Mutex
	keptEpoch uint64 // of the last KeepMap
}

// hasReplicas reports whether a directory holds any partition.
func hasReplicas(d *engine.Directory) bool {
	return slices.ContainsFunc(d.Stores(), func(s *engine.Store) bool { return len(s.Partitions()) > 0 })
}

// fatal stops the node after a disk failure. Continuing could acknowledge writes that are not stored.
func (s *store) fatal(err error) {
	s.log.Error("the disk failed: stopping", "err", err)
	if s.onFatal != nil {
		s.onFatal(err)
	}
	s.tasks.Fail(fmt.Errorf("the disk failed: %w", err))
}

// close closes the directory. Once the logs are fsynced, it has every acknowledged write, so a lack of space for the
// rest is no failure: the next start proceeds as after a crash.
func (s *store) close() error {
	unsynced := s.Sync()
	err := s.Close()
	if unsynced == nil && (errors.Is(err, engine.ErrFull) || files.IsDiskFull(err)) {
		s.log.Warn("the disk is too full to record a clean stop; all acknowledged writes are on it", "err", err)
		return nil
	}
	return cmp.Or(err, unsynced)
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

// KeepMap stores a ring map durably, unless an executor has stored it or a newer one. The format comes first, so that
// no older release opens what the map allows.
func (s *store) KeepMap(r *ring.Map) bool {
	s.mapMu.Lock()
	defer s.mapMu.Unlock()
	if r.Epoch > s.keptEpoch && s.kept(s.RaiseFormat(r.Level())) && s.kept(s.SetMeta(metaMap, r.Append(nil))) {
		s.keptEpoch = r.Epoch
	}
	return r.Epoch <= s.keptEpoch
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
