package resp

import "shoal/internal/types"

func commandCommands() []*Command {
	const open = FlagLoading | FlagStale
	return []*Command{
		{Name: "count", Arity: 2, Flags: open, Run: func(s *Server, _ *Conn, _ [][]byte, w *Writer) {
			w.Int(int64(len(s.Commands().All())))
		}},
		{Name: "docs", Arity: -2, Flags: open, Run: runCommandDocs},
		{Name: "getkeys", Arity: -3, Flags: open, Run: runCommandGetKeys},
		{Name: "getkeysandflags", Arity: -3, Flags: open, Run: runCommandGetKeys},
		{Name: "info", Arity: -2, Flags: open, Run: runCommandInfo},
		{Name: "list", Arity: -2, Flags: open, Run: runCommandList},
	}
}

// runCommand answers COMMAND without a subcommand.
func runCommand(s *Server, _ *Conn, args [][]byte, w *Writer) {
	if len(args) > 1 {
		w.Error(errUnknownSubcommand("command", args[1]))
		return
	}
	writeCommandInfos(w, s.Commands().All())
}

func runCommandInfo(s *Server, _ *Conn, args [][]byte, w *Writer) {
	t := s.Commands()
	if len(args) == 2 {
		writeCommandInfos(w, t.All())
		return
	}
	w.Array(len(args) - 2)
	for _, name := range args[2:] {
		if cmd := t.find(name); cmd != nil {
			writeCommandInfo(w, cmd)
		} else {
			w.Null()
		}
	}
}

func runCommandDocs(s *Server, _ *Conn, args [][]byte, w *Writer) {
	t := s.Commands()
	found := t.All()
	if len(args) > 2 {
		found = nil
		for _, name := range args[2:] {
			if cmd := t.find(name); cmd != nil {
				found = append(found, cmd)
			}
		}
	}
	writeCommandDocs(w, found)
}

// runCommandGetKeys is COMMAND GETKEYS and GETKEYSANDFLAGS. It checks the call in Redis's order.
func runCommandGetKeys(s *Server, _ *Conn, args [][]byte, w *Writer) {
	call := args[2:]
	cmd := s.Commands().Lookup(call[0])
	if cmd != nil && len(cmd.Subcommands) > 0 && len(call) > 1 {
		cmd = cmd.Subcommand(call[1])
	}
	switch {
	case cmd == nil:
		w.Error(errInvalidCommand)
		return
	case cmd.FirstKey == 0 && !cmd.Has(FlagMovableKeys):
		w.Error(errNoKeys)
		return
	case !cmd.arityOK(len(call)):
		w.Error(errKeysArity)
		return
	}
	keys, uncounted := cmd.keysOf(call), 0
	if cmd.Data != nil && cmd.Data.Keys.Counted > 0 { // with an invalid count, only keys such as a destination remain
		fixed := cmd.Data.Keys
		fixed.Counted = 0
		uncounted = len(fixed.Of(call))
	}
	if len(keys) == uncounted && !cmd.Has(FlagNoMandatoryKeys) {
		w.Error("ERR Invalid arguments specified for command")
		return
	}
	withFlags, flags := types.Is(args[1], "getkeysandflags"), keyFlagsOf(cmd, call)
	w.Array(len(keys))
	for i, key := range keys {
		if withFlags {
			w.Array(2)
		}
		w.Bulk(key)
		if withFlags {
			writeWords(w, "", flags[min(i, 1)])
		}
	}
}

// runCommandList answers COMMAND LIST [FILTERBY MODULE name | ACLCAT category | PATTERN pattern].
func runCommandList(s *Server, _ *Conn, args [][]byte, w *Writer) {
	all := s.Commands().All()
	if len(args) == 2 {
		writeNames(w, withSubcommands(all))
		return
	}
	if len(args) != 5 || !types.Is(args[2], "filterby") {
		w.Error(errSyntax)
		return
	}
	var fits func(cmd *Command) bool
	switch {
	case types.Is(args[3], "module"):
		fits = func(*Command) bool { return false }
	case types.Is(args[3], "aclcat"):
		fits = func(cmd *Command) bool { return cmd.inCategory(args[4]) }
	case types.Is(args[3], "pattern"):
		fits = func(cmd *Command) bool { return types.MatchFold(args[4], cmd.FullName()) }
	default:
		w.Error(errSyntax)
		return
	}
	var found []*Command
	for _, cmd := range withSubcommands(all) {
		if fits(cmd) {
			found = append(found, cmd)
		}
	}
	writeNames(w, found)
}

func (c *Command) inCategory(name []byte) bool {
	for _, category := range c.Categories {
		if types.Is(name, category) {
			return true
		}
	}
	return false
}

func withSubcommands(commands []*Command) []*Command {
	var all []*Command
	for _, c := range commands {
		all = append(append(all, c), c.Subcommands...)
	}
	return all
}

func writeNames(w *Writer, commands []*Command) {
	w.Array(len(commands))
	for _, c := range commands {
		w.BulkString(c.FullName())
	}
}

// find finds a command or, as "config|get", a subcommand.
func (t *Table) find(name []byte) *Command {
	for i, ch := range name {
		if ch == '|' {
			if parent := t.Lookup(name[:i]); parent != nil {
				return parent.Subcommand(name[i+1:])
			}
			return nil
		}
	}
	return t.Lookup(name)
}
