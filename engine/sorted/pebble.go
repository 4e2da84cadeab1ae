package sorted

import (
	"fmt"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
)

const memtableBytes = 1 << 20 // nothing is ever written to it: tables are taken in whole

// pebbleFormat is the format of Pebble's files in every release so far. Pebble irreversibly upgrades a directory to the
// version it is opened with, so raising this locks out earlier releases and needs a new data directory format.
const pebbleFormat = pebble.FormatValueSeparation

func (x *Store) options(cacheBytes int64, openTables int) *pebble.Options {
	o := &pebble.Options{
		FS:                    x.fs,
		Lock:                  x.lock,
		FormatMajorVersion:    pebbleFormat,
		MemTableSize:          memtableBytes,
		DisableWAL:            true,
		CacheSize:             cacheBytes,
		MaxOpenFiles:          openTables,
		L0CompactionThreshold: 4,
		L0StopWritesThreshold: 64,
		LBaseMaxBytes:         64 << 20,
		Logger:                pebbleLog{x},
		EventListener: &pebble.EventListener{
			BackgroundError: func(err error) { x.log.Error("background flush or compaction failed", "error", err) },
			// Left unset, Pebble ends the process. The read that met it answers ErrUnreadable instead.
			DataCorruption: func(info pebble.DataCorruptionInfo) {
				x.Damage.Count()
				if _, due := x.corruptLog.Due(time.Minute); due {
					x.log.Error("a stored block is corrupt", "path", info.Path, "error", info.Details)
				}
			},
		},
	}
	o.Experimental.CompactionScheduler = &compactions{}
	for i := range o.Levels {
		o.Levels[i].FilterPolicy = bloom.FilterPolicy(10)
		// A block ends before a value that does not fit, however little is in it. By default it must be nearly full for
		// that: then a value of dozens of megabytes stands in one block with the keys before it, and each look at those
		// reads it.
		o.Levels[i].BlockSizeThreshold = 1
	}
	return o
}

// pebbleLog turns Pebble's fatal errors into ours and keeps its chatter for debugging.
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
