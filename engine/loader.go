package engine

import (
	"bytes"

	"shoal/engine/rows"
	"shoal/engine/sorted"
)

// Wait collects the background reads that one request needs. The zero value is ready to use. It must not be copied.
type Wait struct {
	// Done, if set, is called by Loader.Finish when the last read has finished.
	Done func()

	left   int
	failed bool
	queue  readQueue
}

// Pending reports whether reads are still to finish.
func (w *Wait) Pending() bool { return w.left > 0 }

// Failed reports whether prefetching again would not help, because something is unreadable or too large for the cache.
// Reading it in the usual way returns the error, if any.
func (w *Wait) Failed() bool { return w.failed }

// Loader reads the sorted store in the background, so that the store's caller does not wait for the disk. It is only an
// optimization: whatever it has not loaded, or has left memory again, is read when it is needed. Except where noted,
// its methods may be called only by the store's caller.
type Loader struct {
	rows       *rows.Memory
	sorted     *sorted.Store
	replicas   *replicas
	filtersFit func() bool
	indexDots  func()

	pool     *readPool
	byName   map[string]*diskRead // the unfinished reads of single rows
	pending  int                  // unfinished reads of all kinds
	total    int64                // reads that have finished
	rowsRead int64                // those of single rows
	drops    uint64               // counts the times that rows left memory without a checkpoint
}

// maxPendingReads bounds the unfinished reads. Further rows are not prefetched.
const maxPendingReads = 1 << 18

// StartLoader gives a store its Loader. From then on, walks, sweeps and garbage collection read ahead.
// notify is called from another goroutine when the store's caller should call Finish.
func (s *Store) StartLoader(notify func()) *Loader {
	s.loader = &Loader{
		rows: s.rows, sorted: s.sorted, replicas: &s.replicas, filtersFit: s.filtersFit,
		indexDots: s.indexDots, pool: newReadPool(readersOf(s.id.count), notify), byName: map[string]*diskRead{},
	}
	return s.loader
}

// filtersFit is sorted.FiltersFit for the rows of all stores, which share the block cache.
func (s *base) filtersFit() bool {
	return sorted.FiltersFit(s.stats.rows.Load()+s.others.rows, s.opt.CacheBytes)
}

// Ready reports whether Finish has work. It is safe for concurrent use.
func (l *Loader) Ready() bool { return l.pool.ready.Load() }

// Finish installs the rows that have been read, and calls Done of each Wait that has ended.
func (l *Loader) Finish() {
	for _, r := range l.pool.take() {
		l.pending, l.total = l.pending-1, l.total+1
		ok := r.finish == nil || r.finish()
		for _, w := range r.waits {
			w.failed = w.failed || !ok
			w.left--
			if w.left == 0 && w.Done != nil {
				w.Done()
			}
		}
	}
}

// Reads returns the number of reads that are unfinished, and of those that have finished.
func (l *Loader) Reads() (pending int, finished int64) { return l.pending, l.total }

// Close waits for the running reads and abandons the others. It is safe for concurrent use, and must not be called with
// a lock that notify takes. Store.Close calls it too.
func (l *Loader) Close() {
	if l != nil {
		l.pool.close()
	}
}

// accepts reports whether another read may start.
func (l *Loader) accepts() bool { return l != nil && l.pending < maxPendingReads }

// start queues a read for w.
func (l *Loader) start(w *Wait, r *diskRead) {
	l.pending++
	w.join(r)
	l.pool.add(&w.queue, r)
}

func (w *Wait) join(r *diskRead) {
	w.left++
	r.waits = append(r.waits, w)
}

// rowsDropped voids the unfinished reads of rows. They may be older than rows that are no longer in memory.
func (l *Loader) rowsDropped() {
	if l != nil {
		l.drops++
	}
}

// readChunk reads the first rows of [from, to) for a scan. It starts over once if a checkpoint ends meanwhile.
func (l *Loader) readChunk(w *Wait, from, to []byte, limit, maxBytes int) {
	var c *sorted.Chunk
	repeated, read := false, &diskRead{run: func() int {
		c = l.sorted.ReadChunk(from, to, limit, maxBytes)
		return c.Size()
	}}
	read.finish = func() bool {
		if !l.sorted.Offer(c) && !repeated {
			repeated = true
			l.start(w, &diskRead{run: read.run, finish: read.finish})
		}
		return true
	}
	l.start(w, read)
}

// readAhead keeps chunks ahead of a scan that proceeds a little in each tick. The zero value is ready to use.
type readAhead struct {
	wait   *Wait
	misses int // chunks in a row that did not help, because they were dropped or begin at a corrupt row
}

const (
	aheadRows  = 4096 // in one chunk
	aheadBytes = 512 << 10
	maxMisses  = 3
)

// readableTo returns the name up to which a scan of [from, end) may proceed now; nil if it must try again in a later
// tick.
func (l *Loader) readableTo(a *readAhead, from, end []byte) (to []byte) {
	if !l.accepts() {
		return end
	}
	if a.wait == nil {
		a.wait = new(Wait)
	}
	next := from
	if to = l.sorted.BufferedTo(from); to != nil {
		next, a.misses = to, 0
	}
	if bytes.Compare(next, end) >= 0 {
		return end
	}
	if a.wait.Pending() || l.sorted.BufferedTo(next) != nil {
		return to
	}
	if to == nil {
		a.misses++
		if a.misses > maxMisses {
			a.misses = 0
			return end
		}
	}
	l.readChunk(a.wait, next, end, aheadRows, aheadBytes)
	return to
}
