package resp

import (
	"errors"
	"sync/atomic"
)

// Sizes of reading ahead, in bytes.
const (
	firstAheadChunk = 512
	aheadChunk      = 64 << 10

	// One client may hold a quarter of maxmemory-clients and all clients a half, but at least this much.
	minAheadLimit    = 16 << 20
	minAllAheadLimit = 64 << 20
)

var errReadAheadFull = errors.New("resp: no room to read ahead")

// aheadLimits are the bytes that one socket and all sockets may read ahead. 0 means no limit.
type aheadLimits struct {
	one, all  int64
	mayBorrow bool // the socket may become the aheadPool's borrower
}

// aheadLimitsOf derives the limits from the settings. Reading ahead does not draw on maxmemory-clients, because a
// client's waiting requests would then leave no memory for the running ones.
func aheadLimitsOf(settings *Settings) aheadLimits {
	clients := settings.ClientMemory.Load()
	if clients == 0 {
		return aheadLimits{one: max(settings.QueryBuffer.Load(), minAheadLimit)}
	}
	return aheadLimits{one: max(clients/4, minAheadLimit), all: max(clients/2, minAllAheadLimit)}
}

// aheadPool is what the queues of all sockets share. When it is full, one queue, the borrower, may still grow to its
// own limit. Clients that read no reply until they have sent a whole pipeline would otherwise each hold a part of the
// pool, and all wait for more until they time out. This way they finish one after another.
type aheadPool struct {
	bytes    atomic.Int64
	borrower atomic.Pointer[readAhead] // nil if there is none
}

// readAhead is a queue of the bytes that a socket has read before its parser could take them. It consists of chunks,
// so growing copies nothing, and memory is freed as the parser advances.
type readAhead struct {
	chunks [][]byte // none is empty
	held   int64    // bytes in chunks
	pool   *aheadPool
}

func (q *readAhead) empty() bool { return q.held == 0 }

// findRoom reports whether the queue may grow. An empty queue always may, so that a socket notices a close behind
// nothing.
func (q *readAhead) findRoom(limits aheadLimits) bool {
	switch {
	case q.empty():
		return true
	case q.held >= limits.one:
		return false
	case limits.all == 0 || q.pool.bytes.Load() < limits.all:
		q.pool.borrower.Store(nil) // what it borrowed has been repaid
		return true
	case !limits.mayBorrow:
		return false
	}
	return q.pool.borrower.Load() == q || q.pool.borrower.CompareAndSwap(nil, q)
}

// fill reads once.
func (q *readAhead) fill(limits aheadLimits, read func([]byte) (int, error)) error {
	if !q.findRoom(limits) {
		return errReadAheadFull
	}
	last := len(q.chunks) - 1
	var chunk []byte
	if last >= 0 && len(q.chunks[last]) < cap(q.chunks[last]) {
		chunk = q.chunks[last]
	} else {
		chunk = make([]byte, 0, min(max(q.held, firstAheadChunk), aheadChunk))
		last++
	}
	n, err := read(chunk[len(chunk):cap(chunk)])
	if n > 0 {
		q.chunks = append(q.chunks[:last], chunk[:len(chunk)+n])
		q.count(int64(n))
	}
	return err
}

// take moves the oldest bytes to dst, and returns their number. The queue must not be empty.
func (q *readAhead) take(dst []byte) int {
	n := copy(dst, q.chunks[0])
	q.count(-int64(n))
	q.chunks[0] = q.chunks[0][n:]
	switch {
	case q.empty():
		q.chunks = nil
	case len(q.chunks[0]) == 0:
		q.chunks[0] = nil
		q.chunks = q.chunks[1:]
	}
	return n
}

// discard empties the queue.
func (q *readAhead) discard() {
	q.count(-q.held)
	q.chunks = nil
}

func (q *readAhead) count(bytes int64) {
	q.held += bytes
	q.pool.bytes.Add(bytes)
	if q.empty() {
		q.pool.borrower.CompareAndSwap(q, nil)
	}
}
