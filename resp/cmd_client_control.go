package resp

import (
	"slices"
	"strings"
	"sync/atomic"

	"shoal/internal/types"
)

// clientControls are the subcommands of CLIENT that change what happens to connections.
func clientControls() []*Command {
	const own = FlagNoscript | FlagLoading | FlagStale
	return []*Command{
		{Name: "import-source", Arity: -3, Flags: own | FlagAdmin | FlagNoMulti, Run: runClientImportSource},
		{Name: "kill", Arity: -3, Flags: own | FlagAdmin, Run: runClientAction},
		{Name: "no-evict", Arity: 3, Flags: own | FlagAdmin,
			Run: clientSwitch(func(c *Conn) *atomic.Bool { return &c.noEvict })},
		{Name: "no-touch", Arity: 3, Flags: own, Run: clientSwitch(func(c *Conn) *atomic.Bool { return &c.noTouch })},
		{Name: "pause", Arity: -3, Flags: own | FlagAdmin, Run: runClientAction},
		// the reply to EXEC must have one element for each command
		{Name: "reply", Arity: 3, Flags: own | FlagNoMulti, Run: runClientReply, nonBlocking: true},
		{Name: "unblock", Arity: -3, Flags: own | FlagAdmin, Run: runClientAction},
		{Name: "unpause", Arity: 2, Flags: own | FlagAdmin, Run: runClientAction},
	}
}

// unblockClient is CLIENT UNBLOCK id [TIMEOUT | ERROR].
func unblockClient(s *Server, _ *Conn, args [][]byte) ClientReply {
	why := byTimeout
	if len(args) == 4 && types.Is(args[3], "error") {
		why = byError
	} else if len(args) > 4 || len(args) == 4 && !types.Is(args[3], "timeout") {
		return ClientReply{Error: "ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR"}
	}
	id, ok := types.ParseInt(args[2])
	if !ok {
		return ClientReply{Error: errNotInteger}
	}
	other := s.clients.find(id)
	if other == nil {
		return ClientReply{}
	}
	wait := other.blocked.Load() // before paused, which is set before a pause's wait begins
	return ClientReply{Count: boolInt(wait != nil && !other.paused.Load() && wait.endFor(why))}
}

// clientSwitch returns the handler of a subcommand that turns a flag of the connection ON or OFF.
func clientSwitch(flag func(*Conn) *atomic.Bool) Handler {
	return func(_ *Server, c *Conn, args [][]byte, w *Writer) {
		on := types.Is(args[2], "on")
		if !on && !types.Is(args[2], "off") {
			w.Error(errSyntax)
			return
		}
		flag(c).Store(on)
		w.OK()
	}
}

// runClientReply is CLIENT REPLY ON, OFF or SKIP. Only ON has a reply.
func runClientReply(_ *Server, c *Conn, args [][]byte, w *Writer) {
	switch {
	case types.Is(args[2], "on"):
		c.repliesOff = false
		w.Mute(false)
		w.OK()
	case types.Is(args[2], "off"):
		c.repliesOff = true
		w.Mute(true)
	case types.Is(args[2], "skip"):
		c.skipReply = !c.repliesOff
	default:
		w.Error(errSyntax)
	}
}

// killClients is CLIENT KILL with an address, or with filters that must all match.
func killClients(s *Server, caller *Conn, args [][]byte) ClientReply {
	if len(args) == 3 {
		return ClientReply{Count: kill(s, caller, func(i *ConnInfo) bool { return i.RemoteAddr == string(args[2]) })}
	}
	skipMe, filters := true, []func(*ConnInfo) bool{}
	for args = args[2:]; len(args) > 0; args = args[2:] {
		if len(args) == 1 {
			return ClientReply{Error: errSyntax}
		}
		if value := args[1]; types.Is(args[0], "skipme") && (types.Is(value, "yes") || types.Is(value, "no")) {
			skipMe = types.Is(value, "yes")
			continue
		}
		fits, errText := killFilter(s, args[0], args[1])
		if errText != "" {
			return ClientReply{Error: errText}
		}
		filters = append(filters, fits)
	}
	if skipMe && caller != nil {
		filters = append(filters, func(i *ConnInfo) bool { return i.ID != caller.id })
	}
	return ClientReply{Count: kill(s, caller, func(i *ConnInfo) bool {
		return !slices.ContainsFunc(filters, func(fits func(*ConnInfo) bool) bool { return !fits(i) })
	})}
}

func writeKilled(w *Writer, args [][]byte, sum ClientReply) {
	switch byAddress := len(args) == 3; {
	case !byAddress:
		w.Int(sum.Count)
	case sum.Count == 0:
		w.Error("ERR No such client")
	default:
		w.OK()
	}
}

func killFilter(s *Server, name, value []byte) (fits func(*ConnInfo) bool, errText string) {
	text := strings.Clone(string(value))
	switch {
	case types.Is(name, "id"):
		id, ok := types.ParseInt(value)
		if !ok || id < 1 {
			return nil, "ERR client-id should be greater than 0"
		}
		return func(i *ConnInfo) bool { return i.ID == id }, ""
	case types.Is(name, "maxage"):
		age, ok := types.ParseInt(value)
		if !ok {
			return nil, "ERR maxage is not an integer or out of range"
		} else if age < 1 {
			return nil, "ERR maxage should be greater than 0"
		}
		now := s.Now()
		return func(i *ConnInfo) bool { return seconds(i.Created, now) >= age }, ""
	case types.Is(name, "addr"):
		return func(i *ConnInfo) bool { return i.RemoteAddr == text }, ""
	case types.Is(name, "laddr"):
		return func(i *ConnInfo) bool { return i.LocalAddr == text }, ""
	case types.Is(name, "type"):
		return parseClientType(value)
	case types.Is(name, "user"):
		if s.opts.Users.Named(text) == nil {
			return nil, "ERR No such user '" + string(clip(value, maxErrorArg)) + "'"
		}
		return func(i *ConnInfo) bool { return i.User == text }, ""
	}
	return nil, errSyntax
}

// kill ends the matching connections and returns their number. The caller's own connection closes after its reply.
func kill(s *Server, c *Conn, fits func(*ConnInfo) bool) (n int64) {
	var killed []*Conn
	for _, other := range s.clients.open() {
		info := other.Info()
		if !fits(&info) {
			continue
		}
		n++
		if other == c {
			c.CloseAfterReply()
		} else {
			other.kill()
			killed = append(killed, other)
		}
	}
	awaitKilled(killed)
	return n
}
