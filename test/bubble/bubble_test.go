package bubble_test

import (
	"runtime"
	"sync"
	"testing"
	"time"

	"shoal/test/bubble"
)

// With synctest.Test and -race on two processors, this ends the process.
func TestTimersFireInManyGoroutinesAtOnce(t *testing.T) {
	processors := runtime.GOMAXPROCS(0)
	bubble.Test(t, func(*testing.T) {
		for range 50 {
			var all sync.WaitGroup
			for range 4 {
				all.Go(func() {
					for range 500 {
						<-time.After(0)
					}
				})
			}
			all.Wait()
			time.AfterFunc(time.Second, func() {})
			time.Sleep(2 * time.Second)
		}
	})
	if now := runtime.GOMAXPROCS(0); now != processors {
		t.Errorf("%d processors after the bubble, %d before", now, processors)
	}
}
