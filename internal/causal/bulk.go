package causal

import "slices"

// A value can be dozens of megabytes. The Go runtime can preempt a goroutine between calls to copy, but not during one.
// A single large copy would therefore stall the garbage collector's stop-the-world phase, and with it the whole
// process, including heartbeats. Code that moves values uses these functions, which copy in pieces.

// piece is the number of bytes copied at once.
const piece = 256 << 10

// CopyBytes is a preemptible copy.
func CopyBytes(to, from []byte) {
	for len(from) > piece {
		copy(to, from[:piece])
		to, from = to[piece:], from[piece:]
	}
	copy(to, from)
}

// AppendBytes is a preemptible append.
func AppendBytes(b, x []byte) []byte {
	if len(x) <= piece {
		return append(b, x...)
	}
	return appendBulk(b, x)
}

func appendBulk(b, x []byte) []byte {
	b = GrowBytes(b, len(x))
	at := len(b)
	b = b[:at+len(x)]
	CopyBytes(b[at:], x)
	return b
}

// GrowBytes is a preemptible slices.Grow.
func GrowBytes(b []byte, n int) []byte {
	if cap(b)-len(b) >= n {
		return b
	}
	return growBulk(b, n)
}

func growBulk(b []byte, n int) []byte {
	if n <= piece && len(b) <= piece {
		return slices.Grow(b, n)
	}
	extra := max(n+piece/16, len(b)/4) // a little more is usually appended next
	grown := make([]byte, len(b), len(b)+extra)
	CopyBytes(grown, b)
	return grown
}

// bulkItems is the number of versions or dots that are copied at once.
const bulkItems = 4096

// CloneVersions is a preemptible slices.Clone.
func CloneVersions(versions []Version) []Version {
	clone := make([]Version, 0, len(versions))
	for part := range slices.Chunk(versions, bulkItems) {
		clone = append(clone, part...)
	}
	return clone
}

// ReserveDots makes room for n more dots if they are many, so that append does not copy them again and again.
func ReserveDots(dots []Dot, n int) []Dot {
	if n < bulkItems || cap(dots)-len(dots) >= n {
		return dots
	}
	return append(make([]Dot, 0, len(dots)+n+n/16), dots...) // a few more usually follow
}
