package script

import (
	"bytes"
	"strings"

	"shoal/internal/types"
)

// Commands executes the commands of one run of a script. It checks each call, and runs it on a types.Space, on the
// Server or on the Cluster.
type Commands struct {
	Keys     *types.Space
	Server   Server          // nil: commands about the server are unknown, and nobody subscribes to anything
	Cluster  Cluster         // if not nil, it replaces Keys; see commands_cluster.go
	Settings *types.Settings // of the node that the client is connected to; nil for the defaults

	Now      int64    // Unix ms
	Seed     uint64   // of RANDOMKEY
	Args     [][]byte // the script's ARGV
	ReadOnly bool     // the script may not write, because of its flags or the command that called it
	Compares bool     // the script may compare strings; see comparesStrings
	Shortage Shortage // of the slot

	// Stop returns an error if the run must end; see Check. It may be nil.
	Stop func() error

	// Forbids returns why the caller's ACL rules deny a command, or "". A dry run is not logged. If Forbids is nil,
	// everything is allowed.
	Forbids func(command [][]byte, dryRun bool) string

	// BuiltinName translates a command name for rename-command, and returns nil for a name that was taken away.
	// If it is nil, no command is renamed.
	BuiltinName func(name []byte) []byte

	wrote    bool
	mustWait bool              // see Check
	tokens   map[string][]byte // by key; see noteToken
	cluster  clusterRun

	overfills bool // see OutOfDisk
	elsewhere bool // SELECT has left the database of Keys
}

// Elsewhere reports whether the script has selected another database, whose keys it cannot use.
func (c *Commands) Elsewhere() bool { return c.elsewhere }

