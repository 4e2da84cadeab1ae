package sorted

import (
	"errors"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"shoal/internal/loglimit"
)

// failures slows down Pebble's background work after an error. Pebble repeats such work at once, so a full or broken
// disk would keep a processor busy.
//
// A compaction is delayed by its scheduler, because Pebble reports its error under a lock. All other work has no
// scheduler, so its own goroutine waits: above all the reading of table statistics, which never gets past a corrupt
// table. Ingestion is not background work, and nothing is ever flushed.
type failures struct {
	compactions *compactions
	closing     chan struct{} // closed to end the waits

	mu         sync.Mutex
	compaction error // of the last one that failed
	log        loglimit.Limit
}

func (f *failures) compactionEnded(info pebble.CompactionInfo) {
	if info.Err != nil {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.compaction = info.Err
	}
}

// note handles a background error, and calls report unless it has done so lately.
func (f *failures) note(err error, report func()) {
	f.mu.Lock()
	ofCompaction := f.compaction != nil && errors.Is(err, f.compaction)
	_, due := f.log.Due(10 * time.Second)
	f.mu.Unlock()
	if due {
		report()
	}
	if ofCompaction {
		f.compactions.failed()
		return
	}
	select {
	case <-time.After(lookAgain):
	case <-f.closing:
	}
}
