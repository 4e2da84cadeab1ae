//go:build linux

package ondisk

import (
	"flag"
	"testing"
	"time"
)

var flushedKeys = flag.Int("keys", 2_000_000, "keys that BenchmarkFlush removes")

// BenchmarkFlush reports the time from sending a flush until the sorted store is down to a tenth, and the CPU time and
// the bytes written until then. After two minutes it gives up, which shows in the share that is left.
func BenchmarkFlush(b *testing.B) {
	for _, c := range []struct {
		name, command string
		db            int
		flags         []string
	}{
		{"merging", "FLUSHALL", 0, nil},
		{"strong", "FLUSHALL", 0, []string{"--standalone"}},
		{"merging-db0", "FLUSHDB", 0, nil},
		{"merging-db1", "FLUSHDB", 1, nil},
	} {
		b.Run(c.name, func(b *testing.B) {
			for b.Loop() {
				x := start(b, c.db, append(c.flags, "--memory", "128mb")...)
				x.set(*flushedKeys, 200, inOrder)
				x.reportFlush(c.command)
			}
			b.ReportMetric(0, "ns/op")
		})
	}
}

func (x *node) reportFlush(command string) {
	before, full, began := x.settle(), x.tableBytes(), time.Now()
	if err := x.client.Do(x.b.Context(), command).Err(); err != nil {
		x.b.Fatal(err)
	}
	for x.tableBytes() > full/10 && time.Since(began) < 2*time.Minute {
		time.Sleep(100 * time.Millisecond)
	}
	after := x.usage()
	x.b.ReportMetric(time.Since(began).Seconds(), "s")
	x.b.ReportMetric((after.cpu - before.cpu).Seconds(), "CPU-s")
	x.b.ReportMetric(float64(after.written-before.written)/1e6, "written-MB")
	x.settle()
	x.b.ReportMetric(float64(full)/1e6, "before-MB")
	x.b.ReportMetric(float64(x.tableBytes())/1e6, "left-MB")
}
