package engine

import (
	"cmp"
	crand "crypto/rand"
	"encoding/binary"
	"log/slog"
	"time"

	"shoal/engine/rows"

	"github.com/cockroachdb/pebble/v2/vfs"
)

func (o *Options) defaults() {
	o.lowerThresholds()
	o.Threads = cmp.Or(o.Threads, 1)
	if o.FS == nil {
		o.FS = vfs.Default
	}
	if o.Now == nil {
		o.Now = func() int64 { return time.Now().UnixMilli() }
	}
	if o.Random == nil {
		o.Random = func() uint32 {
			var b [4]byte
			_, _ = crand.Read(b[:]) // never fails
			return binary.LittleEndian.Uint32(b[:])
		}
	}
	if o.MemoryBytes <= 0 {
		o.MemoryBytes = 256 << 20
	}
	if o.LogBytes <= 0 {
		o.LogBytes = min(384<<20, max(o.MemoryBytes*3/4, 13<<20))
	}
	if o.ReserveBytes <= 0 {
		o.ReserveBytes = 64 << 20
	}
	if o.CacheBytes <= 0 {
		o.CacheBytes = min(64<<20, max(o.MemoryBytes/10, 8<<20))
	}
	if o.scanAtMost == 0 {
		o.scanAtMost = scanAtMost
	}
	if o.largeLeast == 0 {
		o.largeLeast = rows.MinLarge
	}
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	if o.OnFatal == nil {
		log := o.Log
		o.OnFatal = func(err error) {
			log.Error("disk I/O failed; stopping, because data in memory may differ from data on disk",
				"error", err)
			panic(err)
		}
	}
}
