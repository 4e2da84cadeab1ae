package pages

import (
	"maps"
	"sync"
	"sync/atomic"

	"shoal/engine/format"
	"shoal/internal/btree"
)

// cache holds decoded pages by ID, and evicts them in CLOCK order. It is safe for concurrent use.
type cache struct {
	bytes, limit atomic.Int64
	evicted      atomic.Int64 // bytes

	mu    sync.Mutex
	pages map[uint64]*cached
	hand  *cached // the next to be examined in the ring; nil: the cache is empty
}

type cached struct {
	page       btree.Page
	used       bool // since the hand passed
	id         uint64
	set        format.PageSet
	bytes      int64
	prev, next *cached
}

func (c *cache) get(id uint64) (_ btree.Page, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	x := c.pages[id]
	if x == nil {
		return btree.Page{}, false
	}
	x.used = true
	return x.page, true
}

// put adds a page as unused, so that reading a whole row does not displace the pages that are read again and again.
func (c *cache) put(set format.PageSet, id uint64, page btree.Page) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.pages[id] != nil {
		return
	}
	x := &cached{page: page, id: id, set: set, bytes: int64(page.Memory())}
	c.shrink(c.limit.Load() - x.bytes)
	if c.hand == nil {
		c.hand, x.prev, x.next = x, x, x
	} else {
		x.prev, x.next = c.hand.prev, c.hand
		x.prev.next, x.next.prev = x, x
	}
	c.pages[id] = x
	c.bytes.Add(x.bytes)
}

// setLimit sets the size of the cache in bytes, and evicts what exceeds it.
func (c *cache) setLimit(bytes int64) {
	c.limit.Store(bytes)
	if c.bytes.Load() > bytes {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.shrink(bytes)
	}
}

// age moves the hand over up to n pages, however much room there is.
func (c *cache) age(n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for n = min(n, len(c.pages)); n > 0; n-- {
		c.advance()
	}
}

// drop removes pages by ID.
func (c *cache) drop(ids []uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, id := range ids {
		if x := c.pages[id]; x != nil {
			c.remove(x)
		}
	}
}

// dropSets removes the pages of the sets that match.
func (c *cache) dropSets(match func(format.PageSet) bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for x := range maps.Values(c.pages) {
		if match(x.set) {
			c.remove(x)
		}
	}
}

// shrink, advance and remove need the lock.

func (c *cache) shrink(to int64) {
	for c.hand != nil && c.bytes.Load() > to {
		c.advance()
	}
}

func (c *cache) advance() {
	if x := c.hand; x.used {
		x.used, c.hand = false, x.next
	} else {
		c.remove(x)
		c.evicted.Add(x.bytes)
	}
}

func (c *cache) remove(x *cached) {
	if x.next == x {
		c.hand = nil
	} else if c.hand == x {
		c.hand = x.next
	}
	x.prev.next, x.next.prev = x.next, x.prev
	delete(c.pages, x.id)
	c.bytes.Add(-x.bytes)
}
