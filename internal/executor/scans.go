package executor

import (
	"shoal/coord"
	"shoal/engine"
	"shoal/internal/member"
	"shoal/internal/wire"
	"shoal/ring"
)

// Limits of a request for one partition's keys, which blocks the node that answers.
const (
	ListRows  = 512
	listBytes = 256 << 10 // roughly: key names, and values that are read from disk
)

// listing is a set of pages that a client waits for.
type listing struct {
	pages []coord.Page
	left  int
	done  chan struct{}
}

// scans holds the listings in progress. The executor's lock guards it.
type scans struct {
	lister    *coord.Lister
	byToken   map[uint64]*listing
	lastToken uint64
}

func newScans(cfg *member.Config, s *store, inSync func(ring.Partition) bool) scans {
	return scans{byToken: map[uint64]*listing{}, lister: coord.NewLister(coord.ListConfig{
		Self: cfg.Self, R: cfg.R, Timeout: cfg.Coord.Timeout, Hedge: cfg.Coord.Hedge,
		MaxRows: ListRows, MaxBytes: listBytes, RandomKey: s.Sampler().RandomKey,
		Conflicts: func(p ring.Partition, db int, from ring.Cursor, limit, maxBytes int,
			fn func(ring.Cursor, []byte)) (ring.Cursor, bool, error) {
			return s.ListConflicts(p, db, from, limit, maxBytes, fn)
		},
	}, s, inSync)}
}

// deliver hands the finished pages to their clients.
func (s *scans) deliver() {
	for _, page := range s.lister.Pages() {
		l := s.byToken[page.Token]
		if l == nil {
			continue
		}
		l.pages[page.Index] = page
		l.left--
		if l.left == 0 {
			delete(s.byToken, page.Token)
			close(l.done)
		}
	}
}

// ListPages returns one page from each of some consecutive partitions, starting at a cursor, or a single page with an
// error. It stops at the end of the executor's span.
func (x *Executor) ListPages(from ring.Cursor, m *ring.Map, partitions, limit int, flags wire.Flags) []coord.Page {
	_, end := x.span.Partitions(m.Q)
	partitions = min(partitions, int(end-m.PartitionOfSlot(from.Slot())))
	x.prefetchPages(from, m, partitions, limit, flags)
	return x.awaitPages(partitions, func(now int64, token uint64) {
		first := m.PartitionOfSlot(from.Slot())
		for i := range partitions {
			x.scans.lister.ListWith(now, token, i, first+ring.Partition(i), from, limit, flags)
			from = m.EndOf(first + ring.Partition(i))
		}
	})
}

// awaitPages returns the n pages that request starts at the lister, or a single page with an error.
func (x *Executor) awaitPages(n int, request func(now int64, token uint64)) []coord.Page {
	l := &listing{pages: make([]coord.Page, n), left: n, done: make(chan struct{})}
	var token uint64
	x.tick(func(now int64) {
		if s := &x.scans; x.service.refusal == "" {
			s.lastToken++
			token, s.byToken[s.lastToken] = s.lastToken, l
			request(now, token)
		}
	})
	if token != 0 {
		select {
		case <-l.done:
			return l.pages
		case <-x.tasks.Ctx.Done():
			x.locked(func() { delete(x.scans.byToken, token) })
		}
	}
	return []coord.Page{{Status: wire.ClusterDown}}
}

// prefetchPages waits, for at most the timeout, until this node can list its own rows of some pages without reading
// the disk under the lock.
func (x *Executor) prefetchPages(from ring.Cursor, m *ring.Map, partitions, limit int, flags wire.Flags) {
	x.newLoadWaiter().await(func(l *engine.Loader, w *engine.Wait) {
		first := m.PartitionOfSlot(from.Slot())
		for p := first; p < first+ring.Partition(partitions); p++ {
			prefetchPage(l, w, p, from, limit, flags)
			from = m.EndOf(p)
		}
	})
}

// prefetchPage requests the rows that a wire.MsgList with these flags reads.
func prefetchPage(l *engine.Loader, w *engine.Wait, p ring.Partition, from ring.Cursor, limit int, flags wire.Flags) {
	switch {
	case flags&wire.FlagRandom != 0:
		l.PrefetchRandom(w, p, from)
	case flags&wire.FlagConflicts != 0:
		l.PrefetchConflicts(w, p, wire.DatabaseOfList(flags, from), from, limit, listBytes)
	default:
		l.PrefetchList(w, p, from, limit, listBytes)
	}
}

// RandomPage returns at most n keys of a database that an owner of a partition finds near a cursor.
func (x *Executor) RandomPage(p ring.Partition, from ring.Cursor, db, n int) coord.Page {
	x.newLoadWaiter().await(func(l *engine.Loader, w *engine.Wait) { l.PrefetchRandom(w, p, from) })
	return x.awaitPages(1, func(now int64, token uint64) { x.scans.lister.Random(now, token, p, from, db, n) })[0]
}

// InMemory reports whether all rows are in memory.
func (x *Executor) InMemory() (all bool) {
	x.locked(func() { all = x.disk.loader.InMemory() })
	return all
}
