package engine

import (
	"bytes"

	"shoal/engine/format"
	"shoal/engine/sorted"
	"shoal/internal/causal"
	"shoal/ring"
)

// The Prefetch methods start the background reads that let a later call return without waiting for the disk, and add
// them to a Wait. They do nothing if no read is needed.

// InMemory reports whether all rows are in memory, though perhaps not all of their pages.
func (l *Loader) InMemory() bool { return l.rows.Complete() }

// Prefetch prepares Row, Look and Put of a key. The key is not retained.
func (l *Loader) Prefetch(w *Wait, ref Ref) {
	if r := l.replicas.of(ref.Partition); r != nil {
		l.prefetch(w, r, l.rows.Name(ref))
	}
}

// prefetch reports whether w now waits for the row.
func (l *Loader) prefetch(w *Wait, r *replica, name []byte) bool {
	if !l.accepts() || !l.rows.Lacks(r.rows, name) {
		return false
	}
	if read := l.byName[string(name)]; read != nil {
		w.join(read)
		return true
	}
	var row struct {
		value []byte
		err   error
	}
	own, since, drops := bytes.Clone(name), l.rows.Segment(), l.drops
	allFilters := l.filtersFit()
	read := &diskRead{
		run: func() int {
			l.sorted.Steady()
			defer l.sorted.Unsteady()
			row.value, row.err = l.sorted.Lookup(own, allFilters)
			return len(row.value)
		},
		finish: func() bool {
			delete(l.byName, string(own))
			l.rowsRead++
			return row.err == nil && (l.drops != drops || l.rows.Install(r.rows, own, row.value, since) == nil)
		},
	}
	l.byName[string(own)] = read
	l.start(w, read)
	return true
}

// readNow brings a row into memory on the caller's goroutine. After an error, the next read of the row reports it.
func (l *Loader) readNow(r *replica, name []byte) {
	if !l.rows.Lacks(r.rows, name) {
		return
	}
	own := bytes.Clone(name)
	l.sorted.Steady()
	value, err := l.sorted.LookupNow(own, l.filtersFit())
	l.sorted.Unsteady()
	if err == nil {
		l.rowsRead++
		_ = l.rows.Install(r.rows, own, value, l.rows.Segment())
	}
}

// PagedRow returns the stored form of a row that is in memory and has pages on disk, with its replica. For any other
// row, the replica is nil. The row may be read by any goroutine.
func (l *Loader) PagedRow(ref Ref) (causal.Row, *causal.Replica) {
	if r := l.replicas.of(ref.Partition); r != nil {
		if row := l.rows.Large(r.rows, l.rows.Name(ref)); row.Paged() {
			return row, &r.Replica
		}
	}
	return causal.Row{}, nil
}

// PrefetchPages calls read in the background. The pages that it reads of a PagedRow are then in memory.
func (l *Loader) PrefetchPages(w *Wait, read func()) {
	if l.accepts() {
		l.readPages(w, read)
	}
}

func (l *Loader) readPages(w *Wait, read func()) {
	fits := false
	l.start(w, &diskRead{
		run: func() int {
			_, before := l.rows.Pages.Loads()
			err := causal.Try(read)
			_, after := l.rows.Pages.Loads()
			fits = err == nil && after-before < manyPageBytes
			return 0
		},
		finish: func() bool { return fits },
	})
}

// manyPageBytes is how much a PrefetchPages may load before its first pages may have left the cache again.
const manyPageBytes = 4 << 20

// HasPages reports whether any row may have pages.
func (l *Loader) HasPages() bool { return l.rows.Pages.Any() }

// PagingReads grows whenever a page is read from disk, or a row that may have pages.
func (l *Loader) PagingReads() int64 {
	if !l.HasPages() {
		return 0
	}
	pages, _ := l.rows.Pages.Loads()
	return pages + l.rowsRead
}

// PrefetchList prepares List.
func (l *Loader) PrefetchList(w *Wait, p ring.Partition, from ring.Cursor, limit, maxBytes int) {
	l.prefetchRows(w, p, format.AppendCursor(nil, p, from), limit, maxBytes)
}

