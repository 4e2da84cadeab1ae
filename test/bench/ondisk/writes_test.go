//go:build linux

package ondisk

import (
	"fmt"
	"math/rand/v2"
	"testing"
)

const (
	memory     = 32 << 20
	valueBytes = 2000
	overwrites = 150_000
)

// BenchmarkWrites fills a node with a multiple of its memory, and then overwrites random keys. For both phases it
// reports the CPU time of a SET, and how many times its value is written, including the background work that follows.
func BenchmarkWrites(b *testing.B) {
	for _, times := range []float64{0.25, 2.5, 25} {
		b.Run(fmt.Sprint("data=", times), func(b *testing.B) {
			keys := int(times * memory / valueBytes)
			for b.Loop() {
				x := start(b, 0, "--memory", fmt.Sprint(memory))
				x.report("new", keys, inOrder)
				x.report("overwrite", overwrites, func(_ int, r *rand.Rand) int { return r.IntN(keys) })
				b.ReportMetric(float64(x.tableBytes())/float64(keys*valueBytes), "tables/data")
			}
			b.ReportMetric(0, "ns/op")
		})
	}
}

func (x *node) report(phase string, sets int, key func(int, *rand.Rand) int) {
	before := x.usage()
	x.set(sets, valueBytes, key)
	after := x.settle()
	x.b.ReportMetric(float64((after.cpu-before.cpu).Microseconds())/float64(sets), phase+"-CPU-µs")
	x.b.ReportMetric(float64(after.written-before.written)/float64(sets*valueBytes), phase+"-written/value")
}
