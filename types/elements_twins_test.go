package types

import (
	"fmt"
	"testing"
	"time"
)

// A collection of any size is one list while a part of it has ended, or a value of another type stands beside it.
func TestManyTwinsAreNotEachSearchedFor(t *testing.T) {
	a, b := sides(t)
	members := make([]string, 20_000)
	for i := range members {
		members[i] = fmt.Sprint(i)
	}
	a.do("sadd", "k", members...)
	b.do("sadd", "k", members...)
	meet("k", a, b)
	start := time.Now()
	if got, took := a.do("scard", "k"), time.Since(start); got != "20000" || took > 3*time.Second {
		t.Errorf("%s after %v", got, took)
	}
}
