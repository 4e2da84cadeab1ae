package loglimit

import (
	"strconv"
	"testing"
	"time"

	"shoal/test/bubble"
)

func TestOneLineAPeriodCountsTheOthers(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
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

func TestKindsAreApartAndBounded(t *testing.T) {
	var k Kinds
	for i := range 3 * mostKinds {
		_, first := k.Of(strconv.Itoa(i)).Due(time.Hour)
		_, second := k.Of(strconv.Itoa(i)).Due(time.Hour)
		if !first || second || len(k.limits) > mostKinds {
			t.Fatalf("kind %d: due: %v, %v; %d are kept", i, first, second, len(k.limits))
		}
	}
}
