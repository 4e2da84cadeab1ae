package store

import (
	"context"
	"io"
	"testing"
	"time"

	"shoal/test/bubble"
)

func TestRetriesLastAsLongAsAnnounced(t *testing.T) {
	for _, timeout := range []time.Duration{10 * time.Second, time.Hour} {
		want := min(timeout, time.Minute)
		bubble.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), timeout)
			defer cancel()
			var announced time.Duration
			r := retrier{patience: time.Minute, waiting: func(_ error, limit time.Duration) { announced = limit }}
			began := time.Now()
			err := r.do(ctx, func() error { return io.ErrUnexpectedEOF })
			lasted := time.Since(began)
			if err == nil || announced != want || lasted < want || lasted > want+maxPause {
				t.Errorf("announced %v and lasted %v, want %v; error: %v", announced, lasted, want, err)
			}
		})
	}
}