// Check returns why the run must end, or nil. It returns ErrTooLong once a command would have had to wait: the run must
// then be discarded, and repeated where waiting is allowed.
func (c *Commands) Check() error {
	if c.Stop != nil {
		if err := c.Stop(); err != nil {
			return err
		}
	}
	if c.mustWait {
		return ErrTooLong
	}
	return nil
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

// Redis's errors for commands that a script may not run.
const (
	errUnknown   = "ERR Unknown Redis command called from script"
	errArity     = "ERR Wrong number of args calling Redis command from script"
	errForbidden = "ERR This Redis command is not allowed from script"
	errReadOnly  = "ERR Write commands are not allowed from read-only scripts."
)

// noScript holds the commands, without subcommands, that Redis does not allow in scripts.
var noScript = func() map[string]bool {
	m := map[string]bool{}
	for _, name := range strings.Fields(`auth bgrewriteaof bgsave debug discard eval eval_ro evalsha evalsha_ro exec
		failover fcall fcall_ro hello monitor multi psubscribe psync punsubscribe quit replconf replicaof reset role
		save shutdown slaveof ssubscribe subscribe sunsubscribe sync unsubscribe unwatch watch`) {
		m[name] = true
	}
	return m
}()

func refuse(text string) types.Reply { return types.Reply{Form: types.Error, Err: text} }

func rightArity(arity, n int) bool { return n == arity || arity < 0 && n >= -arity }

// Call runs a command for the script.
func (c *Commands) Call(command [][]byte) types.Reply {
	reply := c.call(command)
	c.mustWait = c.mustWait || reply.Err == types.ErrLongScript
	return reply
}

func (c *Commands) call(command [][]byte) types.Reply {
	if command = c.builtin(command); command == nil {
		return refuse(errUnknown)
	}
	var buf [32]byte
	name := lower(buf[:0], command[0])
	if cmd := commandNamed(name, command); cmd != nil {
		if errText := c.checkData(cmd, command); errText != "" {
			return refuse(errText)
		}
		reply := c.run(cmd, command)
		c.forgetTokens(cmd, command)
		return reply
	}
	return c.callKeyless(name, command)
}

// checkData returns why the script may not make this call of a data command, or "".
func (c *Commands) checkData(cmd *types.Command, command [][]byte) (errText string) {
	switch {
	case !rightArity(cmd.Arity, len(command)):
		return errArity
	case noScript[cmd.Name], cmd.Flags&types.Dots != 0 && cmd.Name != "delifeq":
		return errForbidden
	}
	switch errText = c.checkAccess(command, cmd.Code.Write()); {
	case errText != "":
		return errText
	case cmd.KeyTooLong(command):
		return types.ErrKeyTooLong
	case c.Shortage != NoShortage && cmd.Flags&types.Grows != 0 && (!c.wrote || c.Shortage == OutOfDisk):
		c.overfills = c.Shortage == OutOfDisk
		return c.Shortage.commandError()
	}
	return ""
}

// checkAccess applies the caller's ACL rules and the script's read-only mode.
func (c *Commands) checkAccess(command [][]byte, writes bool) (errText string) {
	if why := c.forbids(command, false); why != "" {
		return "ERR " + why
	}
	if writes && c.ReadOnly {
		return errReadOnly
	}
	return ""
}

func (c *Commands) forbids(command [][]byte, dryRun bool) string {
	if c.Forbids == nil {
		return ""
	}
	return c.Forbids(command, dryRun)
}

// Allows reports whether the caller may run a command.
func (c *Commands) Allows(command [][]byte) bool {
	command = c.builtin(command)
	return command != nil && c.forbids(command, true) == ""
}

// Knows reports whether a command exists, even if scripts may not call it.
func (c *Commands) Knows(command [][]byte) bool {
	if command = c.builtin(command); command == nil {
		return false
	}
	name := lower(nil, command[0])
	if _, ok := keyless[string(name)]; ok || noScript[string(name)] || commandNamed(name, command) != nil {
		return true
	}
	return c.Server != nil && c.Server.Describe(command).Known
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

// byName indexes the data commands. A subcommand's name is "container|name".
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
	plan, errText := cmd.Plan(command, c.Settings)
	if errText != "" {
		return refuse(errText)
	}
	cmd = plan.Command
	if c.Cluster != nil {
		if reply, handled := c.admitOnCluster(cmd, command); handled {
			return reply
		}
	}
	if i := c.refusedStep(&plan); i >= 0 {
		key, args := plan.Step(i)
		return c.do(cmd, key, args)
	}
	sum, list := int64(0), [][]byte(nil)
	for i := range plan.Len() {
		key, args := plan.Step(i)
		if c.Cluster != nil && cmd.Across != nil {
			key = firstKey(cmd, command) // to route it
		}
		r := c.do(cmd, key, args)
		switch {
		case r.Form == types.Error, cmd.Join == types.Single, cmd.Across != nil:
			return r
		case cmd.Join == types.Sum:
			sum += r.Int
		case cmd.Join == types.List && r.Form == types.Bulk:
			list = append(list, r.Value)
			if r.Value == nil {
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

// refusedStep returns the first of several steps whose key the Space does not have, or -1. That step fails, so the
// others must not run.
func (c *Commands) refusedStep(plan *types.Plan) int {
	if c.Cluster != nil || c.elsewhere || plan.Len() < 2 || plan.Command.Across != nil {
		return -1
	}
	for i := range plan.Len() {
		if key, _ := plan.Step(i); !c.Keys.Has(key) {
			return i
		}
	}
	return -1
}

// do executes one step of a command.
func (c *Commands) do(cmd *types.Command, key []byte, args [][]byte) types.Reply {
	if c.Cluster != nil {
		return c.Cluster.Do(cmd.Code, key, args)
	}
	if c.elsewhere {
		return refuse(errOtherDatabase)
	}
	code := cmd.Code
	if token, ok := c.tokens[string(key)]; ok && (code == delCode || code == unlinkCode) {
		code, args = types.Release, [][]byte{token}
	}
	if cmd.Flags&types.Dots != 0 { // DELIFEQ, which has a variant that can share an operation
		code, _ = types.InStrongGroup(code)
	}
	r := c.Keys.Do(code, key, args)
	if check := c.holderCheck(code, args, &r); check != types.NoHolderCheck {
		c.Keys.NoteHolderCheck(key, check)
	}
	if code == getCode && r.Form == types.Bulk {
		c.noteToken(key, r.Value)
	}
	if cmd.Code.Write() && r.Form != types.Error {
		c.wrote = true
	}
	return r
}

// KeyOf returns the first key of a command, or nil if it has none or scripts may not call it.
func (c *Commands) KeyOf(command [][]byte) []byte {
	if command = c.builtin(command); command == nil {
		return nil
	}
	name := lower(nil, command[0])
	cmd := commandNamed(name, command)
	if cmd == nil || noScript[string(name)] || !rightArity(cmd.Arity, len(command)) {
		return nil
	}
	return firstKey(cmd, command)
}

func firstKey(cmd *types.Command, command [][]byte) []byte {
	if keys := cmd.Keys.Of(command); len(keys) > 0 {
		return keys[0]
	}
	return nil
}
