package sorted

import (
	"bytes"
	"slices"

	"shoal/engine/format"
)

// Chunk is a copy of all rows in a range of names, read in the background. Once it has been offered, Scan and Load use
// it instead of the disk. Pebble's block cache cannot serve that purpose: it evicts first what was read only once.
type Chunk struct {
	from, to []byte
	rows     []chunkRow
	size     int
	version  int64 // of the store, before it was read
	consumed bool  // a scan has passed its last row
	idle     int   // calls of Tend since it was last used
}

type chunkRow struct{ name, value []byte }

// Limits on the chunks that a store keeps. The oldest are dropped first.
const (
	maxChunks     = 256
	maxChunkBytes = 8 << 20
	maxChunkIdle  = 100
	chunkRowSize  = 48 // bytes, without the name and value
)

// version changes whenever the rows of this Store's partitions may have. The tables of other Stores do not affect it.
func (x *Store) version() int64 { return x.ingests.Load() + x.excisions.Load() }

// Size returns the chunk's memory in bytes.
func (c *Chunk) Size() int { return c.size }

// First returns the name of the chunk's first row, or nil if it has none.
func (c *Chunk) First() []byte {
	if len(c.rows) == 0 {
		return nil
	}
	return c.rows[0].name
}

// Reaches reports whether the chunk has all rows up to a name.
func (c *Chunk) Reaches(to []byte) bool { return bytes.Compare(c.to, to) >= 0 }

// ReadChunk reads the first rows of [from, to): limit of them, or fewer if they reach maxBytes, and one more, which a
// scan needs to see that it must stop. It ends before anything unreadable. Any goroutine may call it.
func (x *Store) ReadChunk(from, to []byte, limit, maxBytes int) *Chunk {
	c := &Chunk{from: from, to: from, version: x.version()}
	if x.Hidden.hasName(from) {
		c.to = to
		return c
	}
	it, err := x.Iter(from, to)
	if err != nil {
		return c
	}
	defer it.Close()
	for ok := it.First(); ok; ok = it.Next() {
		value, err := it.ValueAndErr()
		if err == nil {
			_, err = format.Unseal(it.Key(), value)
		}
		if err != nil {
			return c
		}
		n := len(it.Key())
		b := slices.Concat(it.Key(), []byte{0}, value) // with the zero, the name is the next possible one
		c.rows, c.to = append(c.rows, chunkRow{b[:n:n], slices.Clip(b[n+1:])}), b[:n+1:n+1]
		c.size += len(b) + chunkRowSize
		if limit <= 0 || maxBytes <= 0 {
			return c
		}
		limit, maxBytes = limit-1, maxBytes-n-len(value)
	}
	if it.Error() == nil {
		c.to = to
	}
	return c
}

// Offer keeps a chunk for later reads. It returns false if the store has changed since the chunk was read.
func (x *Store) Offer(c *Chunk) bool {
	if c.version != x.version() {
		return false
	}
	size := c.size
	for i, other := range slices.Backward(x.chunks) {
		size += other.size
		if size > maxChunkBytes || len(x.chunks)-i >= maxChunks {
			x.chunks = slices.Delete(x.chunks, 0, i+1)
			break
		}
	}
	x.chunks = append(x.chunks, c)
	return true
}

// Tend frees the chunks that have been consumed, are out of date, or seem abandoned. Call it every few milliseconds.
func (x *Store) Tend() {
	x.chunks = slices.DeleteFunc(x.chunks, func(c *Chunk) bool {
		c.idle++
		return c.consumed || c.idle > maxChunkIdle || c.version != x.version()
	})
}

// BufferedTo returns the name up to which a scan that starts at from needs no disk; nil if it needs it at once.
func (x *Store) BufferedTo(from []byte) []byte {
	if c, _ := x.chunkAt(from); c != nil {
		return c.to
	}
	return nil
}

// chunkAt returns the valid chunk that reaches furthest from a name, if any, and its rows from that name on.
func (x *Store) chunkAt(name []byte) (best *Chunk, rows []chunkRow) {
	for _, c := range x.chunks {
		if bytes.Compare(c.from, name) <= 0 && bytes.Compare(name, c.to) < 0 && c.version == x.version() &&
			(best == nil || bytes.Compare(c.to, best.to) > 0) {
			best = c
		}
	}
	if best == nil {
		return nil, nil
	}
	best.idle = 0
	i, _ := slices.BinarySearchFunc(best.rows, name, func(r chunkRow, name []byte) int {
		return bytes.Compare(r.name, name)
	})
	return best, best.rows[i:]
}

// scanChunks is Scan as far as chunks reach. It returns the name at which to continue, or nil if the scan has ended.
func (x *Store) scanChunks(from, to []byte, fn func(name, value []byte, err error) bool) (rest []byte) {
	for bytes.Compare(from, to) < 0 {
		c, rows := x.chunkAt(from)
		if c == nil {
			return from
		}
		for _, r := range rows {
			if bytes.Compare(r.name, to) >= 0 || !fn(r.name, r.value, nil) {
				return nil
			}
		}
		from, c.consumed = c.to, true
	}
	return nil
}
