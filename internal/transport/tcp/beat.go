package tcp

import (
	"sync/atomic"
	"time"
)

// beats schedules the heartbeats, which a node sends to all its peers at once. A node that receives a heartbeat in the
// second half of its own interval sends its own immediately. The nodes of a cluster therefore soon synchronize, and an
// idle node wakes once per interval instead of once per peer.
type beats struct {
	every time.Duration
	born  time.Time
	last  atomic.Int64 // ns since born
	due   *time.Timer
	ping  func()
}

// heard handles a peer's heartbeat.
func (b *beats) heard() {
	now, last := int64(time.Since(b.born)), b.last.Load()
	if now-last > int64(b.every/2) && b.last.CompareAndSwap(last, now) {
		b.due.Reset(b.every)
		b.ping()
	}
}

// keepBeating sends heartbeats when no peer's heartbeat has triggered them.
func (t *Transport) keepBeating() {
	defer t.wg.Done()
	defer t.beats.due.Stop()
	for {
		select {
		case <-t.beats.due.C:
			t.beats.last.Store(int64(time.Since(t.beats.born)))
			t.beats.due.Reset(t.beats.every)
			t.ping()
		case <-t.ctx.Done():
			return
		}
	}
}

// ping sends a heartbeat to every peer that was sent nothing in the last eighth of the interval. A longer window would
// leave too long a silence until the next heartbeat.
func (t *Transport) ping() {
	if t.cfg.Stuck() {
		return
	}
	for _, p := range *t.table.Load() {
		if l := p.link.Load(); l != nil {
			err := t.reportPosition(l)
			for _, c := range l.channels {
				if err == nil && p.far {
					err = c.box.control(c.flow.receipt())
				} else if err == nil {
					err = c.box.ping(t.cfg.PingEvery / 8)
				}
			}
			if err != nil {
				l.close(err)
			}
		}
	}
}
