package causal

import (
	"bytes"
	"testing"
)

// A copy equals the result of append, for any size and any boundary between pieces.
func TestBulkCopiesAreCopies(t *testing.T) {
	for _, had := range []int{0, 3, piece, 2*piece + 1} {
		for _, n := range []int{0, 1, piece - 1, piece, piece + 1, 3 * piece, 3*piece + 5} {
			b, x := make([]byte, had), make([]byte, n)
			for i := range x {
				x[i] = byte(i + i>>8)
			}
			if had > 0 {
				b[had-1] = 9
			}
			want := append(bytes.Clone(b), x...)
			if got := AppendBytes(b, x); !bytes.Equal(got, want) {
				t.Errorf("%d bytes after %d differ", n, had)
			}
			if got := GrowBytes(b, n); !bytes.Equal(got, b) || cap(got)-len(got) < n {
				t.Errorf("%d bytes with room for %d: %d with %d", had, n, len(got), cap(got)-len(got))
			}
		}
	}
}
