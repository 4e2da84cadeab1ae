package sorted

import (
	"bytes"
	"errors"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"shoal/engine/format"
)

// Snapshot is the store as it was at one moment. Any one goroutine may use it, even after the store is closed. Until
// Release, Pebble keeps the disk space of what has been overwritten since.
type Snapshot struct {
	store *Store
	at    *frozen
}

// Snapshot takes a snapshot, of which only the given ranges may be read: a Rewrite removes the others from it.
func (x *Store) Snapshot(reads ...Span) Snapshot {
	f := &frozen{reads: reads}
	x.sharing.change(func() {
		x.sharing.mu.Lock()
		defer x.sharing.mu.Unlock()
		f.snapshot, f.excised, f.holes = x.DB.NewSnapshot(), Spans{}.With(x.sharing.excising), x.Holes.Spans()
		x.sharing.frozen = append(x.sharing.frozen, f)
	})
	return Snapshot{x, f}
}

// Read is Store.Read for the snapshot.
func (s Snapshot) Read(name []byte, use func(payload []byte)) error {
	return s.store.read(s.at, name, use)
}

// Pair is a name with its sealed value.
type Pair struct{ Name, Value []byte }

// Pairs returns copies of the first verified rows in [from, to), of about maxBytes. It returns none at the end. Unlike
// Store.Scan, it skips nothing that is corrupt, but fails.
func (s Snapshot) Pairs(from, to []byte, maxBytes int) ([]Pair, error) {
	return s.pairs(from, to, maxBytes, false)
}

// ReadablePairs is Pairs without the rows that fail their own checksum. It fails at a corrupt block.
func (s Snapshot) ReadablePairs(from, to []byte, maxBytes int) ([]Pair, error) {
	return s.pairs(from, to, maxBytes, true)
}

func (s Snapshot) pairs(from, to []byte, maxBytes int, skipsRows bool) (pairs []Pair, err error) {
	s.store.sharing.reading.RLock()
	defer s.store.sharing.reading.RUnlock()
	if s.store.Closed() {
		return nil, ErrClosed
	}
	it, err := s.at.snapshot.NewIter(&pebble.IterOptions{LowerBound: from, UpperBound: to})
	if err != nil {
		return nil, Unreadable(err)
	}
	for ok := it.First(); ok && maxBytes > 0; ok = it.Next() {
		var value []byte
		if value, err = it.ValueAndErr(); err != nil {
			break
		}
		_, bad := format.Unseal(it.Key(), value)
		if bad != nil && skipsRows {
			continue
		}
		if err = bad; err != nil {
			break
		}
		pairs = append(pairs, Pair{bytes.Clone(it.Key()), bytes.Clone(value)})
		maxBytes -= len(it.Key()) + len(value)
	}
	if err = errors.Join(err, it.Close()); err != nil {
		return nil, Unreadable(err)
	}
	if err := s.store.sharing.excluded(s.at, Span{from, to}); err != nil {
		return nil, err
	}
	return pairs, nil
}

// Release ends the snapshot, which must not be used afterwards.
func (s Snapshot) Release() {
	x := &s.store.sharing
	x.mu.Lock()
	defer x.mu.Unlock()
	if i := slices.Index(x.frozen, s.at); i >= 0 { // otherwise the store is closed
		x.frozen = slices.Delete(x.frozen, i, i+1)
		_ = s.at.snapshot.Close() // never fails
	}
}
