package executor

import (
	"bytes"
	"fmt"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
)

func frameOf(msgs ...wire.Message) (frame []byte) {
	wire.AppendFrames(nil, wire.Header{}, wire.Encoded{}, msgs, frameChunk, 0,
		func(f []byte) { frame = bytes.Clone(f) })
	return frame
}

func resultOf(value []byte) wire.Message {
	return wire.Message{Kind: wire.MsgResult, ID: 1, Result: &wire.Result{Form: types.Bulk, Value: value}}
}

func TestWhatIsRetainedOutlastsLaterTicks(t *testing.T) {
	var m frameBuffer
	held := map[string][]wire.Message{} // by their frame
	for i := range 2000 {
		text, dot := fmt.Appendf(nil, "%0100d", i), causal.Dot{Actor: 1, Seq: uint64(i + 1)}
		row := causal.Row{}.Add(causal.Version{Dot: dot, Kind: causal.KindString, Payload: text})
		frame := frameOf(
			wire.Message{
				Kind: wire.MsgOp, ID: 1, Op: &wire.Op{Code: types.Named("set"), Key: text, Args: [][]byte{text}},
			},
			wire.Message{Kind: wire.MsgWrite, Key: text, ActorID: 1, Row: row})
		_, msgs, err := m.take(frame)
		if err != nil {
			t.Fatal(err)
		}
		m.noteResults(msgs)
		if i%3 == 0 {
			held[string(frame)] = append([]wire.Message(nil), msgs...)
		}
		m.release(i%3 == 0)
	}
	for frame, msgs := range held {
		if string(frameOf(msgs...)) != frame {
			t.Fatalf("items have changed: %+v", msgs)
		}
	}
}

// Nearly every tick of a node that forwards its clients' reads hands out a value.
func TestAForwardedValueCostsItsBytes(t *testing.T) {
	var m frameBuffer
	tick := func(frame []byte) []byte {
		_, msgs, err := m.take(frame)
		if err != nil {
			t.Fatal(err)
		}
		m.noteResults(msgs)
		defer m.release(false)
		return msgs[0].Result.Value
	}
	first, later := tick(frameOf(resultOf([]byte("first")))), frameOf(resultOf([]byte("later")))
	if n := testing.AllocsPerRun(100, func() { tick(later) }); n > 0 || string(first) != "first" {
		t.Errorf("%v allocations a tick, and the first value is %q", n, first)
	}
}
