package loop

import (
	"testing"
	"time"
)

// byteWatcher reads one byte per call, and records the cycles of the calls.
type byteWatcher struct {
	conn      *Conn
	want      int // bytes
	afterRead func()
	cycles    []uint64
	done      chan struct{}
}

func (w *byteWatcher) Ended() {}

func (w *byteWatcher) Readable() bool {
	if n, _ := w.conn.ReadNow(make([]byte, 1)); n == 0 {
		return true
	}
	w.cycles = append(w.cycles, w.conn.loop.cycle)
	if len(w.cycles) == w.want {
		close(w.done)
		w.conn.watcher = nil
		return false
	}
	w.afterRead()
	return true
}

func TestAWatcherReadsOncePerCycle(t *testing.T) {
	const size = 100
	for name, keepsSending := range map[string]bool{"without further events": false, "with an event per read": true} {
		t.Run(name, func(t *testing.T) {
			l := begin(t)
			c, client := pair(t, l)
			w := &byteWatcher{conn: c, want: size, afterRead: func() {}, done: make(chan struct{})}
			if keepsSending {
				w.afterRead = func() { client.Write([]byte{0}) }
			}
			c.Go(func() {
				if c.WaitRead() == nil {
					c.Watch(w)
				}
				c.Park()
			})
			defer l.post(c.runTask)
			if _, err := client.Write(make([]byte, size)); err != nil {
				t.Fatal(err)
			}
			select {
			case <-w.done:
			case <-time.After(10 * time.Second):
				t.Fatal("the watcher was not told of the data that it left unread")
			}
			for i := 1; i < size; i++ {
				if w.cycles[i] == w.cycles[i-1] {
					t.Fatalf("reads %d and %d are in the same cycle", i-1, i)
				}
			}
		})
	}
}
