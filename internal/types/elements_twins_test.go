package types

import (
	"fmt"
	"testing"
)

// A collection of any size is stored as one list while part of it has expired, or it has a sibling of another type.
func BenchmarkOpenManyTwins(t *testing.B) {
	a, b := sides(t)
	members := make([]string, 20_000)
	for i := range members {
		members[i] = fmt.Sprint(i)
	}
	a.do("sadd", "k", members...)
	b.do("sadd", "k", members...)
	meet("k", a, b)
	for t.Loop() {
		if got := a.do("scard", "k"); got != "20000" {
			t.Fatal(got)
		}
	}
}
