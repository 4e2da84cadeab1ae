package causal

import (
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"runtime"
	"testing"
)

// BenchmarkMemory measures the bytes per element of a large collection, with 20-byte names and 32-byte values (8 for
// scores).
func BenchmarkMemory(b *testing.B) {
	for kind, value := range map[Kind][]byte{
		KindHash: make([]byte, 32), KindSet: nil, KindSortedSet: make([]byte, 8), KindList: make([]byte, 32),
	} {
		b.Run(fmt.Sprint(kind), func(b *testing.B) {
			const n = 100_000
			live := func() uint64 {
				runtime.GC()
				var m runtime.MemStats
				runtime.ReadMemStats(&m)
				return m.HeapAlloc
			}
			before, e, vector := live(), newElements(kind), Vector{{7, 1}}
			for i, at := range rand.New(rand.NewPCG(1, 2)).Perm(n) {
				name := fmt.Appendf(nil, "key:%016d", at)
				if kind == KindSortedSet {
					binary.BigEndian.PutUint64(value, math.Float64bits(float64(at*7919%n)))
				}
				if kind == KindList {
					name = binary.BigEndian.AppendUint64(make([]byte, 12), uint64(i)<<20)
				}
				e.Put(name, Version{
					Dot: Dot{7, uint64(i + 1)}, HLC: 1_800_000_000_000<<16 + uint64(i)<<30 + uint64(i%300),
				}, value)
			}
			b.ReportMetric(float64(live()-before)/n, "B/element")
			b.ReportMetric(float64(e.Memory())/n, "said-B/element")
			runtime.KeepAlive(vector)
			runtime.KeepAlive(&e)
		})
	}
}
