package btree

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"
)

// Whatever was changed since the Image was made, the omitted spans complete the encoding.
func TestAnImageCompletesTheEncodingOfALaterTree(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	key := func() []byte { return fmt.Appendf(nil, "key %05d", rng.IntN(8000)) }
	var tree Tree
	for range 5000 {
		tree = tree.Set(key(), []byte("the first value"))
	}
	var image Image
	var kept []byte
	image.Add(tree, func(b []byte) { kept = append(kept, b...) })
	for changes := range 200 {
		var whole []byte
		var spans []Span
		var offsets []int
		rest := image.Append(nil, tree, func(at int, s Span) { offsets, spans = append(offsets, at), append(spans, s) })
		from := 0
		for i, s := range spans {
			whole, from = append(append(whole, rest[from:offsets[i]]...), kept[s.From:s.To]...), offsets[i]
		}
		if whole = append(whole, rest[from:]...); !bytes.Equal(whole, tree.Append(nil)) {
			t.Fatalf("the encoding differs after %d changes", changes)
		}
		if len(rest) > 10+2048*changes {
			t.Fatalf("%d bytes after %d changes", len(rest), changes)
		}
		tree = tree.Draft().Set(key(), []byte("another")).Final()
	}
}
