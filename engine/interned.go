package engine

import "unique"

// interned is a byte string that shares memory with similar ones. The snapshots of a replica at the ends of the log's
// segments are nearly equal: they list every actor that has ever written, and only the newest actors change.
type interned struct {
	pieces []unique.Handle[string]
	rest   []byte
}

const (
	leastPiece = 128 // bytes
	cutBits    = 7   // one in 1<<cutBits positions ends a piece
)

// intern cuts b where the last eight bytes have a certain hash, so the cuts do not move when an earlier part grows. A
// short string is kept as it is.
func intern(b []byte) (x interned) {
	if len(b) < 8*leastPiece {
		return interned{rest: b}
	}
	from, window := 0, uint64(0)
	for i, c := range b {
		window = window<<8 | uint64(c)
		if i-from >= leastPiece && window*0x9e3779b97f4a7c15>>(64-cutBits) == 0 {
			x.pieces = append(x.pieces, unique.Make(string(b[from:i+1])))
			from = i + 1
		}
	}
	x.rest = append(x.rest, b[from:]...)
	return x
}

func (x interned) bytes() (b []byte) {
	if len(x.pieces) == 0 {
		return x.rest
	}
	for _, piece := range x.pieces {
		b = append(b, piece.Value()...)
	}
	return append(b, x.rest...)
}
