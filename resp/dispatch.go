package resp

import (
	"bytes"
	"runtime/debug"
	"time"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/resp/proto"
)

const errNoAuth = "NOAUTH Authentication required."

// serve serves a connection until it ends. A panic closes the connection and leaves the node running.
func (s *Server) serve(c *Conn) {
	inCommand := false
	defer s.end(c)
	defer func() {
		p := recover()
		if fault, ok := p.(causal.PageFault); ok { // a part of the reply may have been sent
			s.opts.Log.Error("client connection closed: the collection in its reply cannot be read",
				"client", c.remote, "err", fault.Err)
		} else if p != nil {
			what := "the request parser"
			if inCommand {
				what = "a command"
				s.stats.Panics.Add(1)
			}
			s.opts.Log.Error("client connection closed: "+what+" panicked",
				"client", c.remote, "panic", p, "stack", string(debug.Stack()))
		}
	}()
	for c.socket.nextPipeline() == nil {
		inCommand = true
		if c.socket.parser.CompleteArgs() < proto.PipelineArgs {
			s.servePipeline(c)
		} else { // planning and answering it would delay the other clients of the event loop
			c.outsideLoop(func() { s.servePipeline(c) })
		}
		inCommand = false
	}
}

// end closes and unregisters a connection that is no longer served.
func (s *Server) end(c *Conn) {
	c.socket.ahead.discard()
	if !c.killed() {
		c.socket.Close()
		s.forget(c)
		return
	}
	s.forget(c) // CLIENT KILL need not wait for the client to read
	c.socket.linger()
	c.socket.Close()
}

// servePipeline runs the commands that the socket has read, and sends their replies.
func (s *Server) servePipeline(c *Conn) {
	p := c.beginPipeline(s.opts.Now())
	v := newBatcher(batchEnv{
		client: c, w: &c.w, memory: &c.memory, window: &c.reads, timer: &s.timer, stats: &s.stats, log: s.opts.Log,
	})
	errorsBefore, ran := c.w.Errors(), 0
	for ; ran < p.Len() && !c.closing && c.w.Err() == nil; ran++ {
		s.dispatch(c, v, p.Command(ran))
		if len(v.pending) > 0 { // it yields when it waits for the backend
			continue
		}
		if abandoned := c.socket.betweenCommands(); abandoned && !c.closing && ran+1 < p.Len() {
			s.stats.Abandoned.Add(1)
			c.closing = true
		}
	}
	if c.w.Err() == nil {
		v.drain()
	}
	if p.Err != "" && !c.closing {
		s.stats.ProtocolFails.Add(1)
		c.openWriter()
		c.w.Error("ERR Protocol error: " + p.Err)
		c.closing, c.socket.lingers = true, true
	}
	if !c.tx.open() {
		c.importer.rest()
	}
	c.calls.flush()
	c.scripts.clear()
	s.flush(c)
	v.release() // not deferred: after a panic it must not return to the pool
	s.stats.Commands.Add(int64(ran))
	if n := c.w.Errors() - errorsBefore; n > 0 {
		s.stats.ErrorReplies.Add(int64(n))
	}
}

// flush sends a client the replies so far, followed by its pushed messages.
func (s *Server) flush(c *Conn) {
	c.w.Flush()
	s.tracking.invalidateUnobserved(c)
	c.flush()
}

// dispatch checks a command, and then queues it in the transaction or runs it.
func (s *Server) dispatch(c *Conn, v *batcher, args [][]byte) {
	if c.skipReply {
		c.skipReply = false
		c.w.Mute(true)
		s.dispatch(c, v, args)
		v.drain()
		c.w.Mute(c.repliesOff)
		return
	}
	repeated := v.givenBack
	v.givenBack = false
	cmd, errText := s.resolve(c, args)
	if cmd != nil && errText == "" && cmd.needsPeers && s.opts.Relay.Starting() != nil {
		v.drain()
		awaitPeers(s, c)
		c.backendReady = false // a database may have changed its mode meanwhile
		cmd, errText = s.resolve(c, args)
	}
	for cmd != nil && errText == "" {
		p := pausing(s, c, cmd, args)
		if p == nil {
			break
		}
		v.drain()
		waitOutPause(s, c, p)
		if c.closing {
			return
		}
		c.backendReady = false // a database may have changed its mode meanwhile
		cmd, errText = s.resolve(c, args)
	}
	switch {
	case errText != "":
		if cmd != nil {
			cmd.stats.Rejected.Add(1)
		}
		v.fail(nil, c.tx.reject(cmd, errText))
	case cmd == nil: // the connection closes without a reply
	case c.tx.open() && !cmd.notQueued:
		v.drain()
		c.openWriter()
		if errText := c.tx.enqueue(cmd, args, s.opts.Settings.QueryBuffer.Load(), c); errText != "" {
			cmd.stats.Rejected.Add(1)
			c.w.Error(errText)
		} else {
			c.w.Simple("QUEUED")
		}
	default:
		if !repeated {
			s.observe(c, cmd, args)
		}
		s.run(c, v, cmd, args)
		if v.givenBack {
			s.dispatch(c, v, args)
		} else {
			c.tracker.Load().commandDone(cmd, c.tx.open())
		}
	}
}

