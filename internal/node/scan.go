package node

import (
	"time"

	"shoal/coord"
	"shoal/internal/executor"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/resp"
	"shoal/ring"
)

// Limits of a call that lists keys.
const (
	listWidth    = 64       // partitions asked at once
	coldWidth    = 8        // the same, if this node reads ahead for each of them
	listMaxBytes = 1 << 20  // of key names, after which no further request is sent
	listMaxSkips = 16 << 10 // rows of deleted and expired keys, after which no further request is sent
	sampleKeys   = 16       // that Sample returns
	sampleTries  = 4        // random draws before Sample lists keys

	listRetry = 4 * time.Millisecond
)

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
	by := b.clock.Now() + b.opts.Timeout.Milliseconds()
	last := int(m.PartitionOfSlot((to - 1).Slot()))
	size, skipped, minRows, widest := 0, 0, 0, listWidth
	if !b.executors.ForPartition(m.PartitionOfSlot(from.Slot())).InMemory() {
		widest = coldWidth
	}
	full := func() bool { return len(out.Keys) >= count || size >= listMaxBytes || skipped >= listMaxSkips }
	for width := 1; !full() && out.Next < to; width = max(1, min(2*width, widest)) {
		first := m.PartitionOfSlot(out.Next.Slot())
		limit := min(max(count-len(out.Keys), minRows), executor.ListRows)
		pages := b.executors.ForPartition(first).ListPages(out.Next, m, min(width, last-int(first)+1), limit, flags)
		for i, page := range pages {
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
				out.Next = m.EndOf(first + ring.Partition(i))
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
					skipped, minRows = skipped+dead, min(max(minRows, 4*dead), executor.ListRows)
				}
				break
			}
			if b.clock.Now() >= by {
				return out, wire.Result{}
			}
			b.tasks.Sleep(listRetry) // the owners are still sorting their rows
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
	counts, res := b.countSharded()
	total := int64(0)
	for _, n := range counts {
		total += n
	}
	if total == 0 || res.Status != wire.OK {
		return resp.Page{}, res
	}
	m := b.Ring()
	draw := func() ring.Cursor {
		at, p := int64(b.world.Random()%uint64(total)), 0
		for ; at >= counts[p]; p++ {
			at -= counts[p]
		}
		return m.CursorIn(ring.Partition(p), b.world.Random())
	}
	if page := b.randomKey(0, draw); len(page.Keys) > 0 {
		return page, wire.Result{}
	}
	cursor := draw()
	p := m.PartitionOfSlot(cursor.Slot())
	first, _ := m.SlotRange(p)
	from, to := ring.CursorAt(first), m.EndOf(p)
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
		page := b.executors.ForPartition(p).RandomPage(p, from, db, sampleKeys)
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