// PrefetchRandom prepares Sampler.RandomKey. It reads a chunk at each place where draw.searchDisk may look.
func (l *Loader) PrefetchRandom(w *Wait, p ring.Partition, from ring.Cursor) {
	if !l.accepts() || l.InMemory() || l.replicas.of(p) == nil {
		return
	}
	var chunks []*sorted.Chunk
	size := 0
	// readAround reads from a cursor on and around the end of the partition, and returns the first name, if any.
	readAround := func(at ring.Cursor, rows int) (first []byte) {
		for _, at := range []ring.Cursor{at, 0} {
			c := l.sorted.ReadChunk(format.AppendCursor(nil, p, at), endOf(p), rows, randomReach)
			chunks, size = append(chunks, c), size+c.Size()
			if first == nil {
				first = c.First()
			}
			if !c.Reaches(endOf(p)) {
				break
			}
		}
		return first
	}
	l.start(w, &diskRead{
		run: func() int {
			if first := readAround(from, 0); first != nil {
				readAround(inSlot(format.SlotOfRow(first), from), randomChoices*sampleLooks)
			}
			return size
		},
		finish: func() bool {
			for _, c := range chunks {
				l.sorted.Offer(c)
			}
			return true
		},
	})
}

// PrefetchRange prepares Range.
func (l *Loader) PrefetchRange(w *Wait, p ring.Partition, first bool, after Ref, limit, maxBytes int) {
	from := format.AppendSlot(nil, format.SpaceData, p, 0)
	if !first {
		from = append(format.AppendRow(nil, Ref{Partition: p, Slot: after.Slot, Key: after.Key}), 0)
	}
	l.prefetchRows(w, p, from, limit, maxBytes)
}

func (l *Loader) prefetchRows(w *Wait, p ring.Partition, from []byte, limit, maxBytes int) {
	if l.accepts() && !l.InMemory() && l.replicas.of(p) != nil {
		l.readChunk(w, from, endOf(p), limit, maxBytes)
	}
}

// PrefetchLog prepares Log for its first limit entries, and Row for their keys. Only the entries in the sorted store
// need that, because the rows of newer ones are in memory.
func (l *Loader) PrefetchLog(w *Wait, p ring.Partition, lacks *causal.Clock, limit int) {
	r := l.replicas.of(p)
	if !l.accepts() || r == nil || lacks.Covers(&r.Clock) {
		return
	}
	l.indexDots()
	if r.liveLogHasAll(lacks, l.rows.SpilledTo()) {
		return
	}
	old := oldDots{p: p, lacks: new(lacks.Clone()), watermark: r.Watermark}
	var refs []Ref
	l.start(w, &diskRead{
		run: func() int {
			refs = old.firstKeys(l.sorted, limit)
			return 0
		},
		finish: func() bool {
			for _, ref := range refs {
				l.Prefetch(w, ref)
			}
			return true
		},
	})
}

// firstKeys returns the keys of the first limit entries, as far as they are readable.
func (o *oldDots) firstKeys(from *sorted.Store, limit int) (refs []Ref) {
	prefix := format.AppendSpace(nil, format.SpaceLog, o.p)
	it, err := from.Iter(prefix, format.After(prefix))
	if err != nil {
		return nil
	}
	defer it.Close()
	o.it = it
	for d, ok, _ := o.first(); ok && limit > 0; d, ok, _ = o.next() {
		if e, err := o.entry(d); err == nil && e.Dropped == nil {
			refs = append(refs, e.In(o.p))
		}
		limit--
	}
	return refs
}

// coldCandidates are the candidates for garbage collection that were taken from deadRows and wait for their rows.
type coldCandidates struct {
	wait  Wait
	names [][]byte
}

// deadAhead is how many ms before its due time the row of a candidate is loaded.
const deadAhead = 1000

// prefetchDue loads the rows of up to limit candidates that are due by a time.
func (l *Loader) prefetchDue(r *replica, by int64, limit int) {
	h := r.dead.rows
	var visit func(i int)
	visit = func(i int) {
		if i < len(h) && h[i].at <= by && limit > 0 {
			limit--
			if l.byName[h[i].name] == nil {
				l.prefetch(&r.coldDead.wait, r, []byte(h[i].name))
			}
			visit(2*i + 1)
			visit(2*i + 2)
		}
	}
	if l.accepts() && !l.InMemory() {
		visit(0)
	}
}

// postpone keeps a candidate for a later call of Dead if its row must be loaded, and reports whether it did.
func (l *Loader) postpone(r *replica, name []byte) bool {
	c := &r.coldDead
	if !l.prefetch(&c.wait, r, name) {
		return false
	}
	c.names = append(c.names, bytes.Clone(name))
	return true
}