// observe records a command that is about to run, for tracking, statistics and MONITOR.
func (s *Server) observe(c *Conn, cmd *Command, args [][]byte) {
	if c.tracker.Load() != nil {
		s.tracking.recordReads(c, cmd, args)
	}
	c.calls.count(cmd)
	if top := s.opts.TopKeys; top != nil && top.Sampler.Active() {
		sampleKeys(top.Sampler, c, cmd, args)
	}
	if s.monitors.n.Load() > 0 {
		if cmd.Name == "exec" {
			for queued, args := range c.tx.commands {
				s.monitors.show(c, queued, args)
			}
		}
		s.monitors.show(c, cmd, args)
	}
}

// run adds a command's operations to the batcher if it can. Otherwise it runs the command after all earlier ones.
func (s *Server) run(c *Conn, v *batcher, cmd *Command, args [][]byte) {
	if v.inOrder = c.inStrongDB(); v.inOrder && v.addInOrder(c.session(), cmd, args) {
		return
	}
	if cmd.Run == nil {
		if !isAtomicInDatabase(c.DB(), cmd, args) {
			v.addCommand(c.session(), cmd, args)
		} else if v.drainBeforeCommand() {
			c.openWriter()
			runAtomically(c, cmd, args, &c.w)
		}
		return
	}
	if p := lockRelease(s, c, cmd, args); p != nil {
		v.addLockRelease(c.session(), cmd, p, args)
		return
	}
	if batchableScript(c, cmd, args) {
		v.addScript(s, c, cmd, args)
		return
	}
	if !v.drainBeforeCommand() {
		return
	}
	c.openWriter()
	before := c.w.Errors()
	s.runHandler(c, cmd, args)
	if c.w.Errors() != before {
		cmd.stats.Failed.Add(1)
	}
	if cmd.Has(FlagBlocking) {
		c.backendReady = false // a database may have changed its mode meanwhile
	}
}

// runHandler calls Command.Run and records its duration, unless the command is a blocking one. A handler that may block
// or take long runs outside the event loop.
func (s *Server) runHandler(c *Conn, cmd *Command, args [][]byte) {
	c.calls.flush() // the command may be one that shows the counts
	began := time.Now()
	if !c.socket.task.Within() || cmd.leavesLoop || cmd.nonBlocking || cmd.Has(FlagFast) && !cmd.mayBlock {
		cmd.Run(s, c, args, &c.w)
	} else {
		c.outsideLoop(func() { cmd.Run(s, c, args, &c.w) })
	}
	if cmd.Has(FlagBlocking) {
		s.timer.logSlow(c, cmd, args, 0) // waiting is not slowness, so only a log of all calls shows it
	} else {
		s.timer.record(c, cmd, args, time.Since(began))
	}
}

// resolve looks up a command and checks it in Redis's order: arity, authentication, permissions, readiness, memory. It
// returns the command with the error if it is known. If it returns neither, the connection closes.
func (s *Server) resolve(c *Conn, args [][]byte) (*Command, string) {
	if c.socket.stopped.Load() {
		c.closing = true
		return nil, ""
	}
	c.admitted = c.currentAdmission() // load once: another connection may change the user
	cmd := c.lookups.lookup(s.opts.Commands, args[0])
	if cmd == nil {
		if crossProtocol(args[0]) {
			s.opts.Log.Warn("client connection closed: it sent an HTTP request (possible cross-protocol attack)",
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
			if u := c.admitted.user; u != nil && c.admitted.authenticated && plainToRules(cmd) {
				if why := s.access.check(c, u, cmd, args); why != "" {
					return cmd, why
				}
			}
			return cmd, unknownSubcommand(s, cmd.Name, args[1])
		}
	}
	switch {
	case !cmd.arityOK(len(args)):
		return cmd, errArity(cmd.FullName())
	case cmd.Run == nil && cmd.Data == nil: // a container, called without a subcommand
		return cmd, errArity(cmd.FullName())
	case !c.admitted.authenticated && !cmd.Has(FlagNoAuth):
		return cmd, errNoAuth
	}
	if u := c.admitted.user; u != nil {
		if why := s.access.check(c, u, cmd, args); why != "" {
			return cmd, why
		}
	}
	switch {
	case usesReservedKey(c.DB(), cmd, args):
		return cmd, types.ErrForeignKey
	case cmd.Data != nil && cmd.Data.KeyTooLong(args):
		return cmd, types.ErrKeyTooLong
	case !cmd.inSubscriberMode && c.inSubscriberMode():
		return cmd, errSubscriberMode(cmd)
	}
	if !c.backendReady {
		if !cmd.Has(FlagLoading) || cmd.needsCluster {
			if text := s.opts.Backend.Ready(); text != "" {
				return cmd, "LOADING " + text
			}
			c.backendReady = true
		}
		m := s.opts.Backend.Ring()
		c.strong, c.sites = m.RaftDatabases(), s.sites.get(m, s.opts.Backend)
	}
	if led := s.departure.leaving.Load(); led != nil && !s.hidesCluster() {
		if moved := s.redirect(c, *led, cmd, args); moved != "" {
			return cmd, moved
		}
	}
	if s.dismisses(c, cmd) {
		return cmd, errDismissed
	}
	if c.importer.id != 0 {
		if text := refuseEndedImport(c, cmd, args); text != "" {
			return cmd, text
		}
	}
	if text := s.lacksRoom(c, cmd, args); text != "" {
		return cmd, text
	}
	if r := s.opts.Scripts.Busy(); r != nil && !cmd.Has(FlagAllowBusy) {
		return cmd, busyError(r)
	}
	return cmd, ""
}

// crossProtocol recognises the first words of an HTTP request that a browser was tricked into sending.
func crossProtocol(name []byte) bool {
	return bytes.EqualFold(name, []byte("post")) || bytes.EqualFold(name, []byte("host:"))
}
