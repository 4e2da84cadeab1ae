package script

import (
	"bytes"
	"strconv"
	"strings"

	"shoal/internal/types"
	"shoal/ring"
)

// Commands is the Space of a script that runs on a types.Space: the commands of package types, and those on no key that
// scripts use.
type Commands struct {
	Keys     *types.Space
	Settings *types.Settings // of the node that the client is connected to; nil for the defaults

	Now      int64 // unix ms
	ReadOnly bool  // it was called by a command that may not write, or says so itself
	Full     bool  // there is no room: what may need more is refused, unless the script has written before

	Wrote func(code types.Code, key []byte, args [][]byte) // is told of each write that was not refused; nil: nobody is
	wrote bool

	Args  [][]byte // of the script
	lock  []byte   // the last key of which GET has answered one of them
	token [][]byte // that one; nil: there is none, or the key may have changed since

	// says why the caller may not run a command; nil: he may run all. Who asks does not run it
	Forbids func(command [][]byte, asks bool) string

	// BuiltinName translates a command name for rename-command, and returns nil for a name that was taken away.
	// If it is nil, no command is renamed.
	BuiltinName func(name []byte) []byte
}

// builtin returns the command under its built-in name, or nil if rename-command has taken its name away.
func (c *Commands) builtin(command [][]byte) [][]byte {
	if c.BuiltinName == nil {
		return command
	}
	switch name := c.BuiltinName(command[0]); {
	case name == nil:
		return nil
	case bytes.Equal(name, command[0]):
		return command
	default:
		return append([][]byte{name}, command[1:]...)
	}
}

// Redis's words for what it does not run for a script.
const (
	errUnknown   = "ERR Unknown Redis command called from script"
	errArity     = "ERR Wrong number of args calling Redis command from script"
	errForbidden = "ERR This Redis command is not allowed from script"
	errReadOnly  = "ERR Write commands are not allowed from read-only scripts."
	errFull      = "OOM command not allowed when used memory > 'maxmemory'."
)

// keyless are the commands on no key, by name.
var keyless = map[string]struct {
	arity int
	run   func(c *Commands, args [][]byte) types.Reply
}{
	"echo": {2, func(_ *Commands, args [][]byte) types.Reply { return types.Reply{Form: types.Bulk, Value: args[1]} }},
	"ping": {-1, func(_ *Commands, args [][]byte) types.Reply {
		if len(args) > 1 {
			return types.Reply{Form: types.Bulk, Value: args[1]}
		}
		return types.Reply{Form: types.Simple, Value: []byte("PONG")}
	}},
	"publish": {3, func(c *Commands, args [][]byte) types.Reply {
		if c.ReadOnly {
			return refuse(errReadOnly)
		}
		c.Keys.Publish(string(args[1]), args[2])
		return types.Reply{Form: types.Int} // nobody has it yet
	}},
	"select": {2, func(c *Commands, args [][]byte) types.Reply {
		db, ok := types.ParseInt(args[1])
		if !ok || db < 0 || db >= ring.Databases {
			return refuse("ERR DB index is out of range")
		}
		c.Keys.Select(int(db))
		return types.Reply{Form: types.OK}
	}},
	"time": {1, func(c *Commands, _ [][]byte) types.Reply {
		seconds, micros := strconv.FormatInt(c.Now/1000, 10), strconv.FormatInt(c.Now%1000*1000, 10)
		return types.Reply{Form: types.Raw,
			Value: []byte("*2\r\n$" + strconv.Itoa(len(seconds)) + "\r\n" + seconds + "\r\n$" +
				strconv.Itoa(len(micros)) + "\r\n" + micros + "\r\n")}
	}},
}

// forbidden are commands that exist, and that scripts may not call: Redis's, and those on all keys, which no
// coordinator has.
var forbidden = func() map[string]bool {
	m := map[string]bool{}
	for _, name := range strings.Fields(`acl asking auth bgrewriteaof bgsave blmove blpop brpop brpoplpush bzpopmax bzpopmin client cluster config
		dbsize debug discard eval eval_ro evalsha evalsha_ro exec failover fcall fcall_ro flushall flushdb function hello info keys latency
		migrate module monitor move multi psubscribe psync punsubscribe quit randomkey replconf replicaof reset role save scan script shutdown
		slaveof ssubscribe subscribe sunsubscribe sync unsubscribe unwatch wait watch`) {
		m[name] = true
	}
	return m
}()

func refuse(text string) types.Reply { return types.Reply{Form: types.Error, Err: text} }

func rightArity(arity, n int) bool { return n == arity || arity < 0 && n >= -arity }

