package engine

import (
	"sync"
	"sync/atomic"
)

// diskRead is one job of a readPool.
type diskRead struct {
	run    func() (bytes int) // called in the pool; it returns the size of what it keeps for finish
	finish func() (ok bool)   // called by the store's caller afterwards; nil: nothing to do
	waits  []*Wait            // accessed only by the store's caller
}

// readQueue holds the reads of one Wait that have not started. The pool's lock guards it.
type readQueue struct{ reads []*diskRead }

// readPool runs reads in a bounded number of goroutines. Queues take turns, so that a request for thousands of rows
// does not hold up a request for one.
type readPool struct {
	readers int         // goroutines, at most
	notify  func()      // called in the pool when finished stops being empty
	ready   atomic.Bool // finished is not empty
	exited  sync.WaitGroup

	mu       sync.Mutex
	work     sync.Cond    // an idle goroutine may be able to continue
	queues   []*readQueue // in turn; none is empty
	finished []*diskRead
	bytes    int // kept by finished
	started  int // goroutines
	idle     int // goroutines that wait, and have not been signaled
	closed   bool
}

const (
	maxReaders       = 32       // goroutines: enough to fill the queue of an SSD
	maxFinishedBytes = 16 << 20 // no read starts while this much waits for the store's caller
)

// readersOf returns the number of goroutines for each of that many stores.
func readersOf(stores int) int { return min(max(2*maxReaders/stores, maxReaders/4), maxReaders) }

func newReadPool(readers int, notify func()) *readPool {
	p := &readPool{readers: readers, notify: notify}
	p.work.L = &p.mu
	return p
}

// add appends a read to a queue.
func (p *readPool) add(q *readQueue, r *diskRead) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if q.reads = append(q.reads, r); len(q.reads) == 1 {
		p.queues = append(p.queues, q)
	}
	switch {
	case p.idle > 0:
		p.idle--
		p.work.Signal()
	case p.started < p.readers && !p.closed:
		p.started++
		p.exited.Go(p.serve)
	}
}

func (p *readPool) serve() {
	for r := p.next(); r != nil; r = p.next() {
		bytes := r.run()
		p.mu.Lock()
		p.finished, p.bytes = append(p.finished, r), p.bytes+bytes
		first := !p.ready.Swap(true)
		p.mu.Unlock()
		if first {
			p.notify()
		}
	}
}

// next waits for a read. It returns nil when the pool is closed.
func (p *readPool) next() *diskRead {
	p.mu.Lock()
	defer p.mu.Unlock()
	for !p.closed && (len(p.queues) == 0 || p.bytes >= maxFinishedBytes) {
		p.idle++
		p.work.Wait()
	}
	if p.closed {
		return nil
	}
	q, r := p.queues[0], p.queues[0].reads[0]
	p.queues[0], q.reads[0] = nil, nil
	if p.queues, q.reads = p.queues[1:], q.reads[1:]; len(q.reads) > 0 {
		p.queues = append(p.queues, q)
	}
	return r
}

// take returns the reads that have finished since the last call.
func (p *readPool) take() []*diskRead {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.bytes >= maxFinishedBytes {
		p.idle = 0
		p.work.Broadcast()
	}
	list := p.finished
	p.finished, p.bytes = nil, 0
	p.ready.Store(false)
	return list
}

// close waits for the running reads. No other read starts.
func (p *readPool) close() {
	p.mu.Lock()
	p.closed = true
	p.work.Broadcast()
	p.mu.Unlock()
	p.exited.Wait()
}
