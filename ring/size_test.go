package ring

import (
	"fmt"
	"testing"
)

// BenchmarkMapSize says how large the map of so many members is, and how long it takes to decode.
func BenchmarkMapSize(b *testing.B) {
	for _, size := range []struct{ members, q int }{{9, 256}, {60, 256}, {300, 4096}} {
		b.Run(fmt.Sprint(size.members), func(b *testing.B) {
			var all []Member
			for i := range size.members {
				ip := fmt.Sprintf("10.0.%d.%d", i/250, 1+i%250)
				all = append(all, Member{
					ID: NodeID(i + 1), Name: fmt.Sprint("shoal-", i), Client: ip + ":6379", Peer: ip + ":16379",
					Weight: 1,
				})
			}
			raw := NewMap(ClusterID{1}, [32]byte{1}, 3, size.q, all...).Append(nil)
			for b.Loop() {
				if _, err := DecodeMap(raw); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(len(raw)), "bytes")
		})
	}
}
