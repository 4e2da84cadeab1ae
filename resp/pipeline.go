package resp

import (
	"bytes"

	"shoal/internal/types"
)

const errNoAuth = "NOAUTH Authentication required."

// servePipeline runs the commands of a pipeline and flushes their replies.
func (s *Server) servePipeline(c *Conn) {
	b := c.guard.take()
	c.begin(b)
	if s.paused.Load() != nil {
		s.awaitTurn(c, &b)
	}
	v := batchPool.Get().(*Batch)
	v.conn = c
	ran := s.runCommands(c, v, b)
	if c.w.err == nil {
		v.drain()
	}
	if b.err != "" && !c.closing {
		s.protocolError(c, b.err)
	}
	c.counted.flush()
	errors := c.w.errors
	c.finish()
	v.release() // not deferred: after a panic its state is not to be trusted
	s.stats.Commands.Add(int64(ran))
	if errors > 0 {
		s.stats.ErrorReplies.Add(int64(errors))
	}
}

func (s *Server) runCommands(c *Conn, v *Batch, b pipeline) (ran int) {
	for i := range b.ends {
		if c.closing || c.w.err != nil {
			break
		}
		s.dispatch(c, v, b.command(i))
		ran++
		if len(v.pending) == 0 { // those that wait for the backend give way by that
			c.giveWay()
		}
	}
	return ran
}

func (s *Server) protocolError(c *Conn, text string) {
	s.stats.ProtocolFails.Add(1)
	c.openWriter()
	c.w.Error("ERR Protocol error: " + text)
	c.closing = true
	c.guard.lingers = true
}

// dispatch finds and checks a command and runs it, or takes its operations into the batch.
func (s *Server) dispatch(c *Conn, v *Batch, args [][]byte) {
	if c.skips {
		s.skip(c, v, args)
		return
	}
	cmd, errText := s.resolve(c, args)
	switch {
	case errText != "":
		if cmd != nil {
			cmd.stats.Rejected.Add(1)
		}
		v.fail(nil, c.refused(cmd, errText))
		return
	case cmd == nil:
		return // closed without an answer
	case c.multi != nil && !cmd.atOnce:
		v.drain()
		c.openWriter()
		c.enqueue(cmd, args)
		return
	}
	c.count(cmd)
	if c.tracker.Load() != nil {
		c.remember(cmd, args)
		defer c.spent(cmd)
	}
	if s.monitors.n.Load() > 0 {
		if cmd.Name == "exec" && c.multi != nil {
			c.multi.each(c.showCommand)
		}
		c.showCommand(cmd, args)
	}
	if cmd.Run == nil {
		if c.db.Load() != 0 && cmd.Data.Join != types.Single && len(args) > cmd.FirstKey+cmd.KeyStep &&
			len(args) < transactionArgs {
			v.drain()
			c.openWriter()
			c.together(cmd, args, &c.w)
			return
		}
		v.plan(c.session(), cmd, args)
		return
	}
	if p := c.releaseOf(cmd, args); p != nil {
		v.planRelease(c.session(), cmd, p, args)
		return
	}
	c.counted.flush() // it may be the one that shows the counts
	v.drain()
	if c.w.err != nil {
		return
	}
	c.openWriter()
	before := c.w.errors
	c.runTimed(cmd, args)
	if c.w.errors != before {
		cmd.stats.Failed.Add(1)
	}
}

// resolve finds the command and checks, in Redis's order, that it exists, its arity, authentication and loading. The
// command is returned with the error where it is known. Neither: the connection is to be closed.
func (s *Server) resolve(c *Conn, args [][]byte) (*Command, string) {
	cmd := c.known.lookup(s.opts.Commands, args[0])
	if cmd == nil {
		if crossProtocol(args[0]) {
			s.opts.Log.Warn("client connection closed: it speaks HTTP (possible cross-protocol attack)",
				"client", c.remote)
			c.closing = true
			return nil, ""
		}
		return nil, errUnknownCommand(args)
	}
	if len(cmd.Subcommands) > 0 && len(args) > 1 {
		if sub := cmd.Subcommand(args[1]); sub != nil {
			cmd = sub
		} else if cmd.Run == nil && cmd.Data == nil {
			if u := c.limits(); u != nil && c.Authenticated() && plainToRules(cmd) {
				if why := c.forbids(u, cmd, args); why != "" {
					return cmd, why
				}
			}
			return cmd, errUnknownSubcommand(cmd.Name, args[1])
		}
	}
	switch {
	case !cmd.arityOK(len(args)):
		return cmd, errArity(cmd.FullName())
	case cmd.Run == nil && cmd.Data == nil: // a container, called without a subcommand
		return cmd, errArity(cmd.FullName())
	case !c.Authenticated() && !cmd.Has(FlagNoAuth):
		return cmd, errNoAuth
	}
	if u := c.limits(); u != nil { // once: another connection may change them meanwhile
		if why := c.forbids(u, cmd, args); why != "" {
			return cmd, why
		}
	}
	switch {
	case c.strays(cmd, args):
		return cmd, types.ErrForeignKey
	case cmd.Data != nil && cmd.Data.KeyTooLong(args):
		return cmd, types.ErrKeyTooLong
	case !cmd.listening && c.feed.Load() != nil && c.listensOnly():
		return cmd, errListening(cmd)
	}
	if !c.ready && !cmd.Has(FlagLoading) {
		if text := s.opts.Backend.Ready(); text != "" {
			return cmd, "LOADING " + text
		}
		c.ready = true
	}
	if led := s.departure.leaving.Load(); led != nil {
		if moved := c.redirect(*led, cmd, args); moved != "" {
			return cmd, moved
		}
	}
	if s.outOfMemory(c, cmd, args) {
		return cmd, errOutOfMemory
	}
	if r := s.opts.Scripts.busy.Load(); r != nil && !cmd.Has(FlagAllowBusy) {
		return cmd, r.busy
	}
	return cmd, ""
}

// crossProtocol recognises the first words of an HTTP request that a browser was tricked into sending.
func crossProtocol(name []byte) bool {
	return bytes.EqualFold(name, []byte("post")) || bytes.EqualFold(name, []byte("host:"))
}
