package storage

import (
	"fmt"
	"path"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/engine/files"
	"shoal/ring"
	. "shoal/test/cluster"
)

// largestWrite records the size of the largest write to any write-ahead log. Those happen under the node's lock.
type largestWrite struct {
	mu    sync.Mutex
	bytes int
}

func (x *largestWrite) take() (bytes int) {
	x.mu.Lock()
	defer x.mu.Unlock()
	bytes, x.bytes = x.bytes, 0
	return bytes
}

type meteredLogDisk struct {
	vfs.FS
	largest *largestWrite
}

type meteredLog struct {
	vfs.File
	largest *largestWrite
}

func (d meteredLogDisk) Unwrap() vfs.FS { return d.FS }

func (d meteredLogDisk) metered(name string, f vfs.File, err error) (vfs.File, error) {
	if err == nil && path.Ext(name) == files.SegmentSuffix {
		f = meteredLog{f, d.largest}
	}
	return f, err
}

func (d meteredLogDisk) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := d.FS.Create(name, c)
	return d.metered(name, f, err)
}

func (d meteredLogDisk) OpenReadWrite(name string, c vfs.DiskWriteCategory, o ...vfs.OpenOption) (vfs.File, error) {
	f, err := d.FS.OpenReadWrite(name, c, o...)
	return d.metered(name, f, err)
}

func (f meteredLog) WriteAt(b []byte, at int64) (int, error) {
	f.largest.mu.Lock()
	f.largest.bytes = max(f.largest.bytes, len(b))
	f.largest.mu.Unlock()
	return f.File.WriteAt(b, at)
}

// No tick logs a large collection that is copied, renamed, caught up on or synced in full, and it survives a crash.
func TestWholeCollectionsAreWrittenOutsideTheTick(t *testing.T) {
	const mostLogged = 64 << 10 // an entry may list 4,096 dots
	value := strings.Repeat("v", 8<<10)
	for _, fields := range Variants([]int{260}, 2600) {
		InBubble(t, func(t *testing.T, w *World) {
			var largest largestWrite
			for _, name := range []string{"n1", "n2", "n3"} {
				m := w.Machine(name, Bootstrapping("n1", "n2", "n3"))
				m.WrapDisk = func(disk vfs.FS) vfs.FS { return meteredLogDisk{disk, &largest} }
			}
			w.RestartAll()
			w.AwaitLevel(ring.LatestLevel, w.All[0])
			c, n3 := w.All[0].Client(), w.All[2]
			for i := range fields {
				Do(t, c, "HSET", "{a}1", fmt.Sprint("f", i), value)
			}
			step := func(name string, run func()) {
				time.Sleep(3 * time.Second)
				largest.take()
				run()
				w.InSync(30*time.Second, w.All...)
				time.Sleep(3 * time.Second)
				if bytes := largest.take(); bytes == 0 || bytes > mostLogged {
					t.Errorf("%d fields, %s: the largest log record has %d bytes", fields, name, bytes)
				}
			}
			step("RENAMENX", func() { Do(t, c, "RENAMENX", "{a}1", "{a}2") })
			step("RENAME across slots", func() { Do(t, c, "RENAME", "{a}2", "b") })
			step("a full sync", func() {
				n3.RestartEmpty()
				w.Together(30*time.Second, w.All...)
			})
			step("COPY and catching up", func() {
				n3.Kill()
				time.Sleep(3 * time.Second)
				Do(t, c, "COPY", "b", "{b}c", "REPLACE")
				n3.Up()
				w.Together(15*time.Second, w.All...)
			})
			for _, m := range w.All {
				m.CutPower(0)
			}
			w.RestartAll()
			for _, m := range w.All {
				Want(t, m.Client(), fields, "HLEN", "b")
				Want(t, m.Client(), value, "HGET", "{b}c", "f7")
			}
		})
	}
}
