package loglimit

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestOneLineAPeriodCountsTheOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l Limit
		for second := range 10 {
			skipped, due := l.Due(3 * time.Second)
			if due != (second%3 == 0) || due && skipped != min(second, 2) {
				t.Fatalf("second %d: due: %v, %d skipped", second, due, skipped)
			}
			time.Sleep(time.Second)
		}
	})
}
