package types

import (
	"fmt"
	"testing"

	"shoal/internal/rdb"
)

func BenchmarkRestoreManyGroups(b *testing.B) {
	v := rdb.Value{Kind: rdb.Streams, Stream: &rdb.Stream{Groups: make([]rdb.Group, 40_000)}}
	for i := range v.Stream.Groups {
		v.Stream.Groups[i].Name = fmt.Append(nil, i)
	}
	dump := string(v.Append(nil))
	for b.Loop() {
		if got := newStore(b).do("restore", "k", "0", dump); got != "OK" {
			b.Fatal(got)
		}
	}
}
