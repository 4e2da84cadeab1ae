package types

import (
	"fmt"
	"testing"
	"time"

	"shoal/rdb"
)

func TestRestoredGroupsAreNotEachSearchedFor(t *testing.T) {
	v := rdb.Value{Kind: rdb.Streams, Stream: &rdb.Stream{Groups: make([]rdb.Group, 40_000)}}
	for i := range v.Stream.Groups {
		v.Stream.Groups[i].Name = fmt.Append(nil, i)
	}
	start := time.Now()
	got := newStore(t).do("restore", "k", "0", string(v.Append(nil)))
	if took := time.Since(start); got != "OK" || took > 3*time.Second {
		t.Errorf("%s after %v", got, took)
	}
}
