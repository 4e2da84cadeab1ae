package executor

import (
	"runtime"
	"slices"
	"testing"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// A burst leaves the decoder with room for many operations. Those that fill it later must not keep their frames alive.
func TestFramesOfFinishedOperationsAreFreed(t *testing.T) {
	for _, size := range []int{frameChunk / 2, 2 * frameChunk} {
		var m frameBuffer
		receive := func(count, size int, retained bool) {
			op := wire.Op{Code: types.Named("set"), Key: []byte("k"), Args: [][]byte{make([]byte, size)}}
			msgs := slices.Repeat([]wire.Message{{Kind: wire.MsgOp, ID: 1, Op: &op}}, count)
			wire.AppendFrames(nil, wire.Header{}, wire.Encoded{}, msgs, 1<<30, 0, func(b []byte) {
				if _, got, err := m.take(b); err != nil || len(got) != count {
					t.Fatalf("%d messages: %v", len(got), err)
				}
			})
			m.release(retained)
		}
		receive(1000, 1, false)
		before := liveHeap()
		for range 200 {
			receive(1, size, true)
		}
		if held := liveHeap() - before; held > 16*frameChunk {
			t.Errorf("%d bytes are held after operations of %d bytes", held, size)
		}
		runtime.KeepAlive(&m)
	}
}

func liveHeap() int64 {
	var s runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&s)
	return int64(s.HeapAlloc)
}
