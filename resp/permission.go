package resp

import (
	"slices"
	"time"

	"shoal/internal/acl"
	"shoal/internal/catalog"
	"shoal/internal/types"
)

// describeDenial returns Redis's text for a denial. It does not reveal the key or channel.
func describeDenial(why acl.Denial, user, command string) string {
	if why == acl.NoCommand {
		return "User " + user + " has no permissions to run the '" + command + "' command"
	}
	return "No permissions to access a " + reasons[why]
}

var notAllowedInExec = map[acl.Denial]string{
	acl.NoCommand: "no permission to execute the command or subcommand",
	acl.NoKey:     "no permission to touch the specified keys",
	acl.NoChannel: "no permission to access one of the channels used as arguments",
}

// userName returns the name of the connection's user.
func (c *Conn) userName() string {
	if a := c.account.Load(); a != nil {
		return a.Name()
	}
	return acl.Default
}

// accessControl checks commands against the ACL rules, and records denials for ACL LOG.
type accessControl struct {
	users    *catalog.Users
	commands *Table       // with the built-in names, which rules use
	numbers  *acl.Catalog // of those commands
	settings *Settings
	now      func() time.Time
	log      aclLog
	denied   *Denials
}

// restrictedUser returns the connection's user, or nil if that user may do everything.
func (x *accessControl) restrictedUser(c *Conn) *acl.User {
	a := c.account.Load()
	if a == nil {
		if a = x.users.Default(); a == nil {
			return nil
		}
	}
	if u := a.User(); !u.Free() {
		return u
	}
	return nil
}

// check returns Redis's error if a user may not run a command, and logs the denial.
func (x *accessControl) check(c *Conn, u *acl.User, cmd *Command, args [][]byte) string {
	call := x.callOf(cmd, args)
	context := c.tx.aclContext()
	why, object := u.Check(&call)
	if why == acl.NoCommand {
		object = []byte(cmd.FullName())
	}
	if why != acl.Allowed {
		x.logDenial(c, cmd, c.userName(), reasons[why], context, string(object))
		return "NOPERM " + describeDenial(why, c.userName(), cmd.FullName())
	}
	if why := forbidsSort(u, cmd, &call); why != "" && !c.tx.open() { // as in Redis, EXEC refuses only this command
		return "ERR " + why
	}
	return ""
}

// forbidsSort says why a user may not run a SORT that reads keys by pattern, which requires read access to all keys.
// It returns "" for any other call.
func forbidsSort(u *acl.User, cmd *Command, call *acl.Call) string {
	if cmd.Name != "sort" && cmd.Name != "sort_ro" {
		return ""
	}
	if option := patternOption(call.Args); option != "" && !u.ReadsAll(call) {
		return option + " option of SORT denied due to insufficient ACL permissions."
	}
	return ""
}

var reasons = map[acl.Denial]string{acl.NoCommand: "command", acl.NoKey: "key", acl.NoChannel: "channel"}

// patternOption returns the option with which SORT reads other keys, or "".
func patternOption(args [][]byte) string {
	for i := 2; i < len(args)-1; i++ {
		switch {
		case types.Is(args[i], "by"):
			i++
			if slices.Contains(args[i], '*') {
				return "BY"
			}
		case types.Is(args[i], "get"):
			return "GET"
		case types.Is(args[i], "limit"):
			i += 2
		case types.Is(args[i], "store"):
			i++
		}
	}
	return ""
}

// checkQueued is check for a queued command, by the rules at the start of EXEC. Rules that change later must not refuse
// only the rest of the transaction.
func (x *accessControl) checkQueued(c *Conn, cmd *Command, args [][]byte) string {
	u := c.admitted.user
	if u == nil {
		return ""
	}
	call := x.callOf(cmd, args)
	why, object := u.Check(&call)
	if why == acl.Allowed {
		if why := forbidsSort(u, cmd, &call); why != "" {
			return "ERR " + why
		}
		return ""
	}
	if why == acl.NoCommand {
		object = []byte(cmd.FullName())
	}
	x.logDenial(c, nil, c.userName(), reasons[why], "multi", string(object))
	return "NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. " +
		"This command is no longer allowed for the following reason: " + notAllowedInExec[why]
}

// emptyNameInScripts stands for the user whose name is empty. To a script, "" means a caller without restrictions.
const emptyNameInScripts = " "

