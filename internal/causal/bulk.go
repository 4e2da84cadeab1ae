package causal

import "slices"

// A value may have dozens of megabytes. The runtime can stop a goroutine between two calls of copy, not within one:
// while one large call lasts, the collector, which has to stop all of them, keeps the whole process waiting, signs of
// life to other nodes included. So whoever moves values does it with these, in pieces.

// piece is what is copied at once, bytes.
const piece = 256 << 10

// CopyBytes is copy for bytes of any number.
func CopyBytes(to, from []byte) {
	for len(from) > piece {
		copy(to, from[:piece])
		to, from = to[piece:], from[piece:]
	}
	copy(to, from)
}

// AppendBytes is append for bytes of any number.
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

// GrowBytes is slices.Grow for bytes of any number.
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
	room := max(n+piece/16, len(b)/4) // a little mostly follows
	grown := make([]byte, len(b), len(b)+room)
	CopyBytes(grown, b)
	return grown
}
