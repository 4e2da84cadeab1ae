package wire

import (
	"bytes"
	"testing"

	"shoal/internal/causal"
)

func FuzzDurableClocks(f *testing.F) {
	var clock causal.Clock
	clock.Add(causal.Dot{Actor: 7, Seq: 2})
	valid := AppendDurableClocks(nil, []DurableClock{{Partition: 1, Actor: 7, Clock: clock}, {Partition: 2, Actor: 8}})
	f.Add(valid)
	f.Add(valid[:len(valid)-1])
	f.Fuzz(func(t *testing.T, blob []byte) {
		clocks, err := DecodeDurableClocks(blob)
		same := bytes.Equal(AppendDurableClocks(nil, clocks), blob)
		if err == nil && !same || err != nil && bytes.Equal(blob, valid) {
			t.Errorf("%x is read as %v, %v", blob, clocks, err)
		}
	})
}
