package node

import (
	"bytes"
	"fmt"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
)

func frameOf(items ...wire.Item) (frame []byte) {
	wire.AppendFrames(nil, wire.Header{}, wire.Encoded{}, items, frameBytes, 0,
		func(f []byte) { frame = bytes.Clone(f) })
	return frame
}

func resultOf(value []byte) wire.Item {
	return wire.Item{Kind: wire.ItemResult, ID: 1, Result: &wire.Result{Form: types.Bulk, Value: value}}
}

func TestWhatIsRetainedOutlastsLaterTicks(t *testing.T) {
	var m frameBuffer
	held := map[string][]wire.Item{} // by their frame
	for i := range 2000 {
		text, dot := fmt.Appendf(nil, "%0100d", i), causal.Dot{Actor: 1, Seq: uint64(i + 1)}
		row := causal.Row{}.Add(causal.Version{Dot: dot, Kind: causal.KindString, Payload: text})
		frame := frameOf(
			wire.Item{
				Kind: wire.ItemOp, ID: 1, Op: &wire.Op{Code: types.Named("set"), Key: text, Args: [][]byte{text}},
			},
			wire.Item{Kind: wire.ItemWrite, Key: text, ActorID: 1, Row: row})
		_, items, err := m.take(frame)
		if err != nil {
			t.Fatal(err)
		}
		if i%3 == 0 {
			held[string(frame)] = append([]wire.Item(nil), items...)
		}
		m.release(i%3 == 0)
	}
	for frame, items := range held {
		if string(frameOf(items...)) != frame {
			t.Fatalf("items have changed: %+v", items)
		}
	}
}

// Nearly every tick of a node that forwards its clients' reads hands out a value.
func TestAForwardedValueCostsItsBytes(t *testing.T) {
	var m frameBuffer
	tick := func(frame []byte) []byte {
		_, items, err := m.take(frame)
		if err != nil {
			t.Fatal(err)
		}
		defer m.release(false)
		return items[0].Result.Value
	}
	first, later := tick(frameOf(resultOf([]byte("first")))), frameOf(resultOf([]byte("later")))
	if n := testing.AllocsPerRun(100, func() { tick(later) }); n > 0 || string(first) != "first" {
		t.Errorf("%v allocations a tick, and the first value is %q", n, first)
	}
}
