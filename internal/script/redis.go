package script

import (
	"strings"

	"shoal/internal/lua"
	"shoal/internal/lua/stdlib"
	"shoal/internal/types"
)

// The levels of redis.log.
const (
	LogDebug = iota
	LogVerbose
	LogNotice
	LogWarning
)

// commandSteps is the cost of a command, apart from its arguments and its reply.
const commandSteps = 20

// redisTable returns the table redis or server of scripts and functions.
func (m *Machine) redisTable(a api) *lua.Table {
	t := stdlib.NewTable(stdlib.Functions{
		"acl_check_cmd":      func(s *lua.State) int { return m.redisACLCheckCmd(s, a) },
		"breakpoint":         returns(lua.False), // there is no debugger
		"call":               func(s *lua.State) int { return m.redisCall(s, true) },
		"debug":              func(*lua.State) int { return 0 },
		"error_reply":        redisErrorReply,
		"log":                m.redisLog,
		"pcall":              func(s *lua.State) int { return m.redisCall(s, false) },
		"replicate_commands": returns(lua.True),
		"set_repl":           redisSetRepl,
		"setresp":            m.redisSetResp,
		"sha1hex":            redisSHA1Hex,
		"status_reply":       redisStatusReply,
	})
	for i, name := range []string{"REPL_NONE", "REPL_AOF", "REPL_SLAVE", "REPL_ALL"} {
		t.SetString(name, lua.Int(i))
	}
	t.SetString("REPL_REPLICA", t.GetString("REPL_SLAVE"))
	return a.addConstants(t)
}

// redisTableForLoading returns the table redis or server that the code of a library sees.
func (m *Machine) redisTableForLoading(a api) *lua.Table {
	return a.addConstants(stdlib.NewTable(stdlib.Functions{
		"log":               m.redisLog,
		"register_function": func(s *lua.State) int { return m.registerFunction(s, a) },
	}))
}

func returns(v lua.Value) lua.GoFunction { return func(s *lua.State) int { return push(s, v) } }

// push pushes the only result of a function.
func push(s *lua.State, v lua.Value) int {
	s.Push(v)
	return 1
}

// raise raises an error as the functions of the table redis do: in a table, with a prefix and without a position.
func raise(s *lua.State, text string) { s.Raise(newError(s, text)) }

// space returns the Space of the run. The name is that of the function that needs it.
func (m *Machine) space(name string) Space {
	if m.run == nil || m.run.Space == nil {
		raise(m.state, "ERR "+name+" can only be called inside a script invocation")
	}
	return m.run.Space
}

// batchingSpace is a Space that can run some commands faster if the script does not look at their replies.
type batchingSpace interface {
	CallIgnoringReply(command [][]byte) types.Reply
}

// redisCall is redis.call if raises is set, and otherwise redis.pcall, which returns an error instead.
func (m *Machine) redisCall(s *lua.State, raises bool) int {
	space, discarded := m.space("redis.call/pcall"), s.ResultsDiscarded()
	var reply types.Reply
	if command, refusal := m.commandArguments(s); refusal != "" {
		reply = refuse(refusal)
	} else if batching, ok := space.(batchingSpace); ok && raises && discarded {
		reply = batching.CallIgnoringReply(command)
	} else {
		reply = space.Call(command)
	}
	if stop := m.run.Stop; stop != nil { // steps do not measure the time of a command
		if err := stop(); err != nil {
			s.Abort(err)
		}
	}
	s.Spend(commandSteps)
	if raises && reply.Form == types.Error {
		raise(s, reply.Err)
	}
	if discarded {
		return 0
	}
	return push(s, m.toLua(reply))
}

