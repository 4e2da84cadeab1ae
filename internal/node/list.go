package node

import (
	"shoal/coord"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/resp"
	"shoal/ring"
)

// Bounds of a call that lists keys.
const (
	listRows  = 512       // looked at in one partition by one question, each of which holds up the node that answers it
	listBytes = 256 << 10 // ... and about the bytes of their names, and of the values that are on disk
	listWidth = 64        // partitions asked at once
	listMost  = 1 << 20   // bytes of names after which no further question is asked
	sampled   = 16        // keys of Sample
)

// listing is pages that a client waits for.
type listing struct {
	pages []coord.Page
	left  int
	done  chan struct{}
}

// list asks for a page of each of some partitions, the first from a place on.
func (n *Node) list(from ring.Cursor, m *ring.Map, partitions, limit int) []coord.Page {
	x := &listing{pages: make([]coord.Page, partitions), left: partitions, done: make(chan struct{})}
	first := m.PartitionOfSlot(from.Slot())
	var token uint64
	n.tick(func(now int64) {
		if n.mu.displaced != "" {
			x.pages = []coord.Page{{Status: wire.ClusterDown}}
			close(x.done)
			return
		}
		n.mu.token++
		token = n.mu.token
		n.mu.listings[token] = x
		for i := range partitions {
			n.mu.lister.List(now, token, i, first+ring.Partition(i), from, limit)
			from = partitionEnd(m, first+ring.Partition(i))
		}
	})
	select {
	case <-x.done:
		return x.pages
	case <-n.ctx.Done():
		n.mu.Lock()
		delete(n.mu.listings, token)
		n.mu.Unlock()
		return []coord.Page{{Status: wire.ClusterDown}}
	}
}

// takePages hands pages that are ready to who waits for them. The lock is held.
func (n *Node) takePages() {
	for _, page := range n.mu.lister.Pages() {
		x := n.mu.listings[page.Token]
		if x == nil {
			continue
		}
		x.pages[page.Index] = page
		if x.left--; x.left == 0 {
			delete(n.mu.listings, page.Token)
			close(x.done)
		}
	}
}

func partitionEnd(m *ring.Map, p ring.Partition) ring.Cursor {
	_, last := m.SlotRange(p)
	return ring.CursorAt(last + 1)
}

// List lists keys of the cluster: see resp.Backend. One partition is asked at first, and ever more while those asked
// have little.
func (b backend) List(from, to ring.Cursor, count int) (resp.Page, wire.Result) {
	out := resp.Page{Next: from}
	n, m := b.n, b.Ring()
	if m == nil {
		return out, wire.Result{Status: wire.Loading}
	}
	by := n.now() + n.opts.Timeout.Milliseconds()
	last := int(m.PartitionOfSlot((to - 1).Slot()))
	looked, size := 0, 0
	for width := 1; looked < count && size < listMost && out.Next < to; width = max(1, min(2*width, listWidth)) {
		first, limit := m.PartitionOfSlot(out.Next.Slot()), min(count-looked, listRows)
		for i, page := range n.list(out.Next, m, min(width, last-int(first)+1), limit) {
			if page.Status != wire.OK {
				if out.Next > from { // what was found is shown, and the next call says it
					return out, wire.Result{}
				}
				return out, wire.Result{
					Status: page.Status, Err: "too few owners of a partition can say which keys it has",
				}
			}
			size += take(&out, page.Keys, to)
			if page.Done {
				out.Next = partitionEnd(m, first+ring.Partition(i))
				if looked += len(page.Keys); looked < count {
					continue
				}
				break
			}
			width = 0
			if page.Next > out.Next {
				out.Next = page.Next
				looked += limit
				break
			}
			if n.now() >= by {
				return out, wire.Result{}
			}
			n.sleep(hurriedEvery) // the owners sort their rows
			break
		}
	}
	out.Next = min(out.Next, to) // what lies behind was left out
	return out, wire.Result{}
}

// take adds the keys before a place, and returns how many bytes that are.
func take(out *resp.Page, keys []coord.Key, to ring.Cursor) (size int) {
	for _, k := range keys {
		if k.At < to {
			out.Keys = append(out.Keys, resp.Key{Name: k.Name, Type: types.NameOf(k.Kind), Sure: k.Sure})
			size += len(k.Name)
		}
	}
	return size
}

// Sample lists some keys from a random place: see resp.Backend. The partition is chosen by the keys that it has.
func (b backend) Sample(db int) (resp.Page, wire.Result) {
	if db > 0 {
		return b.sampleSlot(ring.SlotOfDatabase(db))
	}
	counts, res := b.everyPartition(wire.OpCount)
	for i, r := range b.countDatabases(otherDatabases...) {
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
	at := int64(b.n.world.Random() % uint64(total))
	p := 0
	for ; at >= counts[p].Int; p++ {
		at -= counts[p].Int
	}
	m := b.Ring()
	first, _ := m.SlotRange(ring.Partition(p))
	from, to := ring.CursorAt(first), partitionEnd(m, ring.Partition(p))
	place := from + ring.Cursor(b.n.world.Random()%uint64(to-from))
	page, res := b.List(place, to, sampled)
	if res.Status == wire.OK && len(page.Keys) == 0 {
		page, res = b.List(from, to, sampled)
	}
	if res.Status != wire.OK || len(page.Keys) == 0 {
		return page, res
	}
	// The place was most likely in an empty slot, and the next one may hold millions: any of those, not always its
	// first.
	if inner, res := b.sampleSlot(ring.SlotOf(page.Keys[0].Name)); res.Status == wire.OK && len(inner.Keys) > 0 {
		return inner, res
	}
	return page, res
}

func (b backend) sampleSlot(slot ring.Slot) (resp.Page, wire.Result) {
	from, to := ring.CursorAt(slot), ring.CursorAt(slot+1)
	page, res := b.List(from+ring.Cursor(b.n.world.Random()%uint64(to-from)), to, sampled)
	if res.Status == wire.OK && len(page.Keys) == 0 {
		return b.List(from, to, sampled)
	}
	return page, res
}