// ScriptRules returns the script.Commands.Forbids for one run of a user's script. It keeps the user's present rules,
// so that a change of them does not stop the script between two writes.
func (s *Server) ScriptRules(name string) func(command [][]byte, dryRun bool) string {
	if name == emptyNameInScripts {
		name = ""
	}
	u := s.access.users.Named(name)
	return func(command [][]byte, dryRun bool) string { return s.access.checkScript(name, u, command, dryRun) }
}

// checkScript returns why a script of a user, who is nil if removed, may not run a command, or "" if it may. A dry run
// adds nothing to ACL LOG.
func (x *accessControl) checkScript(name string, u *acl.User, command [][]byte, dryRun bool) string {
	cmd := x.commands.called(command)
	why, object := acl.NoCommand, []byte(nil)
	if cmd != nil && u != nil {
		call := x.callOf(cmd, command)
		if why, object = u.Check(&call); why == acl.Allowed {
			return forbidsSort(u, cmd, &call)
		}
	}
	if why == acl.NoCommand {
		object = command[0]
		if cmd != nil {
			object = []byte(cmd.FullName())
		}
	}
	if !dryRun {
		x.logDenial(nil, nil, name, reasons[why], "lua", string(object))
	}
	return "ACL failure in script: " + describeDenial(why, name, string(object))
}

// called returns the command or subcommand that the arguments name, or nil.
func (t *Table) called(args [][]byte) *Command {
	cmd := t.Lookup(args[0])
	if cmd == nil || len(cmd.Subcommands) == 0 || len(args) == 1 {
		return cmd
	}
	if sub := cmd.Subcommand(args[1]); sub != nil {
		return sub
	}
	if cmd.Run == nil && cmd.Data == nil {
		return nil
	}
	return cmd
}

// callOf describes a call to the ACL rules.
func (x *accessControl) callOf(cmd *Command, args [][]byte) acl.Call {
	named := cmd
	if cmd.parent != nil && plainToRules(cmd.parent) {
		named = cmd.parent
	}
	call := acl.Call{Command: x.numbers.Number(named.FullName()), Open: cmd.Has(FlagNoAuth), Args: args}
	switch cmd.Name {
	case "publish", "spublish":
		call.Channels = []acl.Channel{{Name: args[1]}}
	case "subscribe", "psubscribe", "ssubscribe":
		for _, name := range args[1:] {
			call.Channels = append(call.Channels, acl.Channel{Name: name, Pattern: cmd.Name == "psubscribe"})
		}
	case "sunsubscribe":
	default:
		flags := keyFlagsOf(cmd, args)
		for i, key := range cmd.keysOf(args) {
			call.Keys = append(call.Keys, acl.Use{Key: key, Access: accessBy(flags[min(i, 1)])})
		}
	}
	return call
}

// The key flags of commands whose access depends on their arguments.
var (
	keyReads      = []string{"RO", "access"}
	keyOverwrites = []string{"OW", "update"}
	keyExchanges  = []string{"RW", "access", "update"}
)

// keyFlagsOf returns the flags that describe what a call does to its first key and to the others.
func keyFlagsOf(cmd *Command, args [][]byte) [2][]string {
	flags := cmd.Help.KeyFlags
	if other := cmd.Help.OtherKeyFlags; other != nil {
		return [2][]string{flags, other}
	}
	switch {
	case cmd.Name == "set" && !slices.ContainsFunc(args[min(3, len(args)):], func(arg []byte) bool {
		return types.Is(arg, "get")
	}):
		flags = keyOverwrites
	case cmd.Name == "set":
		flags = keyExchanges
	case cmd.Name == "bitfield" && onlyGets(args[min(2, len(args)):]):
		flags = keyReads
	}
	return [2][]string{flags, flags}
}

// accessBy is the access that the flags of a key specification ask for.
func accessBy(flags []string) (access acl.Access) {
	for _, flag := range flags {
		switch flag {
		case "access":
			access |= acl.Read
		case "insert", "delete", "update":
			access |= acl.Write
		}
	}
	return access
}

// onlyGets reports whether the operations of a BITFIELD change nothing.
func onlyGets(args [][]byte) bool {
	for len(args) > 0 {
		switch {
		case types.Is(args[0], "get") && len(args) > 2:
			args = args[3:]
		case types.Is(args[0], "overflow") && len(args) > 1:
			args = args[2:]
		default:
			return false
		}
	}
	return true
}
