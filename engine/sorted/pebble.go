package sorted

import (
	"fmt"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
)

const memtableBytes = 1 << 20 // never written to: tables are ingested directly

// pebbleFormat is the format of Pebble's files in every release so far. Pebble irreversibly upgrades a directory to the
// version it is opened with, so raising this locks out earlier releases and needs a new data directory format.
const pebbleFormat = pebble.FormatValueSeparation

func (x *Store) options(cacheBytes int64, openTables int) *pebble.Options {
	x.compactions = &compactions{}
	failures := &failures{compactions: x.compactions, closing: make(chan struct{})}
	x.closing = failures.closing
	o := &pebble.Options{
		FS:                    x.fs,
		Lock:                  x.lock,
		FormatMajorVersion:    pebbleFormat,
		MemTableSize:          memtableBytes,
		DisableWAL:            true,
		CacheSize:             cacheBytes,
		MaxOpenFiles:          openTables,
		L0CompactionThreshold: 2 * x.layout.layers, // Pebble counts each layer twice
		L0StopWritesThreshold: 64,
		LBaseMaxBytes:         baseLevelBytes,
		Logger:                pebbleLog{x},
		EventListener: &pebble.EventListener{
			CompactionEnd: failures.compactionEnded,
			BackgroundError: func(err error) {
				failures.note(err, func() { x.log.Error("background flush or compaction failed", "error", err) })
			},
			// Without this handler, Pebble exits the process. With it, the read returns ErrUnreadable.
			DataCorruption: func(info pebble.DataCorruptionInfo) {
				x.Corruption.Count()
				x.Suspect(info.Path)
				if _, due := x.corruptLog.Due(time.Minute); due {
					x.log.Error("a stored block is corrupt", "path", info.Path, "error", info.Details)
				}
			},
		},
	}
	o.Experimental.CompactionScheduler = x.compactions
	for i := range o.Levels {
		o.Levels[i].FilterPolicy = bloom.FilterPolicy(10)
		// End a block before a value that does not fit, however empty the block is. By default it must be almost full,
		// so a value of dozens of megabytes would share a block with the preceding keys and be read with each of them.
		o.Levels[i].BlockSizeThreshold = 1
	}
	return o
}

// scanCacheBytes is enough of the block cache for the indexes of the tables that a scan is in.
const scanCacheBytes = 4 << 20

// LimitCache keeps the block cache small until the returned function is called. A scan of everything would otherwise
// fill it with blocks that nobody reads again.
func (x *Store) LimitCache() (restore func()) {
	return x.cache.Reserve(int(max(0, x.cache.MaxSize()-scanCacheBytes)))
}

// pebbleLog stops the store on Pebble's fatal errors, logs its other errors and discards the rest.
type pebbleLog struct{ x *Store }

func (l pebbleLog) Infof(format string, args ...any) {}

func (l pebbleLog) Errorf(format string, args ...any) {
	l.x.log.Error(fmt.Sprintf(format, args...))
}

func (l pebbleLog) Fatalf(format string, args ...any) {
	l.x.fatal(fmt.Errorf("engine: "+format, args...))
}

// IsCorrupt reports whether Pebble met a block that fails its checksum.
func IsCorrupt(err error) bool { return pebble.IsCorruptionError(err) }
