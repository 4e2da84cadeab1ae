package runner

import (
	"runtime"
	"testing"
	"weak"

	"shoal/internal/causal"
	"shoal/internal/types"
)

func TestDropRowsFreesTheBuffersOfRequests(t *testing.T) {
	r := New(&Config{}, types.Rules{})
	request := make([]byte, 1<<20)
	buffer := weak.Make(&request[0])
	r.Rules.Arena.Overwrite(causal.Row{}, causal.Version{Kind: causal.KindString, Payload: request[:10]})
	runtime.GC()
	if buffer.Value() == nil {
		t.Fatal("the arena has not kept the payload, so this test shows nothing")
	}
	r.DropRows()
	runtime.GC()
	if buffer.Value() != nil {
		t.Error("the request's buffer is still in memory")
	}
	runtime.KeepAlive(r)
}
