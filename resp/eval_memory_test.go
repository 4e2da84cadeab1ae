package resp

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"shoal/internal/script"
)

func TestAPipelineOfScriptsAllocatesLittle(t *testing.T) {
	const text, calls, pipelines = "local n = redis.call('incr', KEYS[1]) return n + tonumber(ARGV[1])", 16, 500
	ln := newPipeListener()
	s := NewServer(Options{Backend: quickBackend{newNoteBackend()}, Commands: Commands()})
	go s.Serve(ln)
	defer s.Close(context.Background())
	send := func(pipeline string, count int) {
		conn := &repeatConn{pipeline: []byte(pipeline), count: count, closed: make(chan struct{})}
		ln.conns <- conn
		<-conn.closed
	}
	send(fmt.Sprintf("EVAL %q 1 k 1\r\n", text), 1)
	var pipeline strings.Builder
	for i := range calls {
		fmt.Fprintf(&pipeline, "*5\r\n$7\r\nEVALSHA\r\n$40\r\n%s\r\n", script.SHA(text))
		fmt.Fprintf(&pipeline, "$1\r\n1\r\n$3\r\nk%02d\r\n$1\r\n1\r\n", i)
	}
	n := testing.AllocsPerRun(1, func() { send(pipeline.String(), pipelines) }) / (calls * pipelines)
	if errors := s.stats.ErrorReplies.Load(); errors > 0 || n >= 1 {
		t.Errorf("%d errors, and %.2f allocations per call", errors, n)
	}
}
