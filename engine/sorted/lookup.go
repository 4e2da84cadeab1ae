package sorted

import (
	"bytes"
	"errors"
	"time"

	"shoal/engine/format"

	"github.com/cockroachdb/pebble/v2"
)

// filterBits is the size of the Bloom filters, per name.
const filterBits = 10

// FiltersFit reports whether the Bloom filters of that many rows take at most half of a block cache. Beyond that, a
// lookup would often read a filter, which is far larger than the block that it saves.
func FiltersFit(rows, cacheBytes int64) bool { return rows*filterBits/8 <= cacheBytes/2 }

// Lookup returns a verified copy of a sealed value, or nil if there is none. Any goroutine may call it. It does not
// record a corrupt row: after an error, the store's caller repeats the read with Load, which does.
//
// Pebble's Get ignores the Bloom filters of the bottom level, which holds most rows, so it reads a block even for an
// absent name. With allFilters, Lookup uses them.
func (x *Store) Lookup(name []byte, allFilters bool) (value []byte, err error) {
	if x.Hidden.hasName(name) {
		return nil, nil
	}
	began := time.Now()
	it, err := x.DB.NewIter(&pebble.IterOptions{UseL6Filters: allFilters})
	if err != nil {
		return nil, err
	}
	if it.SeekPrefixGE(name) { // a name is its own prefix
		if value, err = it.ValueAndErr(); err == nil {
			value = bytes.Clone(value)
			_, err = format.Unseal(name, value)
		}
	}
	x.noteLookup(missedCache(it) && time.Since(began) >= slowRead)
	if err = errors.Join(err, it.Close()); err != nil {
		return nil, err
	}
	if value == nil {
		return nil, x.Holes.absent(name)
	}
	return value, nil
}

const (
	slowRead     = 200 * time.Microsecond // about what it costs to hand a read to another goroutine and back
	quickLookups = 1024
)

func (x *Store) noteLookup(slow bool) {
	if slow {
		x.quick.Store(0)
	} else {
		x.quick.Add(1)
	}
}

// Quick reports whether none of the last quickLookups lookups has waited for the disk. That is usual for absent names,
// and while the operating system caches the tables.
func (x *Store) Quick() bool { return x.quick.Load() >= quickLookups }

// LookupNow is Lookup for the store's caller, which counts among the BlockingReads.
func (x *Store) LookupNow(name []byte, allFilters bool) (value []byte, err error) {
	x.blocking.Add(1)
	return x.Lookup(name, allFilters)
}

func missedCache(it *pebble.Iterator) bool {
	read := it.Stats().InternalStats
	return read.BlockBytes > read.BlockBytesInCache
}

// BlockingReads returns how often the store's caller has waited for Pebble: each Load that no chunk answered, and
// each scan that missed the block cache.
func (x *Store) BlockingReads() int64 { return x.blocking.Load() }

// CountBlocking counts an iterator of the store's caller among the BlockingReads, if it has missed the block cache.
func (x *Store) CountBlocking(it *pebble.Iterator) {
	if missedCache(it) {
		x.blocking.Add(1)
	}
}
