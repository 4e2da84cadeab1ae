package resp

import (
	"crypto/rand"
	"encoding/hex"
	"slices"

	"shoal/internal/acl"
	"shoal/internal/catalog"
	"shoal/internal/types"
)

func aclCommands() []*Command {
	const f = FlagAdmin | FlagNoscript | FlagLoading | FlagStale
	const open = FlagNoscript | FlagLoading | FlagStale
	return []*Command{{Name: "acl", Arity: -2, Subcommands: []*Command{
		{Name: "whoami", Arity: 2, Flags: open,
			Run: func(_ *Server, c *Conn, _ [][]byte, w *Writer) { w.BulkString(c.userName()) }},
		{Name: "users", Arity: 2, Flags: f, Run: func(s *Server, _ *Conn, _ [][]byte, w *Writer) {
			writeStrings(w, "", s.opts.Users.Names())
		}},
		{Name: "list", Arity: 2, Flags: f, Run: func(s *Server, _ *Conn, _ [][]byte, w *Writer) {
			writeStrings(w, "user ", s.opts.Users.Lines(false))
		}},
		{Name: "getuser", Arity: 3, Flags: f, Run: runACLGetUser},
		{Name: "setuser", Arity: -3, Flags: f, Run: runACLSetUser},
		{Name: "deluser", Arity: -3, Flags: f, Run: runACLDelUser},
		{Name: "dryrun", Arity: -4, Flags: f, Run: runACLDryRun},
		{Name: "log", Arity: -2, Flags: f, Run: runACLLog},
		{Name: "load", Arity: 2, Flags: f, Run: runACLLoad},
		{Name: "save", Arity: 2, Flags: f, Run: runACLSave},
		{Name: "cat", Arity: -2, Flags: open, Run: runACLCat},
		{Name: "genpass", Arity: -2, Flags: open, Run: runACLGenPass},
	}}}
}

func writeStrings(w *Writer, prefix string, list []string) {
	w.Array(len(list))
	for _, s := range list {
		w.BulkString(prefix + s)
	}
}

// changeUsers applies a change on all reachable nodes. If that fails, it writes the error and returns false.
func changeUsers(s *Server, c *Conn, w *Writer, change func(catalog.Enforcer) error) bool {
	var err error
	c.outsideLoop(func() { err = change(s.enforcer(c)) })
	if err != nil {
		w.Error(changeErrorText(err))
	}
	return err == nil
}

func runACLSetUser(s *Server, c *Conn, args [][]byte, w *Writer) {
	set := func(enforce catalog.Enforcer) error {
		return s.opts.Users.Set(string(args[2]), asStrings(args[3:]), enforce)
	}
	if changeUsers(s, c, w, set) {
		w.OK()
	}
}

func runACLDelUser(s *Server, c *Conn, args [][]byte, w *Writer) {
	var removed int
	remove := func(enforce catalog.Enforcer) (err error) {
		removed, err = s.opts.Users.Delete(asStrings(args[2:]), enforce)
		return err
	}
	if changeUsers(s, c, w, remove) {
		w.Int(int64(removed))
	}
}

func runACLGetUser(s *Server, _ *Conn, args [][]byte, w *Writer) {
	u := s.opts.Users.Named(string(args[2]))
	if u == nil {
		w.Null()
		return
	}
	flags, selectors := u.Flags(), u.Selectors()
	w.Map(6)
	w.BulkString("flags")
	w.Set(len(flags))
	for _, f := range flags {
		w.BulkString(f)
	}
	w.BulkString("passwords")
	writeStrings(w, "", u.Passwords)
	writeRules(w, selectors[0])
	w.BulkString("selectors")
	w.Array(len(selectors) - 1)
	for _, s := range selectors[1:] {
		w.Map(3)
		writeRules(w, s)
	}
}

func writeRules(w *Writer, r acl.Rules) {
	writeText(w, "commands", r.Commands)
	writeText(w, "keys", r.Keys)
	writeText(w, "channels", r.Channels)
}

// runACLDryRun is ACL DRYRUN username command [arg ...].
func runACLDryRun(s *Server, _ *Conn, args [][]byte, w *Writer) {
	u, call := s.opts.Users.Named(string(args[2])), args[3:]
	if u == nil {
		w.Error("ERR User '" + string(clip(args[2], maxErrorArg)) + "' not found")
		return
	}
	cmd := s.Commands().called(call)
	if cmd == nil {
		w.Error("ERR Command '" + string(clip(call[0], maxErrorArg)) + "' not found")
		return
	}
	if !cmd.arityOK(len(call)) {
		w.Error("ERR wrong number of arguments for '" + cmd.FullName() + "' command")
		return
	}
	asked := s.access.callOf(cmd, call)
	switch why, object := u.Check(&asked); why {
	case acl.Allowed:
		w.OK()
	case acl.NoCommand:
		w.BulkString(describeDenial(why, string(args[2]), cmd.FullName()))
	default:
		w.BulkString("User " + string(args[2]) + " has no permissions to access the '" + string(object) + "' " +
			reasons[why])
	}
}

