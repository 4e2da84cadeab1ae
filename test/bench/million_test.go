//go:build linux

package main

import (
	"testing"
	"time"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// BenchmarkMillion is how long commands on a hash of a million fields hold up others, µs: all ticks of all three owners
// together, and the longest piece of HGETALL's reply.
func BenchmarkMillion(b *testing.B) {
	const fields, each = 1_000_000, 1000
	x := newOwners(b, dataset{ValueSize: 32})
	do := func(name string, args ...[]byte) float64 {
		began := time.Now()
		x.run(x.list[0], [][]wire.Op{{{Code: types.Named(name), Key: []byte("hash"), Args: args, Streams: true}}})
		return float64(time.Since(began).Microseconds())
	}
	for b.Loop() {
		for from := uint32(0); from < fields; from += each {
			var args [][]byte
			for i := from; i < from+each; i++ {
				args = append(args, appendKey(nil, i), x.values.append(nil, i, 0))
			}
			do("hset", args...)
		}
		do("hlen")
		if x.last.Int != fields {
			b.Fatalf("%d fields", x.last.Int)
		}
		b.ReportMetric(do("hgetall"), "HGETALL-µs")
		longest, began := time.Duration(0), time.Now()
		x.last.Listing.Append(nil, 2, 64<<10, func([]byte) bool {
			longest, began = max(longest, time.Since(began)), time.Now()
			return true
		})
		b.ReportMetric(float64(longest.Microseconds()), "piece-µs")
		b.ReportMetric(do("expire", []byte("1000")), "EXPIRE-µs")
		b.ReportMetric(do("del"), "DEL-µs")
		if x.last.Int != 1 {
			b.Fatal("nothing was deleted")
		}
	}
}
