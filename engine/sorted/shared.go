package sorted

import (
	"bytes"
	"errors"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"

	"shoal/engine/format"

	"github.com/cockroachdb/pebble/v2"
)

// sharing lets goroutines that the store does not know of read it, such as a connection that streams a reply.
type sharing struct {
	reading  sync.RWMutex // held for writing while the store closes
	mu       sync.Mutex   // guards the fields below
	frozen   []*frozen
	excising Span // by a Repair in progress

	replacing sync.RWMutex // held for writing while a Rewrite replaces a range; see change
	changes   atomic.Int64 // counts ingestions and snapshots
}

// frozen is a Pebble snapshot.
type frozen struct {
	snapshot  *pebble.Snapshot
	reads     []Span
	abandoned atomic.Bool // its read function is unreachable

	// An excision also removes rows from snapshots. The mutex of sharing guards these fields.
	excised Spans
	holes   Spans
}

// errExcised is the error of a snapshot that lacks rows because of Repair. A new snapshot has them.
var errExcised = errors.New("engine: the snapshot was interrupted by the removal of a corrupt block")

// exclude tells all snapshots of an excision before it happens. The empty Span says that it is over.
func (s *sharing) exclude(span Span) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, f := range s.frozen {
		f.excised = f.excised.With(span)
	}
	s.excising = span
}

// excluded returns why a snapshot may lack rows of a span, or nil.
func (s *sharing) excluded(f *frozen, span Span) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case f.holes.Overlaps(span):
		return errHole
	case f.excised.Overlaps(span):
		return errExcised
	}
	return nil
}

// Read calls use with the verified payload of a name, unless there is none. The payload is valid during the call. Any
// goroutine may call Read, even on a closed store.
func (x *Store) Read(name []byte, use func(payload []byte)) error { return x.read(nil, name, use) }

func (x *Store) read(at *frozen, name []byte, use func(payload []byte)) error {
	x.sharing.reading.RLock()
	defer x.sharing.reading.RUnlock()
	if x.Closed() {
		return ErrClosed
	}
	var from pebble.Reader = x.DB
	if at != nil {
		from = at.snapshot
	} else if x.Hidden.hasName(name) {
		return nil
	}
	value, closer, err := x.get(from, name)
	if at != nil && errors.Is(err, pebble.ErrNotFound) && x.sharing.excluded(at, spanOf(name)) != nil {
		value, closer, err = x.get(x.DB, name) // snapshots are read for pages, which never change
	}
	if errors.Is(err, pebble.ErrNotFound) {
		return nil
	}
	if err != nil {
		return Unreadable(err)
	}
	payload, err := format.Unseal(name, value)
	if err == nil {
		use(payload)
	}
	return errors.Join(err, closer.Close())
}

// Freeze returns a function that is Read for the store as it is now. Pebble keeps that state until the function is
// unreachable and Thaw is called. The ranges that it may read must be reported to NewRewrite.
func (x *Store) Freeze() format.ReadFunc {
	f := x.Snapshot().at
	handle := &struct{ *frozen }{f}
	runtime.AddCleanup(handle, func(f *frozen) { f.abandoned.Store(true) }, f)
	return func(name []byte, use func([]byte)) error {
		defer runtime.KeepAlive(handle)
		return x.read(handle.frozen, name, use)
	}
}

// Thaw releases the states of Freeze that nobody can read any more, and returns how many are left.
func (x *Store) Thaw() (left int) {
	x.sharing.mu.Lock()
	defer x.sharing.mu.Unlock()
	x.sharing.frozen = slices.DeleteFunc(x.sharing.frozen, func(f *frozen) bool {
		return f.abandoned.Load() && f.snapshot.Close() == nil
	})
	return len(x.sharing.frozen)
}

// end waits for the reads in progress and releases all frozen states. It returns the function that lets reads go on.
func (s *sharing) end() (resume func()) {
	s.reading.Lock()
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, f := range s.frozen {
		_ = f.snapshot.Close() // never fails
	}
	s.frozen = nil
	return s.reading.Unlock
}

// Finder reads names of one keyspace in ascending order. Names between two stored ones cost only a comparison.
type Finder struct {
	it      *pebble.Iterator
	started bool
}

// NewFinder returns a Finder, which must be closed before the store.
func (x *Store) NewFinder(space byte) (*Finder, error) {
	it, err := x.Iter([]byte{space}, []byte{space + 1})
	return &Finder{it: it}, err
}

// Read is Store.Read for a name above all earlier ones.
func (f *Finder) Read(name []byte, use func(payload []byte)) error {
	if !f.started || f.it.Valid() && bytes.Compare(f.it.Key(), name) < 0 {
		f.it.SeekGE(name)
	}
	if err := f.it.Error(); err != nil {
		f.started = false
		return Unreadable(err)
	}
	f.started = true
	if !f.it.Valid() || !bytes.Equal(f.it.Key(), name) {
		return nil
	}
	value, err := f.it.ValueAndErr()
	if err != nil {
		f.started = false
		return Unreadable(err)
	}
	payload, err := format.Unseal(name, value)
	if err == nil {
		use(payload)
	}
	return err
}

// Close releases the Finder.
func (f *Finder) Close() { _ = f.it.Close() } // Read has returned its errors
