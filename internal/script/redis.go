package script

import (
	"strings"

	lua "github.com/yuin/gopher-lua"
)

// Version is the Redis whose scripts these are.
const Version = "7.0.15"

const versionNumber = 7<<16 | 15

// The levels of redis.log.
const (
	LogDebug = iota
	LogVerbose
	LogNotice
	LogWarning
)

func (m *Machine) redis() *lua.LTable {
	t := m.library(map[string]function{
		"acl_check_cmd": redisACLCheckCmd, "breakpoint": redisBreakpoint, "call": redisCall, "debug": redisDebug,
		"error_reply": redisErrorReply,
		"log":         redisLog, "pcall": redisPcall, "replicate_commands": redisReplicateCommands,
		"set_repl": redisSetRepl,
		"setresp":  redisSetResp,
		"sha1hex":  redisSHA1Hex, "status_reply": redisStatusReply,
	})
	for i, name := range []string{"REPL_NONE", "REPL_AOF", "REPL_SLAVE", "REPL_ALL"} {
		t.RawSetString(name, lua.LNumber(i))
	}
	t.RawSetString("REPL_REPLICA", lua.LNumber(2))
	described(t)
	return t
}

// described adds what also a library's text finds while it is loaded.
func described(t *lua.LTable) {
	for i, name := range []string{"LOG_DEBUG", "LOG_VERBOSE", "LOG_NOTICE", "LOG_WARNING"} {
		t.RawSetString(name, lua.LNumber(i))
	}
	t.RawSetString("REDIS_VERSION", lua.LString(Version))
	t.RawSetString("REDIS_VERSION_NUM", lua.LNumber(versionNumber))
}

// raise raises an error with a code, as Redis's own functions do: a table, without a place.
func (a args) raise(text string) { a.Error(a.errorTable(text), 0) }

func (a args) running(name string) {
	if a.m.run == nil || a.m.run.Space == nil {
		a.raise("ERR " + name + " can only be called inside a script invocation")
	}
}

func redisCall(a args) int {
	v, failed := a.command()
	if failed {
		a.Error(v, 0)
	}
	a.Push(v)
	return 1
}

func redisPcall(a args) int {
	v, _ := a.command()
	a.Push(v)
	return 1
}

// command runs a command. Numbers go with 17 digits.
func (a args) command() (v lua.LValue, failed bool) {
	a.running("redis.call/pcall")
	words, refusal := a.words()
	if refusal != "" {
		return a.errorTable(refusal), true
	}
	reply := a.m.run.Space.Call(words)
	a.m.meter.poll = a.m.meter.steps // a command may take long, or be the last
	a.spend(20)
	return a.fromReply(reply)
}

func (a args) words() (words [][]byte, refusal string) {
	if a.GetTop() == 0 {
		return nil, "ERR Please specify at least one argument for this redis lib call"
	}
	words = make([][]byte, a.GetTop())
	for i := range words {
		switch v := a.Get(i + 1).(type) {
		case lua.LString:
			words[i] = []byte(v)
		case lua.LNumber:
			words[i] = appendNumber(nil, float64(v), 17)
		default:
			return nil, "ERR Lua redis lib command arguments must be strings or integers"
		}
	}
	return words, ""
}

func redisErrorReply(a args) int {
	text, ok := a.Get(1).(lua.LString)
	if !ok || a.GetTop() != 1 {
		a.Push(a.errorTable("ERR wrong number or type of arguments"))
		return 1
	}
	code, rest, more := strings.Cut(strings.TrimPrefix(string(text), "-"), " ")
	if !more {
		code, rest = "ERR", code
	}
	a.Push(a.errorTable(code + " " + strings.Trim(rest, "\r\n")))
	return 1
}

func redisStatusReply(a args) int {
	text, ok := a.Get(1).(lua.LString)
	if !ok || a.GetTop() != 1 {
		a.Push(a.errorTable("ERR wrong number or type of arguments"))
		return 1
	}
	a.Push(a.field("ok", text))
	return 1
}

func redisSHA1Hex(a args) int {
	if a.GetTop() != 1 {
		a.raise("ERR wrong number of arguments")
	}
	s, _ := toString(a.Get(1))
	a.spend(len(s) >> 3)
	return a.pushString(SHA(s))
}

func redisLog(a args) int {
	n := a.GetTop()
	if n < 2 {
		a.raise("ERR redis.log() requires two arguments or more.")
	}
	level, ok := toNumber(a.Get(1))
	if !ok {
		a.raise("ERR First argument must be a number (log level).")
	}
	if level < LogDebug || level > LogWarning {
		a.raise("ERR Invalid debug level.")
	}
	if a.m.run == nil || a.m.run.Log == nil {
		return 0
	}
	var parts []string
	for i := 2; i <= n; i++ {
		if s, ok := toString(a.Get(i)); ok {
			a.take(len(s))
			parts = append(parts, s)
		}
	}
	a.m.run.Log(int(level), strings.Join(parts, " "))
	return 0
}

func redisSetResp(a args) int {
	a.running("redis.setresp")
	if a.GetTop() != 1 {
		a.raise("ERR redis.setresp() requires one argument.")
	}
	version, _ := toNumber(a.Get(1))
	if version != 2 && version != 3 {
		a.raise("ERR RESP version must be 2 or 3.")
	}
	a.m.resp = int(version)
	return 0
}

// redisSetRepl checks its argument. What a script does is always replicated.
func redisSetRepl(a args) int {
	a.running("redis.set_repl")
	if a.GetTop() != 1 {
		a.raise("ERR redis.set_repl() requires two arguments.")
	}
	flags, _ := toNumber(a.Get(1))
	if int(flags)&^3 != 0 {
		a.raise("ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.")
	}
	return 0
}

func redisReplicateCommands(a args) int { return a.pushBool(true) }

// There is no debugger.
func redisBreakpoint(a args) int { return a.pushBool(false) }
func redisDebug(args) int        { return 0 }

// redisACLCheckCmd tells whether the caller may run a command.
func redisACLCheckCmd(a args) int {
	a.running("redis.acl_check_cmd")
	words, refusal := a.words()
	if refusal != "" {
		a.raise(refusal)
	}
	if known, ok := a.m.run.Space.(interface{ Knows([][]byte) bool }); ok && !known.Knows(words) {
		a.raise("ERR Invalid command passed to redis.acl_check_cmd()")
	}
	if rules, ok := a.m.run.Space.(interface{ Allows([][]byte) bool }); ok {
		return a.pushBool(rules.Allows(words))
	}
	return a.pushBool(true)
}
