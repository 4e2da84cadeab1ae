package tcp

import (
	"sync/atomic"
	"time"
)

// The connections to a peer in another site compete for one link. On a slow one, the heartbeats of a connection wait
// behind the frames of the others, or TCP backs off after losing them. So a connection may be silent for longer while
// the others show that the peer is up.

// queuedSilence is how many times the usual silence that may last. It bounds the time until one broken connection is
// noticed.
const queuedSilence = 5

// arrivals follows what all connections of such a link receive. Its methods are safe for concurrent use.
type arrivals struct {
	born time.Time
	last atomic.Int64 // when the last byte arrived, since born
}

// newArrivals returns nil for a single connection.
func newArrivals(connections int) *arrivals {
	if connections == 1 {
		return nil
	}
	return &arrivals{born: time.Now()}
}

// onBytes records that a connection has received bytes, and returns when.
func (a *arrivals) onBytes() time.Duration {
	now := time.Since(a.born)
	a.last.Store(int64(now))
	return now
}

// deadline returns when a connection counts as silent whose own last bytes arrived at heard, a result of onBytes.
func (a *arrivals) deadline(heard, silence time.Duration) time.Time {
	return a.born.Add(min(time.Duration(a.last.Load())+silence, heard+queuedSilence*silence))
}
