package node

import (
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"shoal/ring"
)

const lossShownFor = 24 * time.Hour // in status and metrics

// losses records the partitions of which every copy was lost. It is safe for concurrent use.
type losses struct {
	store metaStore
	log   *slog.Logger

	mu    sync.Mutex
	found map[ring.Partition]int64 // when this node found out, unix ms
}

func readLosses(store metaStore, log *slog.Logger) *losses {
	l := &losses{store: store, log: log, found: map[ring.Partition]int64{}}
	if err := readJSON(store, metaLosses, &l.found); err != nil {
		log.Warn("the record of lost partitions cannot be read", "err", err)
	}
	return l
}

// recent lists the partitions that are still reported, in order.
func (l *losses) recent(wall int64) []ring.Partition {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.DeleteFunc(slices.Sorted(maps.Keys(l.found)), func(p ring.Partition) bool {
		return wall-l.found[p] > lossShownFor.Milliseconds()
	})
}

// record logs and saves partitions that were lost.
func (l *losses) record(wall int64, lost []ring.Partition) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, p := range lost {
		l.found[p] = wall
	}
	l.log.Error("DATA LOSS: every copy of these partitions was lost, and they continue without their keys. Restore "+
		"the keys from a backup, and wait for /readyz before stopping the next node",
		"count", len(lost), "partitions", lost)
	if err := writeJSON(l.store, metaLosses, &l.found); err != nil {
		l.log.Warn("the record of lost partitions cannot be saved", "err", err)
	}
}
