package sleep

import (
	"context"
	"testing"
	"time"

	"shoal/test/bubble"
)

func TestForEndsWithTheTimeOrTheContext(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		for _, step := range []struct {
			d, takes time.Duration
			alive    bool
		}{
			{-time.Second, 0, true},
			{time.Second, time.Second, true},
			{time.Hour, 2 * time.Second, false},
			{0, 0, false},
		} {
			began := time.Now()
			alive := For(ctx, step.d)
			if took := time.Since(began); alive != step.alive || took != step.takes {
				t.Errorf("For(%v) = %v after %v, want %v after %v", step.d, alive, took, step.alive, step.takes)
			}
		}
	})
}
