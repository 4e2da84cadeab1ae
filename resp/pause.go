package resp

import (
	"math"
	"time"

	"shoal/internal/types"
)

// pause is what CLIENT PAUSE asked for. It is for the clients of this node.
type pause struct {
	until  time.Time
	writes bool          // commands that only read go on
	over   chan struct{} // closed when another pause, or none, takes its place
}

func runClientPause(c *Conn, args [][]byte, w *Writer) {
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
		c.srv.setPause(&pause{
			time.Now().Add(length), len(args) == 4 && types.Is(args[3], "write"), make(chan struct{}),
		})
		w.OK()
	}
}

func runClientUnpause(c *Conn, _ [][]byte, w *Writer) {
	c.srv.setPause(nil)
	w.OK()
}

func (s *Server) setPause(p *pause) {
	if was := s.paused.Swap(p); was != nil {
		close(was.over)
	}
}

// awaitTurn holds a pipeline up while clients are paused. One that begins with CLIENT is let through: it may be the one
// that ends the pause.
func (s *Server) awaitTurn(c *Conn, b *pipeline) {
	for {
		p := s.paused.Load()
		if p == nil || len(b.ends) == 0 || types.Is(b.command(0)[0], "client") || p.writes && !s.mayWrite(c, b) {
			return
		}
		left := time.Until(p.until)
		if left <= 0 {
			if s.paused.CompareAndSwap(p, nil) {
				close(p.over)
			}
			return
		}
		stopped := false
		c.guard.task.Outside(func() {
			timer := time.NewTimer(left)
			defer timer.Stop()
			select {
			case <-timer.C:
			case <-p.over:
			case <-s.stop:
				stopped = true
			}
		})
		if stopped {
			return
		}
	}
}

func (s *Server) mayWrite(c *Conn, b *pipeline) bool {
	for i := range b.ends {
		cmd := s.opts.Commands.Lookup(b.command(i)[0])
		if cmd != nil && (cmd.mayWrite() || cmd.minds && c.multi != nil && c.multi.writes()) {
			return true
		}
	}
	return false
}