// runACLLog is ACL LOG [count | RESET].
func runACLLog(s *Server, _ *Conn, args [][]byte, w *Writer) {
	count := int64(10)
	if len(args) > 3 {
		w.Error(errSubcommandArity("acl", args[1]))
		return
	}
	if len(args) == 3 {
		if types.Is(args[2], "reset") {
			s.access.log.reset()
			w.OK()
			return
		}
		n, ok := types.ParseInt(args[2])
		if !ok {
			w.Error(errNotInteger)
			return
		}
		count = n
	}
	list, now := s.access.log.last(int(min(count, 1<<30))), s.opts.Now()
	w.Array(len(list))
	for _, r := range list {
		w.Map(10)
		w.BulkString("count")
		w.Int(r.count)
		writeText(w, "reason", r.reason)
		writeText(w, "context", r.context)
		writeText(w, "object", r.object)
		writeText(w, "username", r.user)
		w.BulkString("age-seconds")
		w.Double(float64(now.Sub(r.at).Milliseconds()) / 1000)
		writeText(w, "client-info", r.client)
		writeNumber(w, "entry-id", r.id)
		writeNumber(w, "timestamp-created", int(r.created.UnixMilli()))
		writeNumber(w, "timestamp-last-updated", int(r.at.UnixMilli()))
	}
}

const errNoACLFile = "ERR This Redis instance is not configured to use an ACL file. You may want to specify users " +
	"via the ACL SETUSER " +
	"command and then issue a CONFIG REWRITE (assuming you have a Redis configuration file set) in order to store " +
	"users in the Redis configuration."

// runACLLoad replaces all users by those of the file. Only the connections that this affects are closed: see enforce.
func runACLLoad(s *Server, c *Conn, _ [][]byte, w *Writer) {
	if s.opts.ACLFile == nil {
		w.Error(errNoACLFile)
		return
	}
	if changeUsers(s, c, w, s.opts.Users.LoadFile) {
		w.OK()
	}
}

func runACLSave(s *Server, _ *Conn, _ [][]byte, w *Writer) {
	if s.opts.ACLFile == nil {
		w.Error(errNoACLFile)
		return
	}
	if err := s.opts.Users.SaveFile(); err != nil {
		s.opts.Log.Warn("ACL SAVE failed", "cause", err)
		w.Error("ERR There was an error trying to save the ACLs. Please check the server logs for more information")
		return
	}
	w.OK()
}

// runACLCat is ACL CAT [category].
func runACLCat(s *Server, _ *Conn, args [][]byte, w *Writer) {
	if len(args) == 2 {
		w.Array(len(aclOrder))
		for _, name := range aclOrder {
			w.BulkString(name)
		}
		return
	}
	if len(args) > 3 {
		w.Error(errSubcommandArity("acl", args[1]))
		return
	}
	i := slices.IndexFunc(aclOrder, func(name string) bool { return types.Is(args[2], name) })
	if i < 0 {
		w.Error("ERR Unknown category '" + string(clip(args[2], maxErrorArg)) + "'")
		return
	}
	var names []string
	s.Commands().each(func(cmd *Command) {
		if len(cmd.Subcommands) == 0 && slices.Contains(cmd.Categories, aclOrder[i]) {
			names = append(names, cmd.FullName())
		}
	})
	w.Array(len(names))
	for _, name := range names {
		w.BulkString(name)
	}
}

// runACLGenPass is ACL GENPASS [bits]: random hexadecimal digits.
func runACLGenPass(_ *Server, _ *Conn, args [][]byte, w *Writer) {
	n, ok := int64(256), true
	if len(args) > 2 {
		n, ok = types.ParseInt(args[2])
	}
	if !ok || n <= 0 || n > 4096 {
		w.Error("ERR ACL GENPASS argument must be the number of bits for the output password, a positive number " +
			"up to 4096")
		return
	}
	b := make([]byte, (n+7)/8)
	_, _ = rand.Read(b) // never fails
	w.BulkString(hex.EncodeToString(b)[:(n+3)/4])
}
