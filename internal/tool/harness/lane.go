package harness

import (
	"bytes"
	"context"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

const (
	chunkSize  = 32 << 10 // bytes taken from a connection at once
	chunksHeld = 64       // of one direction of a connection, before its sender has to wait
)

// Lane is one direction between two nodes. A cut lane swallows packets and holds what streams carry, the end of the
// stream included, as a network does that loses everything: the sender is not told, and when the lane heals the
// kernel's retransmissions bring the old bytes after all, however late.
type Lane struct {
	bytes atomic.Int64 // that passed, packets and streams

	mu    sync.Mutex
	cuts  int           // faults that cut it now
	delay time.Duration // added on the way
	loss  float64       // share of what is sent that does not arrive at the first try
	open  chan struct{} // closed while nothing cuts it
	reset chan struct{} // closed while it rejects connections
}

func newLane() *Lane {
	l := &Lane{open: make(chan struct{}), reset: make(chan struct{})}
	close(l.open)
	return l
}

// Cut makes it swallow. Cuts add up: it heals when each has been taken back.
func (l *Lane) Cut() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.cuts == 0 {
		l.open = make(chan struct{})
	}
	l.cuts++
}

// Heal takes one cut back.
func (l *Lane) Heal() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.cuts--
	if l.cuts == 0 {
		close(l.open)
	}
}

// Reject makes the lane act like a firewall that rejects: it drops packets and resets the connections that use it,
// which are those of both directions. Rejections do not add up.
func (l *Lane) Reject() {
	l.mu.Lock()
	defer l.mu.Unlock()
	close(l.reset)
}

// Admit ends the rejection.
func (l *Lane) Admit() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.reset = make(chan struct{})
}

// rejection returns a channel that is closed if the lane rejects, or as soon as it does.
func (l *Lane) rejection() <-chan struct{} {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.reset
}

func (l *Lane) rejects() bool {
	select {
	case <-l.rejection():
		return true
	default:
		return false
	}
}

// Slow makes everything take longer on the way; 0 ends it.
func (l *Lane) Slow(delay time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.delay = delay
}

// Lossy makes a share of what is sent get lost; 0 ends it.
func (l *Lane) Lossy(share float64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.loss = share
}

// retransmission is how long the kernel waits before it sends again what was not acknowledged; twice as long each time.
const retransmission = 200 * time.Millisecond

// lost is what losses cost a piece of a stream: the time of its retransmissions, in which everything behind it waits,
// too.
func (l *Lane) lost() (late time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for wait := retransmission; late < 3*time.Second && rand.Float64() < l.loss; wait *= 2 {
		late += wait
	}
	return late
}

func (l *Lane) state() (open chan struct{}, cut bool, delay time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.open, l.cuts > 0, l.delay
}

// Carried is how many bytes the lane has delivered.
func (l *Lane) Carried() int64 { return l.bytes.Load() }

// packet sends one packet by the lane, now or later or never.
func (l *Lane) packet(size int, send func()) {
	_, cut, delay := l.state()
	if cut || l.rejects() || l.lost() > 0 {
		return
	}
	l.bytes.Add(int64(size))
	if delay == 0 {
		send()
		return
	}
	time.AfterFunc(delay, func() {
		if _, cut, _ := l.state(); !cut {
			send()
		}
	})
}

// chunk is a piece of a stream and the moment from which it may arrive.
type chunk struct {
	bytes []byte
	due   time.Time
}

// stream carries one direction of a connection until it ends, the other end is gone, or ctx ends.
func (l *Lane) stream(ctx context.Context, to, from net.Conn) {
	chunks := make(chan chunk, chunksHeld)
	go func() {
		defer close(chunks)
		b := make([]byte, chunkSize)
		for {
			n, err := from.Read(b)
			_, _, delay := l.state()
			if n > 0 {
				select {
				case chunks <- chunk{bytes.Clone(b[:n]), time.Now().Add(delay + l.lost())}:
				case <-ctx.Done():
					return
				}
			}
			if err != nil {
				return
			}
		}
	}()
	for c := range chunks {
		if !l.pass(ctx, c.due) {
			return
		}
		l.bytes.Add(int64(len(c.bytes)))
		if _, err := to.Write(c.bytes); err != nil {
			break // the other end is gone; the sender hears of it by the other direction, if at all
		}
	}
	if l.pass(ctx, time.Time{}) {
		_ = to.(*net.TCPConn).CloseWrite()
	}
	for range chunks { // what nobody takes any more
	}
}

// pass waits until the moment has come and the lane is open; false when ctx ended first.
func (l *Lane) pass(ctx context.Context, due time.Time) bool {
	if wait := time.Until(due); wait > 0 {
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return false
		}
	}
	for {
		open, _, _ := l.state()
		select {
		case <-open:
		case <-ctx.Done():
			return false
		}
		if _, cut, _ := l.state(); !cut {
			return ctx.Err() == nil
		}
	}
}
