package carve

import "strings"

// The sizes of chunks, in elements. A piece of more than a quarter of that is allocated by itself.
const (
	chunkBytes = 2 << 10
	chunkLists = 64
)

// take returns an empty slice with a capacity of exactly n, from the unused rest of a chunk or from a new one.
func take[T any](rest *[]T, n, chunk int) []T {
	if n > chunk/4 {
		return make([]T, 0, n)
	}
	if n > len(*rest) || *rest == nil {
		*rest = make([]T, chunk)
	}
	piece := (*rest)[:0:n]
	*rest = (*rest)[n:]
	return piece
}

// Bytes hands out byte slices. A nil *Bytes allocates each by itself.
type Bytes struct{ rest []byte }

// Take returns an empty slice, which is not nil, with a capacity of exactly n.
func (c *Bytes) Take(n int) []byte {
	if c == nil {
		return make([]byte, 0, n)
	}
	return take(&c.rest, n, chunkBytes)
}

// Lists hands out lists of byte slices. It keeps alive what its last few lists point to.
type Lists struct{ rest [][]byte }

// Take returns an empty list with a capacity of exactly n.
func (c *Lists) Take(n int) [][]byte { return take(&c.rest, n, chunkLists) }

// Strings hands out strings.
type Strings struct{ chunk strings.Builder }

// Of returns b as a string.
func (c *Strings) Of(b []byte) string {
	if len(b) > chunkBytes/4 {
		return string(b)
	}
	if len(b) > c.chunk.Cap()-c.chunk.Len() {
		c.chunk.Reset()
		c.chunk.Grow(chunkBytes)
	}
	start := c.chunk.Len()
	c.chunk.Write(b)
	return c.chunk.String()[start:]
}
