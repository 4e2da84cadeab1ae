package tcp

import (
	"sync/atomic"
	"time"
)

// beats are the moments at which a node tells all its peers together that it is there. Who hears a peer's sign of life
// when its own beat is half over gives its own at once: so the nodes of a cluster soon beat together, as fireflies do,
// and an idle one wakes once for all that it says and hears, and not for each peer by itself.
type beats struct {
	every time.Duration
	born  time.Time
	last  atomic.Int64 // ns since born
	due   *time.Timer
	ping  func()
}

// heard takes in a peer's sign of life.
func (b *beats) heard() {
	now, last := int64(time.Since(b.born)), b.last.Load()
	if now-last > int64(b.every/2) && b.last.CompareAndSwap(last, now) {
		b.due.Reset(b.every)
		b.ping()
	}
}

// keepBeating gives signs of life while no peer is the first to.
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

// ping tells every peer that was told nothing lately that this node is there. An eighth: what was said a moment before
// this beat would leave too long a silence until the next.
func (t *Transport) ping() {
	for _, p := range *t.table.Load() {
		if l := p.link.Load(); l != nil {
			err := t.reportPosition(l)
			if err == nil {
				err = l.box.ping(t.cfg.PingEvery / 8)
			}
			if err != nil {
				l.close(err)
			}
		}
	}
}
