package wire

import (
	"bytes"
	"testing"

	"shoal/internal/causal"
)

func FuzzDurableClocks(f *testing.F) {
	var clock causal.Clock
	clock.Add(causal.Dot{Actor: 7, Seq: 2})
	examples := []DurableClock{{Partition: 1, Actor: 7, Since: 9, Clock: clock}, {Partition: 2, Actor: 8}}
	for _, flags := range []Flags{0, FlagRecent} {
		valid := AppendDurableClocks(nil, examples, flags)
		f.Add(valid)
		f.Add(valid[:len(valid)-1])
	}
	f.Fuzz(func(t *testing.T, blob []byte) {
		for _, flags := range []Flags{0, FlagRecent} {
			clocks, err := DecodeDurableClocks(blob, flags)
			same := bytes.Equal(AppendDurableClocks(nil, clocks, flags), blob)
			if err == nil && !same || err != nil && bytes.Equal(blob, AppendDurableClocks(nil, examples, flags)) {
				t.Errorf("%x is read as %v, %v", blob, clocks, err)
			}
		}
	})
}
