package progress

import (
	"strings"
	"testing"
	"time"

	"shoal/test/bubble"
)

func TestPlainLinesShowRateAndTimeLeft(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		var out strings.Builder
		keys, size := New(&out, "Restoring", 40_000, "keys"), New(&out, "Following", 0, Bytes)
		size.Note("lag 2s")
		for range 10 {
			time.Sleep(time.Second)
			keys.Add(1000)
		}
		size.Set(20 << 20)
		want := "Restoring: 5,000 keys of 40,000 keys (12%), 1,000 keys/s, 35s left\n" +
			"Restoring: 10,000 keys of 40,000 keys (25%), 1,000 keys/s, 30s left\n" +
			"Following: 20 MiB, 2.0 MiB/s, lag 2s\n"
		if out.String() != want {
			t.Errorf("got:\n%swant:\n%s", out.String(), want)
		}
	})
}
