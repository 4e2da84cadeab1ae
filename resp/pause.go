package resp

import (
	"math"
	"sync/atomic"
	"time"

	"shoal/internal/types"
	"shoal/resp/proto"
)

// pause is one CLIENT PAUSE. It affects only the clients of this node.
type pause struct {
	until      time.Time
	writesOnly bool
	over       chan struct{} // closed when the pause is replaced or lifted
}

// pauseGate holds the current pause.
type pauseGate struct{ current atomic.Pointer[pause] }

func runClientPause(s *Server, _ *Conn, args [][]byte, w *Writer) {
	ms, ok := types.ParseInt(args[2])
	switch {
	case len(args) > 4:
		w.Error(errSyntax)
	case len(args) == 4 && !types.Is(args[3], "write") && !types.Is(args[3], "all"):
		w.Error("ERR CLIENT PAUSE mode must be WRITE or ALL")
	case !ok:
		w.Error("ERR timeout is not an integer or out of range")
	case ms < 0:
		w.Error("ERR timeout is negative")
	default:
		length := time.Duration(min(ms, math.MaxInt64/4/int64(time.Millisecond))) * time.Millisecond
		s.pause.set(&pause{
			time.Now().Add(length), len(args) == 4 && types.Is(args[3], "write"), make(chan struct{}),
		})
		w.OK()
	}
}

func runClientUnpause(s *Server, _ *Conn, _ [][]byte, w *Writer) {
	s.pause.set(nil)
	w.OK()
}

// set replaces the current pause. nil lifts it.
func (g *pauseGate) set(p *pause) {
	if old := g.current.Swap(p); old != nil {
		close(old.over)
	}
}

// wait blocks while there is a pause that applies, or until stop is closed.
func (g *pauseGate) wait(applies func(*pause) bool, stop <-chan struct{}) {
	for p := g.current.Load(); p != nil && applies(p); p = g.current.Load() {
		if !p.sleep(stop) {
			return
		}
		if g.current.CompareAndSwap(p, nil) { // it has expired
			close(p.over)
		}
	}
}

// sleep blocks until the pause expires or is replaced. It returns false if stop is closed first.
func (p *pause) sleep(stop <-chan struct{}) bool {
	timer := time.NewTimer(time.Until(p.until))
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-p.over:
	case <-stop:
		return false
	}
	return true
}

// waitWhilePaused delays a pipeline until the pause ends. A pipeline that begins with CLIENT is not delayed, because it
// may end the pause.
func (s *Server) waitWhilePaused(c *Conn, b proto.Pipeline) {
	applies := func(p *pause) bool {
		return b.Len() > 0 && !types.Is(b.Command(0)[0], "client") && (!p.writesOnly || s.mayWrite(c, &b))
	}
	if p := s.pause.current.Load(); p != nil && applies(p) {
		c.outsideLoop(func() { s.pause.wait(applies, s.clients.stop) })
	}
}

func (s *Server) mayWrite(c *Conn, b *proto.Pipeline) bool {
	for i := range b.Len() {
		cmd := s.opts.Commands.Lookup(b.Command(i)[0])
		if cmd != nil && (cmd.mayWrite() || cmd.leavesLoop && c.tx.open() && c.tx.writes()) {
			return true
		}
	}
	return false
}
