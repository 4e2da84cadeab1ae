package causal

import (
	"runtime"
	"testing"
	"weak"
)

func TestAnArenaDoesNotKeepALargePayloadAlive(t *testing.T) {
	a := new(Arena)
	payload := make([]byte, 1<<20)
	alive := weak.Make(&payload[0])
	a.Overwrite(Row{}, Version{Dot: Dot{Actor: 1, Seq: 1}, Kind: KindString, Payload: payload})
	runtime.GC()
	if alive.Value() != nil {
		t.Error("the payload is still reachable")
	}
	runtime.KeepAlive(a)
}
