package rows

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"shoal/engine/format"
	"shoal/internal/wire"
	"shoal/ring"
)

// Each row gets its own name, whichever rows were touched before and in whatever order they are requested.
func TestCachedNamesMatchTheirRows(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 3))
	random := func() wire.Ref {
		key := make([]byte, rng.IntN(4))
		for i := range key {
			key[i] = []byte{0, 1, 0xFF, 'a'}[rng.IntN(4)]
		}
		return wire.Ref{Partition: ring.Partition(rng.IntN(2)), Slot: ring.Slot(rng.IntN(2)), Key: key}
	}
	var x rowNames
	known := 0
	for range 20_000 {
		x.reset()
		var refs []wire.Ref
		for range rng.IntN(5) {
			refs = append(refs, random())
			x.add(refs[len(refs)-1])
		}
		for range 5 {
			ref := random()
			if len(refs) > 0 && rng.IntN(3) > 0 {
				ref = refs[0]
				refs = refs[rng.IntN(2):]
			}
			was := len(x.list)
			if got, want := x.of(ref), format.AppendRow(nil, ref); !bytes.Equal(got, want) {
				t.Fatalf("%x is called %x, want %x", ref.Key, got, want)
			}
			if was > 1 && len(x.list) == was {
				known++
			}
		}
	}
	if known < 10_000 {
		t.Fatalf("%d names were remembered", known)
	}
}
