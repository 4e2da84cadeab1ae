package script

import "container/list"

// Cache holds compiled scripts within a memory limit and evicts the least recently used. Pinned scripts, which clients
// call by SHA1 and may be unable to send again, have a limit of their own, so no amount of EVAL traffic evicts one.
// A Cache is not safe for concurrent use.
type Cache struct {
	byText, bySHA map[string]*cached
	sent, pinned  pool

	Evicted int64 // scripts, since the cache was created
}

// pool is the scripts that share one memory limit.
type pool struct {
	order        list.List // of *cached, the least recently used first
	bytes, limit int
}

type cached struct {
	program *Program
	pool    *pool
	place   *list.Element
}

// sizeEntry is the bytes of a cached, of its list element, and of its slots in both maps.
const sizeEntry = 192

// size includes the copy of the text that is the key in byText.
func (e *cached) size() int { return e.program.size + sizeEntry + allocated(len(e.program.Text)) }

// NewCache returns an empty cache with these limits, in bytes, for unpinned and for pinned scripts.
func NewCache(sent, pinned int) *Cache {
	c := &Cache{sent: pool{limit: sent}, pinned: pool{limit: pinned}}
	c.Clear()
	return c
}

// WithText returns the script with this text, or nil.
func (c *Cache) WithText(text []byte) *Program { return c.byText[string(text)].use() }

// WithSHA returns the script with this lower-case SHA1, or nil.
func (c *Cache) WithSHA(sha []byte) *Program { return c.bySHA[string(sha)].use() }

// Touch marks a script as the most recently used. It ignores nil, and a script that is not cached.
func (c *Cache) Touch(p *Program) {
	if p != nil {
		c.bySHA[p.SHA].use()
	}
}

func (e *cached) use() *Program {
	if e == nil {
		return nil
	}
	e.pool.order.MoveToBack(e.place)
	return e.program
}

// Add caches a script, unless an equal one is cached, and returns the cached one.
func (c *Cache) Add(p *Program) *Program {
	if e := c.bySHA[p.SHA]; e != nil {
		return e.use()
	}
	c.insert(p, &c.sent)
	return p
}

// Pin caches a script as a pinned one.
func (c *Cache) Pin(p *Program) {
	if e := c.bySHA[p.SHA]; e != nil {
		p = e.program
		c.remove(e)
	}
	c.insert(p, &c.pinned)
}

func (c *Cache) insert(p *Program, into *pool) {
	e := &cached{program: p, pool: into}
	for into.bytes+e.size() > into.limit && into.order.Len() > 0 {
		c.remove(into.order.Front().Value.(*cached))
		c.Evicted++
	}
	e.place = into.order.PushBack(e)
	into.bytes += e.size()
	c.byText[string(p.Text)], c.bySHA[p.SHA] = e, e
}

func (c *Cache) remove(e *cached) {
	e.pool.order.Remove(e.place)
	e.pool.bytes -= e.size()
	delete(c.byText, string(e.program.Text))
	delete(c.bySHA, e.program.SHA)
}

// Len is the number of cached scripts.
func (c *Cache) Len() int { return len(c.bySHA) }

// Bytes is the memory that the cached scripts take.
func (c *Cache) Bytes() int { return c.sent.bytes + c.pinned.bytes }

// Clear removes all scripts.
func (c *Cache) Clear() {
	*c = Cache{
		byText: map[string]*cached{}, bySHA: map[string]*cached{},
		sent: pool{limit: c.sent.limit}, pinned: pool{limit: c.pinned.limit}, Evicted: c.Evicted,
	}
}
