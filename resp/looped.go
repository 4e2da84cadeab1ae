package resp

import (
	"runtime"

	"shoal/internal/wire"
)

// This file is where a connection's code meets the loop that may serve it (see package loop). In the loop it must not
// wait but through its task, and it does the same as a goroutine of its own otherwise.

// serve runs a pipeline. A large one has a goroutine: telling its arguments apart, planning it and making its reply
// would each hold up all clients of the loop.
func (s *Server) serve(c *Conn) {
	if c.guard.parser.complete() < pipelineArgs {
		s.servePipeline(c)
		return
	}
	c.guard.task.Outside(func() { s.servePipeline(c) })
}

// exec lets the backend run a batch.
func (c *Conn) exec(ops []wire.Op, res []wire.Result) {
	if t := c.tracker.Load(); t != nil && t.noLoop {
		for i := range ops {
			ops[i].By = c.id
		}
	}
	if task := c.guard.task; task.Within() {
		if c.srv.opts.Backend.(Starter).Start(ops, res, task) {
			task.Park()
		}
		return
	}
	c.srv.opts.Backend.Exec(ops, res)
}

// runCommand runs a command that is not planned. Those that are not known to be quick, and to wait for nothing, would
// hold up all clients of the loop.
func (c *Conn) runCommand(cmd *Command, args [][]byte) {
	if !c.guard.task.Within() || cmd.minds || cmd.quick || cmd.Has(FlagFast) && !cmd.waits {
		cmd.Run(c, args, &c.w)
		return
	}
	c.guard.task.Outside(func() { cmd.Run(c, args, &c.w) })
}

// yield lets others run.
func (c *Conn) yield() {
	if task := c.guard.task; task.Within() {
		task.Yield()
		return
	}
	runtime.Gosched()
}

// readPiece is the most that a task reads and frames at once, bytes.
const readPiece = 256 << 10

// receiveInLoop is receive for a task. It holds no buffer while it waits for a client that has begun nothing.
func (g *guard) receiveInLoop() (int, error) {
	for {
		if g.task.MayRead() {
			g.acquire()
			buf := g.parser.buf
			if n, err := g.task.TryRead(buf[len(buf):min(cap(buf), len(buf)+readPiece)]); n > 0 || err != nil {
				return n, err
			}
		}
		if g.parser.vacant() && g.parser.buf != nil {
			g.release()
		}
		if err := g.task.WaitRead(); err != nil {
			return 0, err
		}
	}
}

// write writes all of b.
func (g *guard) write(b []byte) (int, error) {
	if g.task.Within() {
		return g.task.Send(b)
	}
	return g.Conn.Write(b)
}
