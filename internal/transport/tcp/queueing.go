package tcp

import (
	"sync/atomic"
	"time"
)

// The connections to a peer in another site share the network's queue, so on a slow link the heartbeats of one wait
// behind the frames of the others. Such a connection is not silent. The peer sends its heartbeats on all connections
// at once, so one that is broken differs in that the others keep receiving theirs.

// maxMissedRounds is how many heartbeats may arrive on each other connection before one that has received nothing
// cannot be waiting in the same queue.
const maxMissedRounds = 4

// arrivals follows what all connections of such a link receive. Its methods are safe for concurrent use.
type arrivals struct {
	connections int
	born        time.Time
	last        atomic.Int64  // when the last byte arrived, since born
	heartbeats  atomic.Uint64 // on all connections together
}

// newArrivals returns nil for a single connection.
func newArrivals(connections int) *arrivals {
	if connections == 1 {
		return nil
	}
	return &arrivals{connections: connections, born: time.Now()}
}

// onBytes records that a connection has received bytes, and returns the mark for its next call of queuedUntil.
func (a *arrivals) onBytes() (mark uint64) {
	a.last.Store(int64(time.Since(a.born)))
	return a.heartbeats.Load()
}

func (a *arrivals) onHeartbeat() { a.heartbeats.Add(1) }

// queuedUntil returns the new deadline of a connection that has been silent for that long, or false if it has none.
func (a *arrivals) queuedUntil(mark uint64, silence time.Duration) (time.Time, bool) {
	deadline := a.born.Add(time.Duration(a.last.Load()) + silence)
	rounds := (a.heartbeats.Load() - mark) / uint64(a.connections-1)
	return deadline, rounds < maxMissedRounds && time.Now().Before(deadline)
}
