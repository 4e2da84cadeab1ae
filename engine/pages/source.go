package pages

import (
	"errors"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"weak"

	"shoal/engine/format"
	"shoal/internal/btree"
	"shoal/internal/causal"
	"shoal/ring"
)

// shelf is what all sources share. It is safe for concurrent use.
type shelf struct {
	read   format.ReadFunc // of the sorted store as it is now
	cache  cache
	loads  atomic.Int64 // pages read from the sorted store
	loaded atomic.Int64 // their bytes

	mu      sync.Mutex
	sources map[format.PageSet]weak.Pointer[source]
	corrupt map[format.PageSet]error // outlives the sources, so that an evicted row stays unreadable
	found   []ring.Partition         // of the corrupt sets that TakeCorrupt has not returned
}

// source supplies the pages of one version of a set. A version has at most one source at a time.
type source struct {
	*shelf
	set     format.PageSet
	frozen  atomic.Pointer[format.ReadFunc] // set before any page of the version is deleted
	failure atomic.Pointer[error]           // why its rows are unreadable
}

// sourceOf returns the source of a version.
func (s *shelf) sourceOf(set format.PageSet) *source {
	s.mu.Lock()
	defer s.mu.Unlock()
	if src := s.sources[set].Value(); src != nil {
		return src
	}
	src := &source{shelf: s, set: set}
	if err := s.corrupt[set]; err != nil {
		src.failure.Store(&err)
	}
	ref := weak.Make(src)
	s.sources[set] = ref
	// The shelf leads to the rows, and so to the source. A strong pointer in the cleanup would keep a closed store.
	runtime.AddCleanup(src, func(shelved weak.Pointer[shelf]) {
		if s := shelved.Value(); s != nil {
			s.forget(set, ref)
		}
	}, weak.Make(s))
	return src
}

// forget removes a source that has been collected.
func (s *shelf) forget(set format.PageSet, ref weak.Pointer[source]) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.sources[set] == ref {
		delete(s.sources, set)
	}
}

// Load implements btree.Source.
func (src *source) Load(r btree.Ref) (btree.Page, error) {
	if page, ok := src.cache.get(r.ID); ok {
		return page, nil
	}
	page, err := src.fetch(r)
	if err == nil {
		src.cache.put(src.set, r.ID, page)
	}
	return page, err
}

// errMissing is the error of a page that its row refers to, but that the sorted store lacks.
var errMissing = fmt.Errorf("%w: it is missing", format.ErrUnreadable)

// fetch reads a page from the sorted store. A corrupt page makes the version unreadable.
func (src *source) fetch(r btree.Ref) (page btree.Page, err error) {
	name, malformed := src.set.AppendPage(nil, r.ID), errMissing
	decode := func(payload []byte) {
		src.loads.Add(1)
		src.loaded.Add(int64(len(payload)))
		if page, malformed = btree.DecodePage(payload, r); malformed != nil {
			malformed = fmt.Errorf("%w: %w", format.ErrUnreadable, malformed)
		}
	}
	if src.frozen.Load() == nil {
		err = src.read(name, decode)
	}
	if frozen := src.frozen.Load(); frozen != nil && err == nil && malformed == errMissing {
		err = (*frozen)(name, decode)
	}
	if err == nil {
		err = malformed
	}
	if err == nil {
		return page, nil
	}
	err = fmt.Errorf("page %d of a collection in partition %d: %w", r.ID, src.set.Partition, err)
	if errors.Is(err, format.ErrUnreadable) {
		src.fail(err)
	}
	return btree.Page{}, err
}

// fail makes the rows of the version unreadable.
func (src *source) fail(err error) {
	if !src.failure.CompareAndSwap(nil, &err) {
		return
	}
	src.mu.Lock()
	defer src.mu.Unlock()
	src.corrupt[src.set], src.found = err, append(src.found, src.set.Partition)
}

// freeze makes the source read from a snapshot, unless it has one.
func (src *source) freeze(snapshot *format.ReadFunc) { src.frozen.CompareAndSwap(nil, snapshot) }

// Failure returns why a row is unreadable, if one of its pages was found corrupt. Serving the other pages would hide
// the loss from the comparison of replicas, and a write would spread a row that this replica cannot send in full.
func Failure(row causal.Row) error {
	if src, ok := row.Source().(*source); ok {
		if err := src.failure.Load(); err != nil {
			return *err
		}
	}
	return nil
}

// Fail makes a paged row unreadable.
func Fail(row causal.Row, cause error) {
	if src, ok := row.Source().(*source); ok {
		src.fail(fmt.Errorf("%w: %w", format.ErrUnreadable, cause))
	}
}

// cacheOnly is a source that never reads the sorted store.
type cacheOnly struct{ *cache }

var errNotCached = errors.New("the page is not in memory")

// Load implements btree.Source.
func (c cacheOnly) Load(r btree.Ref) (btree.Page, error) {
	if page, ok := c.get(r.ID); ok {
		return page, nil
	}
	return btree.Page{}, errNotCached
}

// Resident calls read with a copy of a row that never reads the disk, and reports whether all pages that it needed were
// in memory. It ends read at the first that is not. read must not keep the copy.
func Resident(row causal.Row, read func(causal.Row)) bool {
	src, ok := row.Source().(*source)
	if !ok {
		return true
	}
	trees := row.Trees()
	for i := range trees {
		trees[i] = trees[i].WithSource(cacheOnly{&src.cache})
	}
	return causal.Try(func() { read(row.WithTrees(trees)) }) == nil
}
