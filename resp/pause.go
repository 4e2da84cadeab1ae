package resp

import (
	"sync"
	"sync/atomic"
	"time"

	"shoal/internal/script"
	"shoal/internal/types"
)

// pause is the state of CLIENT PAUSE on this node.
type pause struct {
	until      time.Time
	writesOnly bool
	over       chan struct{} // closed when the pause is replaced or ends
	timer      *time.Timer
}

// pauseGate holds the current pause.
type pauseGate struct {
	mu      sync.Mutex // orders changes
	current atomic.Pointer[pause]
}

func pauseClients(s *Server, _ *Conn, args [][]byte) ClientReply {
	length, errText := parseTimeout(args[2])
	switch {
	case len(args) > 4:
		errText = errSyntax
	case len(args) == 4 && !types.Is(args[3], "write") && !types.Is(args[3], "all"):
		errText = "ERR CLIENT PAUSE mode must be WRITE or ALL"
	case errText == "":
		s.pause.begin(time.Now().Add(length), len(args) == 4 && types.Is(args[3], "write"))
	}
	return ClientReply{Error: errText}
}

func unpauseClients(s *Server, _ *Conn, _ [][]byte) ClientReply {
	s.pause.end(s.pause.current.Load())
	return ClientReply{}
}

// begin starts a pause. As in Redis, it never shortens or relaxes the current one.
func (g *pauseGate) begin(until time.Time, writesOnly bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if old := g.current.Load(); old != nil {
		writesOnly = writesOnly && old.writesOnly
		if old.until.After(until) {
			until = old.until
		}
	}
	g.set(until, writesOnly)
}

// replace starts a pause in place of the current one.
func (g *pauseGate) replace(until time.Time, writesOnly bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.set(until, writesOnly)
}

func (g *pauseGate) set(until time.Time, writesOnly bool) {
	p := &pause{until: until, writesOnly: writesOnly, over: make(chan struct{})}
	if old := g.current.Load(); old != nil {
		defer old.release()
	}
	p.timer = time.AfterFunc(time.Until(p.until), func() { g.end(p) })
	g.current.Store(p)
}

// end ends p, if it is the current pause.
func (g *pauseGate) end(p *pause) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if p != nil && g.current.CompareAndSwap(p, nil) {
		p.release()
	}
}

func (p *pause) release() {
	p.timer.Stop()
	close(p.over)
}

// pausing returns the current pause if it delays a command, and otherwise nil. Unlike in Redis, no pause delays AUTH,
// HELLO or the subcommands of CLIENT other than PAUSE, so that an operator can always end it.
func pausing(s *Server, c *Conn, cmd *Command, args [][]byte) *pause {
	switch p := s.pause.current.Load(); {
	case p == nil, cmd.Name == "auth", cmd.Name == "hello":
		return nil
	case cmd.parent != nil && cmd.parent.Name == "client" && cmd.Name != "pause":
		return nil
	case !p.writesOnly, mayReplicate(s, cmd, args):
		return p
	case cmd.FullName() == "exec":
		for queued, args := range c.tx.commands {
			if mayReplicate(s, queued, args) {
				return p
			}
		}
	}
	return nil
}

// mayReplicate reports whether CLIENT PAUSE WRITE delays a call, as Redis does with all that it may send to replicas.
func mayReplicate(s *Server, cmd *Command, args [][]byte) bool {
	var flags script.Flags
	switch cmd.FullName() {
	case "eval":
		if p, err := s.opts.Scripts.Compile(args[1]); err == nil {
			flags = p.Flags
		}
	case "evalsha":
		if p := s.opts.Scripts.Named(args[1]); p != nil {
			flags = p.Flags
		}
	case "fcall":
		_, f, _ := s.opts.Libraries.Function(args[1])
		flags = f.Flags
	case "pfcount", "publish", "spublish":
		return true
	}
	return cmd.mayWrite() && flags&script.NoWrites == 0
}

// waitOutPause sends the replies so far, and blocks the client until a pause is replaced or ends. CLIENT UNBLOCK does
// not apply. If the client disconnects or the server stops meanwhile, the connection closes.
func waitOutPause(s *Server, c *Conn, p *pause) {
	c.paused.Store(true)
	defer c.paused.Store(false)
	s.whileBlocked(c, 0, func(interrupted <-chan unblockReason) unblockReason {
		select {
		case <-p.over:
			return byTimeout
		case why := <-interrupted:
			return why
		case <-s.clients.stop:
			return clientGone
		}
	})
}
