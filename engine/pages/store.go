package pages

import (
	"encoding/binary"
	"fmt"
	"maps"
	"sync/atomic"
	"weak"

	"shoal/engine/format"
	"shoal/internal/btree"
	"shoal/internal/causal"
	"shoal/ring"
)

// Disk is the sorted store.
type Disk interface {
	// Read is a format.ReadFunc for any goroutine.
	Read(name []byte, use func(payload []byte)) error
	// Freeze returns Read for the present state, whatever is deleted later.
	Freeze() format.ReadFunc
}

// Store holds the paged rows of some partitions. Its methods are safe for concurrent use.
type Store struct {
	shelf       *shelf
	disk        Disk
	least       int         // bytes of leaves from which a row is paged
	enabled     atomic.Bool // see Enable
	last        *Counter
	counterName []byte // under which its checkpoints store the counter
}

// Counter is the last number given to a set, version or page. All Stores of a sorted store share one, so a partition
// can move from one to another. Each records it under its own name, because their checkpoints end in any order.
type Counter struct{ atomic.Uint64 }

// Sealed returns the counter as a stored value, or nil if no row has ever been paged.
func (c *Counter) Sealed(name []byte) []byte {
	last := c.Load()
	if last == 0 {
		return nil
	}
	return sealed(name, binary.BigEndian.AppendUint64(make([]byte, format.SealSize), last))
}

// MinPaged is the size of its trees from which a row is paged. A smaller one would be a single page.
const MinPaged = 16 << 10

// New returns a Store that pages rows of at least least bytes, and caches up to cacheBytes of pages.
func New(disk Disk, least int, cacheBytes int64) *Store {
	s := &Store{disk: disk, least: least, last: new(Counter), shelf: &shelf{
		read: disk.Read, cache: cache{pages: map[uint64]*cached{}},
		sources: map[format.PageSet]weak.Pointer[source]{}, corrupt: map[format.PageSet]error{},
	}}
	s.SetCacheBytes(cacheBytes)
	return s
}

// Open raises a counter to the value stored under name, and uses both from then on. The sorted store must be open, and
// no Store of the counter may have begun an Update.
func (s *Store) Open(counter *Counter, name []byte) error {
	s.last, s.counterName = counter, name
	size := 8
	err := s.disk.Read(name, func(b []byte) {
		if size = len(b); size == 8 {
			counter.Store(max(counter.Load(), binary.BigEndian.Uint64(b)))
		}
	})
	if err == nil && size != 8 {
		err = fmt.Errorf("engine: %w: page counter of %d bytes", format.ErrUnreadable, size)
	}
	return err
}

// Enable lets checkpoints page rows. The data directory must have a format that older releases refuse.
func (s *Store) Enable() { s.enabled.Store(true) }

// Any is false as long as no row has ever been paged.
func (s *Store) Any() bool { return s.last.Load() > 0 }

// Takes reports whether a checkpoint pages a row.
func (s *Store) Takes(row causal.Row) bool {
	size := 0
	for _, t := range row.Trees() {
		size += t.Size()
	}
	return row.Paged() || size >= s.least && s.enabled.Load()
}

// Decode decodes the payload of a head. The row shares no memory with it.
func (s *Store) Decode(payload []byte) (causal.Row, error) {
	row, _, err := s.decode(payload)
	return row, err
}

func (s *Store) decode(payload []byte) (causal.Row, *source, error) {
	head, set, err := format.CutPageSet(payload)
	if err != nil {
		return causal.Row{}, nil, err
	}
	src := s.shelf.sourceOf(set)
	row, err := causal.DecodeHead(head, src)
	return row, src, err
}

// DecodeAt decodes the payload of a head whose pages are in a snapshot of the sorted store. They are not cached.
func DecodeAt(read format.ReadFunc, payload []byte) (causal.Row, error) {
	head, set, err := format.CutPageSet(payload)
	if err != nil {
		return causal.Row{}, err
	}
	private := &shelf{read: read, cache: cache{pages: map[uint64]*cached{}}, corrupt: map[format.PageSet]error{}}
	return causal.DecodeHead(head, &source{shelf: private, set: set})
}

// CachedBytes is the memory that cached pages take.
func (s *Store) CachedBytes() int64 { return s.shelf.cache.bytes.Load() }

// EvictedBytes is the memory of all pages that have been evicted from the cache.
func (s *Store) EvictedBytes() int64 { return s.shelf.cache.evicted.Load() }

// SetCacheBytes limits the memory that cached pages take.
func (s *Store) SetCacheBytes(bytes int64) { s.shelf.cache.setLimit(bytes) }

// Age examines n cached pages, and evicts those that were not used since their last turn.
func (s *Store) Age(n int) { s.shelf.cache.age(n) }

// Loads returns how many pages were read from the sorted store, and their bytes.
func (s *Store) Loads() (pages, bytes int64) { return s.shelf.loads.Load(), s.shelf.loaded.Load() }

// TakeCorrupt returns the partition of each row that has become unreadable since the last call.
func (s *Store) TakeCorrupt() (found []ring.Partition) {
	s.shelf.mu.Lock()
	defer s.shelf.mu.Unlock()
	found, s.shelf.found = s.shelf.found, nil
	return found
}

// Release must be called before the pages of some partitions are erased. The rows that are still held stay readable.
func (s *Store) Release(erased func(ring.Partition) bool) {
	var snapshot format.ReadFunc
	s.shelf.cache.dropSets(func(set format.PageSet) bool { return erased(set.Partition) })
	s.shelf.mu.Lock()
	defer s.shelf.mu.Unlock()
	maps.DeleteFunc(s.shelf.corrupt, func(set format.PageSet, _ error) bool { return erased(set.Partition) })
	for set, ref := range s.shelf.sources {
		if !erased(set.Partition) {
			continue
		}
		if src := ref.Value(); src != nil {
			if snapshot == nil {
				snapshot = s.disk.Freeze()
			}
			src.freeze(&snapshot)
		}
	}
}

// Frozen returns the sets whose deleted pages may still be read, through Disk.Freeze.
func (s *Store) Frozen() (sets []format.PageSet) {
	s.shelf.mu.Lock()
	defer s.shelf.mu.Unlock()
	for set, ref := range s.shelf.sources {
		if src := ref.Value(); src != nil && src.frozen.Load() != nil {
			sets = append(sets, set)
		}
	}
	return sets
}

// Check verifies the stored pages of rows, a few at a time, whether or not they are cached. A corrupt page makes its
// row unreadable. The zero Check has nothing to do.
type Check struct{ pending []pendingPage }

type pendingPage struct {
	src *source
	ref btree.Ref
}

// Add queues the pages of a row that Decode returned.
func (c *Check) Add(row causal.Row) {
	for _, t := range row.Trees() {
		if src, ok := t.Source().(*source); ok {
			c.pending = append(c.pending, pendingPage{src, t.Root()})
		}
	}
}

// Next verifies about that many bytes, and reports whether all queued pages have been verified.
func (c *Check) Next(bytes int) (done bool) {
	for len(c.pending) > 0 && bytes > 0 {
		last := len(c.pending) - 1
		x := c.pending[last]
		c.pending[last], c.pending = pendingPage{}, c.pending[:last]
		if x.src.failure.Load() != nil {
			continue
		}
		if page, err := x.src.fetch(x.ref); err == nil {
			bytes -= page.Memory()
			for _, below := range page.AppendBelow(nil) {
				c.pending = append(c.pending, pendingPage{x.src, below})
			}
		}
	}
	return len(c.pending) == 0
}
