package node

import (
	"shoal/coord"
	"shoal/engine"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/resp"
	"shoal/ring"
)

// Limits of a call that lists keys.
const (
	listRows     = 512       // per request to one partition, which blocks the node that answers
	listBytes    = 256 << 10 // per request, roughly: key names, and values that are read from disk
	listWidth    = 64        // partitions asked at once
	coldWidth    = 8         // the same, if this node reads ahead for each of them
	listMaxBytes = 1 << 20   // of key names, after which no further request is sent
	listMaxSkips = 16 << 10  // rows of deleted and expired keys, after which no further request is sent
	sampleKeys   = 16        // that Sample returns
	sampleTries  = 4         // random draws before Sample lists keys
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

func newScans(e env, s *store, inSync func(ring.Partition) bool) scans {
	timeout := e.opts.Timeout.Milliseconds()
	return scans{byToken: map[uint64]*listing{}, lister: coord.NewLister(coord.ListConfig{
		Self: e.self.ID, R: e.opts.R, Timeout: timeout, Hedge: max(1, timeout/10),
		MaxRows: listRows, MaxBytes: listBytes, RandomKey: s.Sampler().RandomKey,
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

// listPages returns one page from each of consecutive partitions, starting at a cursor.
func (b *backend) listPages(from ring.Cursor, m *ring.Map, partitions, limit int, flags wire.Flags) []coord.Page {
	b.prefetchPages(from, m, partitions, limit, flags)
	return b.awaitPages(partitions, func(now int64, token uint64) {
		first := m.PartitionOfSlot(from.Slot())
		for i := range partitions {
			b.exec.scans.lister.ListWith(now, token, i, first+ring.Partition(i), from, limit, flags)
			from = partitionEnd(m, first+ring.Partition(i))
		}
	})
}

// awaitPages returns the n pages that request starts at the lister, or a single page with an error.
func (b *backend) awaitPages(n int, request func(now int64, token uint64)) []coord.Page {
	l := &listing{pages: make([]coord.Page, n), left: n, done: make(chan struct{})}
	var token uint64
	b.exec.tick(func(now int64) {
		if s := &b.exec.scans; b.exec.service.refusal == "" {
			s.lastToken++
			token, s.byToken[s.lastToken] = s.lastToken, l
			request(now, token)
		}
	})
	if token != 0 {
		select {
		case <-l.done:
			return l.pages
		case <-b.tasks.ctx.Done():
			b.exec.locked(func() { delete(b.exec.scans.byToken, token) })
		}
	}
	return []coord.Page{{Status: wire.ClusterDown}}
}

// prefetchPages waits, for at most the timeout, until this node can list its own rows of some pages without reading
// the disk under the lock.
func (b *backend) prefetchPages(from ring.Cursor, m *ring.Map, partitions, limit int, flags wire.Flags) {
	b.exec.newLoadWaiter().await(func(l *engine.Loader, w *engine.Wait) {
		first := m.PartitionOfSlot(from.Slot())
		for p := first; p < first+ring.Partition(partitions); p++ {
			prefetchPage(l, w, p, from, limit, flags)
			from = partitionEnd(m, p)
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

func partitionEnd(m *ring.Map, p ring.Partition) ring.Cursor {
	_, last := m.SlotRange(p)
	return ring.CursorAt(last + 1)
}

func (b *backend) List(from, to ring.Cursor, count int) (resp.Page, wire.Result) {
	return b.list(from, to, count, 0)
}

// list implements List. It asks one partition first, and more at a time while they return few keys. Rows of
// deleted and expired keys do not count towards count. While it meets them, it asks for longer pages.
func (b *backend) list(from, to ring.Cursor, count int, flags wire.Flags) (resp.Page, wire.Result) {
	out := resp.Page{Next: from}
	m := b.Ring()
	if m == nil {
		return out, wire.Result{Status: wire.Loading}
	}
	by := b.clock.now() + b.opts.Timeout.Milliseconds()
	last := int(m.PartitionOfSlot((to - 1).Slot()))
	size, skipped, minRows, widest := 0, 0, 0, listWidth
	b.exec.locked(func() {
		if !b.exec.disk.loader.InMemory() {
			widest = coldWidth
		}
	})
	full := func() bool { return len(out.Keys) >= count || size >= listMaxBytes || skipped >= listMaxSkips }
	for width := 1; !full() && out.Next < to; width = max(1, min(2*width, widest)) {
		first, limit := m.PartitionOfSlot(out.Next.Slot()), min(max(count-len(out.Keys), minRows), listRows)
		for i, page := range b.listPages(out.Next, m, min(width, last-int(first)+1), limit, flags) {
			if page.Status != wire.OK {
				if out.Next > from { // return what was found; the next call reports the error
					return out, wire.Result{}
				}
				return out, wire.Result{
					Status: page.Status, Err: "too few owners of a partition are available to list its keys",
				}
			}
			page = shortenPage(page, count)
			size += appendKeys(&out, page.Keys, to)
			if page.Done {
				out.Next = partitionEnd(m, first+ring.Partition(i))
				skipped += max(0, minRows-len(page.Keys))
				if !full() { // the page may have had that many rows
					continue
				}
				break
			}
			width = 0
			if page.Next > out.Next {
				out.Next = page.Next
				if dead := limit - len(page.Keys); dead > 0 {
					skipped, minRows = skipped+dead, min(max(minRows, 4*dead), listRows)
				}
				break
			}
			if b.clock.now() >= by {
				return out, wire.Result{}
			}
			b.tasks.sleep(hurriedEvery) // the owners are still sorting their rows
			break
		}
	}
	out.Next = min(out.Next, to) // keys from to onward were dropped
	return out, wire.Result{}
}

// shortenPage cuts a page to count keys. It keeps more if they share a cursor with the last one.
func shortenPage(page coord.Page, count int) coord.Page {
	for i := count; i < len(page.Keys); i++ {
		if at := page.Keys[i].At; at > page.Keys[i-1].At {
			page.Keys, page.Next, page.Done = page.Keys[:i], at, false
			break
		}
	}
	return page
}

// appendKeys adds the keys before a cursor to a page, and returns their size.
func appendKeys(out *resp.Page, keys []coord.Key, to ring.Cursor) (size int) {
	for _, k := range keys {
		if k.At < to {
			out.Keys = append(out.Keys, resp.Key{Name: k.Name, Type: types.NameOf(k.Kind), Sure: k.Sure})
			size += len(k.Name)
		}
	}
	return size
}

// Sample implements resp.Backend. It picks a partition with a probability proportional to its keys.
func (b *backend) Sample(db int) (resp.Page, wire.Result) {
	if db > 0 {
		slot := ring.SlotOfDatabase(db)
		if page := b.randomKey(db, func() ring.Cursor {
			return ring.CursorAt(slot) | ring.Cursor(ring.Cursor(b.world.Random()).Hash())
		}); len(page.Keys) > 0 {
			return page, wire.Result{}
		}
		return b.sampleSlot(slot)
	}
	counts, res := b.everyPartition(wire.Op{Code: wire.OpCount})
	for i, r := range b.countDatabases() {
		if m := b.Ring(); res.Status == wire.OK && r.Status == wire.OK {
			keys, _, _ := r.DatabaseSize()
			p := m.PartitionOfSlot(ring.SlotOfDatabase(otherDatabases[i]))
			counts[p].Int = max(0, counts[p].Int-keys)
		}
	}
	total := int64(0)
	for i := range counts {
		if counts[i].Status != wire.OK {
			return resp.Page{}, counts[i]
		}
		total += counts[i].Int
	}
	if total == 0 || res.Status != wire.OK {
		return resp.Page{}, res
	}
	m := b.Ring()
	draw := func() ring.Cursor {
		at, p := int64(b.world.Random()%uint64(total)), 0
		for ; at >= counts[p].Int; p++ {
			at -= counts[p].Int
		}
		return randomCursor(m, ring.Partition(p), b.world.Random())
	}
	if page := b.randomKey(0, draw); len(page.Keys) > 0 {
		return page, wire.Result{}
	}
	cursor := draw()
	p := m.PartitionOfSlot(cursor.Slot())
	first, _ := m.SlotRange(p)
	from, to := ring.CursorAt(first), partitionEnd(m, p)
	page, res := b.List(cursor, to, sampleKeys)
	if res.Status == wire.OK && len(page.Keys) == 0 {
		page, res = b.List(from, to, sampleKeys)
	}
	if res.Status != wire.OK || len(page.Keys) == 0 {
		return page, res
	}
	// The cursor was most likely in an empty slot. The next slot may hold millions of keys, so sample within it
	// instead of always returning its first.
	if inner, res := b.sampleSlot(ring.SlotOf(page.Keys[0].Name)); res.Status == wire.OK && len(inner.Keys) > 0 {
		return inner, res
	}
	return page, res
}

// randomKey asks owners for a random key of a database, at cursors that draw chooses. It finds none if the database's
// keys are rare among the rows of their partitions. They must then be listed, for which the owners sort a partition.
func (b *backend) randomKey(db int, draw func() ring.Cursor) (out resp.Page) {
	m := b.Ring()
	for try := 0; m != nil && try < sampleTries && len(out.Keys) == 0; try++ {
		from := draw()
		p := m.PartitionOfSlot(from.Slot())
		b.exec.newLoadWaiter().await(func(l *engine.Loader, w *engine.Wait) { l.PrefetchRandom(w, p, from) })
		page := b.awaitPages(1, func(now int64, token uint64) {
			b.exec.scans.lister.Random(now, token, p, from, db, sampleKeys)
		})[0]
		if page.Status != wire.OK {
			break
		}
		for _, k := range page.Keys {
			if of, _ := ring.DatabaseOf(k.Name); of == db {
				out.Keys = append(out.Keys, resp.Key{Name: k.Name})
			}
		}
	}
	return out
}

func (b *backend) sampleSlot(slot ring.Slot) (resp.Page, wire.Result) {
	from, to := ring.CursorAt(slot), ring.CursorAt(slot+1)
	page, res := b.List(from+ring.Cursor(b.world.Random()%uint64(to-from)), to, sampleKeys)
	if res.Status == wire.OK && len(page.Keys) == 0 {
		return b.List(from, to, sampleKeys)
	}
	return page, res
}