// Call runs a command for the script.
func (c *Commands) Call(command [][]byte) types.Reply {
	if command = c.builtin(command); command == nil {
		return refuse(errUnknown)
	}
	var few [32]byte
	name := lower(few[:0], command[0])
	if k, ok := keyless[string(name)]; ok {
		if !rightArity(k.arity, len(command)) {
			return refuse(errArity)
		}
		if why := c.forbids(command, false); why != "" {
			return refuse("ERR " + why)
		}
		return k.run(c, command)
	}
	if forbidden[string(name)] {
		return refuse(errForbidden)
	}
	cmd := commandNamed(name, command)
	switch {
	case cmd == nil:
		return refuse(errUnknown)
	case !rightArity(cmd.Arity, len(command)):
		return refuse(errArity)
	case cmd.Flags&types.Dots != 0 && cmd.Name != "delifeq":
		return refuse(errForbidden)
	}
	why := c.forbids(command, false)
	switch {
	case why != "":
		return refuse("ERR " + why)
	case c.ReadOnly && cmd.Code.Write():
		return refuse(errReadOnly)
	case cmd.KeyTooLong(command):
		return refuse(types.ErrKeyTooLong)
	case c.Full && !c.wrote && cmd.Flags&types.Grows != 0:
		return refuse(errFull)
	}
	return c.run(cmd, command)
}

func (c *Commands) forbids(command [][]byte, asks bool) string {
	if c.Forbids == nil {
		return ""
	}
	return c.Forbids(command, asks)
}

// Allows reports whether the caller may run a command.
func (c *Commands) Allows(command [][]byte) bool {
	command = c.builtin(command)
	return command != nil && c.forbids(command, true) == ""
}

// Knows reports whether there is such a command.
func (c *Commands) Knows(command [][]byte) bool {
	if command = c.builtin(command); command == nil {
		return false
	}
	name := lower(nil, command[0])
	_, simple := keyless[string(name)]
	return simple || forbidden[string(name)] || commandNamed(name, command) != nil
}

func lower(b, name []byte) []byte {
	for _, ch := range name {
		if 'A' <= ch && ch <= 'Z' {
			ch += 'a' - 'A'
		}
		b = append(b, ch)
	}
	return b
}

// byName finds commands, and those of a container by "container|name".
var byName = func() map[string]*types.Command {
	m := map[string]*types.Command{}
	for _, cmd := range types.Commands {
		m[cmd.Name] = cmd
	}
	return m
}()

func commandNamed(name []byte, command [][]byte) *types.Command {
	if cmd := byName[string(name)]; cmd != nil || len(command) < 2 {
		return cmd
	}
	return byName[string(name)+"|"+string(bytes.ToLower(command[1]))]
}

// run executes the steps of a command and joins their replies.
func (c *Commands) run(cmd *types.Command, command [][]byte) types.Reply {
	if cmd.Keys.Streams && len(cmd.Wait(command[1:], nil).Keys) > 0 {
		return refuse("ERR " + string(command[0]) + " command is not allowed with BLOCK option from scripts")
	}
	plan, errText := cmd.Plan(command, c.Settings)
	if errText != "" {
		return refuse(errText)
	}
	sum, list := int64(0), [][]byte(nil)
	for i := range plan.Len() {
		key, args := plan.Step(i)
		r := c.do(cmd, key, args)
		switch {
		case r.Form == types.Error, cmd.Join == types.Single, cmd.Across != nil:
			return r
		case cmd.Join == types.Sum:
			sum += r.Int
		case cmd.Join == types.List && r.Form == types.Bulk:
			if list = append(list, r.Value); r.Value == nil {
				list[len(list)-1] = []byte{} // the empty string, not null
			}
		case cmd.Join == types.List:
			list = append(list, nil)
		}
	}
	switch cmd.Join {
	case types.Sum:
		return types.Reply{Form: types.Int, Int: sum}
	case types.List:
		return types.BulkList(list)
	}
	return types.Reply{Form: types.OK}
}

func (c *Commands) do(cmd *types.Command, key []byte, args [][]byte) types.Reply {
	code := cmd.Code
	if c.token != nil && (code == delCode || code == unlinkCode) && bytes.Equal(key, c.lock) {
		code, args = types.Release, c.token
	}
	r := c.Keys.Do(code, key, args)
	if code == getCode && r.Form == types.Bulk {
		c.noteToken(key, r.Value)
	} else if code.Write() && (key == nil || bytes.Equal(key, c.lock)) {
		c.token = nil
	}
	if cmd.Code.Write() && r.Form != types.Error {
		c.wrote = true
		if c.Wrote != nil {
			c.Wrote(code, key, args)
		}
	}
	return r
}

// KeyOf is the first key that a command is on, nil when there is none or the command is not taken.
func (c *Commands) KeyOf(command [][]byte) []byte {
	if command = c.builtin(command); command == nil {
		return nil
	}
	name := lower(nil, command[0])
	cmd := commandNamed(name, command)
	if cmd == nil || forbidden[string(name)] || !rightArity(cmd.Arity, len(command)) {
		return nil
	}
	if keys := cmd.Keys.Of(command); len(keys) > 0 {
		return keys[0]
	}
	return nil
}
