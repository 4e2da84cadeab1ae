package resp

import (
	"bytes"

	"shoal/internal/acl"
	"shoal/internal/types"
)

func connectionCommands() []*Command {
	const early = FlagNoscript | FlagLoading | FlagStale | FlagFast | FlagNoAuth | FlagAllowBusy
	const always = FlagLoading | FlagStale | FlagFast
	return []*Command{
		{Name: "ping", Arity: -1, Flags: FlagFast, Run: runPing, inSubscriberMode: true},
		{Name: "echo", Arity: 2, Flags: always, Run: runEcho},
		{Name: "quit", Arity: -1, Flags: early, Run: runQuit, notQueued: true, inSubscriberMode: true},
		{Name: "reset", Arity: 1, Flags: early, Run: runReset, notQueued: true, inSubscriberMode: true},
		{Name: "select", Arity: 2, Flags: always, Run: runSelect},
		{Name: "auth", Arity: -2, Flags: early, Run: runAuth},
		{Name: "hello", Arity: -1, Flags: early, Run: runHello},
		{Name: "client", Arity: -2, Subcommands: clientCommands()},
		{Name: "readonly", Arity: 1, Flags: always, Run: func(_ *Server, c *Conn, _ [][]byte, w *Writer) {
			c.SetReadOnly(true)
			w.OK()
		}},
		{Name: "readwrite", Arity: 1, Flags: always, Run: func(_ *Server, c *Conn, _ [][]byte, w *Writer) {
			c.SetReadOnly(false)
			w.OK()
		}},
		{Name: "asking", Arity: 1, Flags: FlagFast, Run: func(_ *Server, _ *Conn, _ [][]byte, w *Writer) {
			w.OK() // every node serves every slot
		}},
	}
}

func runPing(_ *Server, c *Conn, args [][]byte, w *Writer) {
	switch {
	case len(args) > 2:
		w.Error(errArity("ping"))
	case c.inSubscriberMode(): // the reply has the form of a message
		w.Array(2)
		w.BulkString("pong")
		w.Bulk(bytes.Join(args[1:], nil))
	case len(args) == 2:
		w.Bulk(args[1])
	default:
		w.Simple("PONG")
	}
}

func runEcho(_ *Server, _ *Conn, args [][]byte, w *Writer) { w.Bulk(args[1]) }

func runQuit(_ *Server, c *Conn, _ [][]byte, w *Writer) {
	w.OK()
	c.CloseAfterReply()
}

// runReset returns the connection to the state of a new one.
func runReset(s *Server, c *Conn, _ [][]byte, w *Writer) {
	s.stopPushes(c)
	sendLastMessages(c, w)
	c.SetName("")
	c.SetProto(2)
	c.SetReadOnly(false)
	c.noEvict.Store(false)
	c.noTouch.Store(false)
	c.importer.set(false, 0)
	c.db.Store(0)
	c.tx.reset()
	if c.repliesOff { // CLIENT REPLY SKIP applies to RESET too
		c.repliesOff = false
		w.Mute(false)
	}
	c.account.Store(nil)
	c.login.Store(&login{at: s.Now().UnixMilli()})
	c.SetAuthenticated(s.opts.Users.AdmitsAll())
	w.Simple("RESET")
}

func runAuth(s *Server, c *Conn, args [][]byte, w *Writer) {
	user, password := []byte("default"), args[1]
	switch {
	case len(args) > 3:
		w.Error(errSyntax)
		return
	case len(args) == 3:
		user, password = args[1], args[2]
	case s.opts.Users.Named(acl.Default).NoPass:
		w.Error(loginError(s, errNoPassword))
		return
	}
	if !authenticate(s, c, user, password) {
		w.Error(loginError(s, errWrongPass))
		return
	}
	w.OK()
}

// authenticate logs the connection in if the password is right. A wrong one leaves the connection as it was.
func authenticate(s *Server, c *Conn, user, password []byte) bool {
	if s.access.logIn(c, string(user), acl.Hash(string(password))) {
		return true
	}
	s.access.logDenial(c, nil, string(clip(user, maxErrorArg)), "auth", c.tx.aclContext(), "AUTH")
	return false
}

// helloOptions are the options of HELLO after the protocol version.
type helloOptions struct {
	proto          int // 0: unchanged
	auth, setName  bool
	user, password []byte
	name           []byte
}

func parseHello(args [][]byte) (o helloOptions, errText string) {
	if len(args) == 1 {
		return o, ""
	}
	version, ok := types.ParseInt(args[1])
	if !ok {
		return o, errBadProto
	}
	if version < 2 || version > 3 {
		return o, errNoProto
	}
	o.proto = int(version)
	for i := 2; i < len(args); i++ {
		more := len(args) - 1 - i
		switch {
		case types.Is(args[i], "auth") && more >= 2:
			o.auth, o.user, o.password = true, args[i+1], args[i+2]
			i += 2
		case types.Is(args[i], "setname") && more >= 1:
			o.name, o.setName = args[i+1], true
			i++
		default:
			return o, "ERR Syntax error in HELLO option '" + string(clip(args[i], maxErrorArg)) + "'"
		}
	}
	if o.setName && !plainText(o.name) {
		return o, errClientName
	}
	return o, ""
}

func runHello(s *Server, c *Conn, args [][]byte, w *Writer) {
	o, errText := parseHello(args)
	switch {
	case errText != "":
		w.Error(errText)
		return
	case o.auth && !authenticate(s, c, o.user, o.password):
		w.Error(loginError(s, errWrongPass))
		return
	case !c.Authenticated():
		w.Error(errHelloNoAuth)
		return
	}
	if o.setName {
		c.SetName(string(o.name))
	}
	if o.proto != 0 {
		c.SetProto(o.proto)
	}
	w.Map(7)
	w.BulkString("server")
	w.BulkString("redis")
	w.BulkString("version")
	w.BulkString(s.RedisVersion().String())
	w.BulkString("proto")
	w.Int(int64(c.Proto()))
	w.BulkString("id")
	w.Int(c.ID())
	w.BulkString("mode")
	w.BulkString(s.reportedMode())
	w.BulkString("role")
	w.BulkString("master")
	w.BulkString("modules")
	w.Array(0)
}

// plainText reports whether a client's name has only characters that do not break CLIENT LIST.
func plainText(name []byte) bool {
	for _, ch := range name {
		if ch < '!' || ch > '~' {
			return false
		}
	}
	return true
}
