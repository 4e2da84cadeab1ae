package loop

import (
	"runtime"
	"testing"
)

// In one cycle, the poll reports that a client has gone, its task ends, and a new connection begins.
func TestAnEventOfAnEndedConnectionReachesNoOther(t *testing.T) {
	l := begin(t)
	gone, client := pair(t, l)
	fresh, _ := pair(t, l)
	ended := make(chan bool, 1)
	gone.Go(gone.Park)
	l.post(func() {
		client.Close()
		for !gone.Abandoned(0) {
			runtime.Gosched()
		}
		l.post(gone.runTask)
		fresh.Go(func() {
			for began := l.cycle; l.cycle == began; {
				fresh.Yield()
			}
			ended <- fresh.Ended()
		})
	})
	if <-ended {
		t.Error("the new connection counts as ended")
	}
}

func TestSlotsAreReused(t *testing.T) {
	l := begin(t)
	slots := make(chan int, 1)
	for range 10 {
		c, _ := pair(t, l)
		c.Go(func() {
			c.Yield()
			slots <- len(l.slots)
		})
		if n := <-slots; n > 2 {
			t.Fatalf("%d slots for one connection at a time", n)
		}
	}
}