// commandArguments converts the arguments of the running function into a command. The result is new memory, because a
// Space may keep keys and values. Short arguments share allocations.
func (m *Machine) commandArguments(s *lua.State) (command [][]byte, refusal string) {
	const maxNumberText, maxShort = 24, 256
	n, shortBytes, longBytes := s.Top(), 0, 0
	if n == 0 {
		return nil, "ERR Please specify at least one argument for this redis lib call"
	}
	for i := 1; i <= n; i++ {
		switch text, isString := s.Get(i).AsString(); {
		case len(text) > maxShort:
			longBytes += len(text)
		case isString:
			shortBytes += len(text)
		case s.Get(i).Type() == lua.TypeNumber:
			shortBytes += maxNumberText
		default:
			return nil, "ERR Lua redis lib command arguments must be strings or integers"
		}
	}
	s.Alloc(n*sizeSlice + shortBytes + longBytes)
	if longBytes == 0 && shortBytes <= maxShort {
		command = m.commands.lists.Take(n)[:n]
	} else { // a chunk would keep its values alive after the run
		command = make([][]byte, n)
	}
	short := m.commands.bytes.Take(shortBytes)
	for i := range command {
		v, start := s.Get(i+1), len(short)
		if f, isNumber := v.AsNumber(); isNumber {
			short = types.AppendFloat(short, f+0) // -0 becomes 0, as in Redis
		} else if text, _ := v.AsString(); len(text) <= maxShort {
			short = append(short, text...)
		} else {
			command[i] = []byte(text)
			continue
		}
		command[i] = short[start:len(short):len(short)]
	}
	return command, ""
}

const errReplyArguments = "ERR wrong number or type of arguments"

func redisErrorReply(s *lua.State) int {
	text, ok := s.Get(1).AsString()
	if !ok || s.Top() != 1 {
		return push(s, newError(s, errReplyArguments))
	}
	prefix, message, found := strings.Cut(strings.TrimPrefix(stdlib.BeforeZero(text), "-"), " ")
	if !found {
		prefix, message = "ERR", prefix
	}
	return push(s, newError(s, prefix+" "+strings.Trim(message, "\r\n")))
}

func redisStatusReply(s *lua.State) int {
	if s.Get(1).Type() != lua.TypeString || s.Top() != 1 {
		return push(s, newError(s, errReplyArguments))
	}
	return push(s, newField(s, "ok", s.Get(1)))
}

func redisSHA1Hex(s *lua.State) int {
	if s.Top() != 1 {
		raise(s, "ERR wrong number of arguments")
	}
	text, _ := s.Get(1).ToString()
	s.Spend(40 + len(text)/4)
	s.Alloc(40 + len(text))
	return push(s, lua.String(SHA(text)))
}

// logSteps is the cost of writing a line to the log.
const logSteps = 500

func (m *Machine) redisLog(s *lua.State) int {
	if s.Top() < 2 {
		raise(s, "ERR redis.log() requires two arguments or more.")
	}
	level, ok := stdlib.ToNumber(s, s.Get(1))
	if !ok {
		raise(s, "ERR First argument must be a number (log level).")
	}
	severity := stdlib.ToInt64(level)
	if severity < LogDebug || severity > LogWarning {
		raise(s, "ERR Invalid log level.")
	}
	if m.run == nil || m.run.Log == nil {
		return 0
	}
	s.Spend(logSteps)
	var parts []string
	for i := 2; i <= s.Top(); i++ {
		if text, ok := s.Get(i).ToString(); ok {
			s.Alloc(len(text))
			parts = append(parts, text)
		}
	}
	m.run.Log(int(severity), strings.Join(parts, " "))
	return 0
}

func (m *Machine) redisSetResp(s *lua.State) int {
	if s.Top() != 1 {
		raise(s, "ERR redis.setresp() requires one argument.")
	}
	version, _ := stdlib.ToNumber(s, s.Get(1))
	if version != 2 && version != 3 {
		raise(s, "ERR RESP version must be 2 or 3.")
	}
	m.protocol = int(version)
	return 0
}

// redisSetRepl only checks its argument. The writes of a script are always replicated.
func redisSetRepl(s *lua.State) int {
	if s.Top() != 1 {
		raise(s, "ERR redis.set_repl() requires one argument.")
	}
	if flags, _ := stdlib.ToNumber(s, s.Get(1)); stdlib.ToInt64(flags)&^3 != 0 {
		raise(s, "ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.")
	}
	return 0
}

// redisACLCheckCmd reports whether the user may run a command.
func (m *Machine) redisACLCheckCmd(s *lua.State, a api) int {
	space := m.space("redis.acl_check_cmd")
	command, refusal := m.commandArguments(s)
	if refusal != "" {
		raise(s, refusal)
	}
	s.Spend(commandSteps)
	if table, ok := space.(interface{ Knows([][]byte) bool }); ok && !table.Knows(command) {
		a.raise(s, "ERR Invalid command passed to redis.acl_check_cmd()")
	}
	rules, ok := space.(interface{ Allows([][]byte) bool })
	return push(s, lua.Bool(!ok || rules.Allows(command)))
}
