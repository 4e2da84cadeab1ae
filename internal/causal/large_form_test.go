package causal

import "testing"

func TestACollectionIsLargeByElementsOrByBytes(t *testing.T) {
	const least = 24
	row := func(kind Kind, n, bytes int) (c Row) {
		for i := range n {
			dot := Dot{Actor: 1, Seq: uint64(i + 1)}
			payload := ElementPayload([]byte{byte(i)}, make([]byte, bytes))
			c.Versions = append(c.Versions, Version{Dot: dot, Kind: kind, HLC: dot.Seq, Payload: payload})
			c.Vector.Raise(dot)
		}
		return c
	}
	for _, c := range []struct {
		kind     Kind
		n, bytes int
		large    bool
	}{
		{KindList, least - 1, 10, false},
		{KindList, least, 10, true},
		{KindList, 1, LargeBytes, true},
		{KindHash, 4, LargeBytes / 4, true},
		{KindString, 1, LargeBytes, false},
	} {
		if got := row(c.kind, c.n, c.bytes).ToLarge(least).ToSmall(least).Large(); got != c.large {
			t.Errorf("kind %d, %d elements of %d bytes: large is %v", c.kind, c.n, c.bytes, got)
		}
	}
	for bytes, large := range map[int]bool{LargeBytes * 3 / 4: true, LargeBytes / 4: false} {
		if got := row(KindList, 1, bytes).ToLarge(1).ToSmall(least).Large(); got != large {
			t.Errorf("a large list that has shrunk to %d bytes: large is %v", bytes, got)
		}
	}
}
