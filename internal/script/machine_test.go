package script

import (
	"errors"
	"runtime"
	"strings"
	"testing"

	"shoal/internal/types"
)

// spaceFunc is a Space that consists of a function.
type spaceFunc func(command [][]byte) types.Reply

func (f spaceFunc) Call(command [][]byte) types.Reply { return f(command) }

func bytesOf(texts ...string) (list [][]byte) {
	for _, text := range texts {
		list = append(list, []byte(text))
	}
	return list
}

var smallMemory = Limits{Steps: 1e9, Bytes: 4 << 20}

func TestGarbageDoesNotCountAsMemory(t *testing.T) {
	reply := types.Reply{Form: types.Bulk, Value: make([]byte, 100_000)}
	space, m := spaceFunc(func([][]byte) types.Reply { return reply }), NewMachine()
	for _, expression := range []string{
		"big .. i", "big:upper()", "big:rep(2):sub(1e5)", "big:gsub('^.', 'y')",
		"('%s!'):format(big)", "table.concat({big, i})",
		"cjson.decode(cjson.encode({big}))", "cmsgpack.unpack(cmsgpack.pack(big))", "struct.pack('s', big)",
		"redis.call('get', big)",
	} {
		const loop = "local big, t = ('x'):rep(1e5), {} for i = 1, 100 do t[%s] = %s end"
		run := Run{Program: mustCompile(t, loop, "1", expression), Space: space, Limits: smallMemory}
		if reply, _ := m.Run(&run); reply.Err != "" {
			t.Errorf("dropping %s: %s", expression, reply.Err)
		}
		run.Program = mustCompile(t, loop, "i", expression)
		if reply, aborted := m.Run(&run); !aborted || reply.Err != errText(errBytes) {
			t.Errorf("keeping %s: got %+v", expression, reply)
		}
	}
}

func TestShortStringsDoNotKeepLongOnesAlive(t *testing.T) {
	for _, expression := range []string{
		"big:sub(1, 9)", "big:match('^(..)')", "big:gmatch('...')()", "(struct.unpack('c5', big))",
		`cjson.decode('["ab","' .. big .. '"]')[1]`, "cmsgpack.unpack(cmsgpack.pack({'ab', big}))[1]",
	} {
		before, during := liveHeap(), 0
		NewMachine().Run(&Run{
			Program: mustCompile(t, "local t = {} for i = 1, 100 do local big = ('x'):rep(1e5) t[i] = %s end "+
				"redis.call('measure') return t", expression),
			Space:  spaceFunc(func([][]byte) types.Reply { during = liveHeap(); return types.Reply{} }),
			Limits: smallMemory,
		})
		if during == 0 || during-before > int(smallMemory.Bytes) {
			t.Errorf("%s: the heap grew from %d to %d bytes", expression, before, during)
		}
	}
}

func TestARunLeavesNoStateForTheNext(t *testing.T) {
	const observe = `return {cjson.encode({1/3, {z = {}}}), cjson.encode_max_depth(), collectgarbage('setpause', 200),
		math.random(1e9), #KEYS, #ARGV, type(redis.call('get', KEYS[1])), ('a'):upper(), (pcall(loadstring('return g')))}`
	m := NewMachine()
	want := eval(m, observe)
	if want[0] != '*' {
		t.Fatal(want)
	}
	for _, change := range []string{
		"cjson.encode_number_precision(2) cjson.encode_max_depth(1)", "collectgarbage('setpause', 1)",
		"math.randomseed(5) math.random()", "KEYS[3] = 1 ARGV[3] = nil", "redis.setresp(3)", "g = 1",
		"rawset(_G, 'g', 1)", "loadstring('g = 1')()", "string.upper = nil", "getmetatable('').__index = {}",
		"setmetatable(_G, nil)", "rawset(getmetatable(_G), '__index', {g = 1})", "cjson.encode({a = {b = type}})",
		"coroutine.wrap(function() string.gsub('abc', '.', function() string.rep('x', 2^30) end) end)()",
	} {
		for _, ending := range []string{"", "error('failed')", "string.rep('x', 2^30)"} {
			eval(m, change+" "+ending)
			if got := eval(m, observe); got != want {
				t.Fatalf("after %s %s\n got %q\nwant %q", change, ending, got, want)
			}
		}
	}
}

func TestAMachineDropsTheValuesOfARun(t *testing.T) {
	m, before := NewMachine(), liveHeap()
	for _, text := range []string{
		"KEYS[1] = ('x'):rep(2^23)", "local s = ('x'):rep(2^23) .. 'y' error(s)",
		"cjson.encode({a = ('x'):rep(2^23), b = type})", "return {cmsgpack.pack({a = ('x'):rep(2^23)})}",
	} {
		eval(m, text)
		if kept := liveHeap() - before; kept > 1<<20 {
			t.Errorf("%s: the machine keeps %d bytes", text, kept)
		}
	}
	runtime.KeepAlive(m)
}

func TestStopIsCalledAfterEveryCommand(t *testing.T) {
	commands := 0
	reply, aborted := NewMachine().Run(&Run{
		Program: mustCompile(t, "for i = 1, 9 do pcall(redis.pcall, 'slow') end"),
		Space:   spaceFunc(func([][]byte) types.Reply { commands++; return types.Reply{} }),
		Limits:  smallMemory,
		Stop: func() error {
			if commands == 2 {
				return errors.New("out of time")
			}
			return nil
		},
	})
	if !aborted || reply.Err != "ERR out of time" || commands != 2 {
		t.Errorf("got %+v after %d commands, aborted: %v", reply, commands, aborted)
	}
}

func TestASpaceMayKeepAndExtendArguments(t *testing.T) {
	var kept []string
	var commands [][][]byte
	NewMachine().Run(&Run{
		Program: mustCompile(t, "redis.call('a', 1.5, '') redis.call('b', 2, 'c')"),
		Space: spaceFunc(func(command [][]byte) types.Reply {
			_ = append(command[0], "overwritten"...)
			commands = append(commands, command)
			return types.Reply{}
		}),
		Limits: smallMemory,
	})
	for _, command := range commands {
		for _, arg := range command {
			kept = append(kept, string(arg))
		}
	}
	if got := strings.Join(kept, ","); got != "a,1.5,,b,2,c" {
		t.Errorf("got %q", got)
	}
}

func TestEncodersSortKeys(t *testing.T) {
	for text, want := range map[string]string{
		"return cjson.encode({b = 1, [10] = 2, a = {y = 3, x = 4}, [9] = 5})": `{"9":5,"10":2,"a":{"x":4,"y":3},"b":1}`,
		"return cmsgpack.pack({b = 1, [10] = 2, a = 3})":                      "\x83\x0a\x02\xa1b\x01\xa1a\x03",
	} {
		reply, _ := NewMachine().Run(&Run{Program: mustCompile(t, "%s", text), Limits: smallMemory})
		if string(reply.Value) != want {
			t.Errorf("%s: got %q %s", text, reply.Value, reply.Err)
		}
	}
}

func TestACommandTakesFewAllocations(t *testing.T) {
	list := types.BulkList(bytesOf("one", "two", "three", "four", "five", "six"))
	m, run := NewMachine(), &Run{
		Program: mustCompile(t, "for i = 1, 100 do local r = redis.call('hmget', KEYS[1], 'a', 'b', i, ARGV[1]) end"),
		Space:   spaceFunc(func([][]byte) types.Reply { return list }),
		Keys:    keysGiven, Args: argsGiven, Limits: smallMemory,
	}
	// The allocations are two for the table and one for its strings. The arguments of many commands share theirs.
	if n := testing.AllocsPerRun(5, func() { m.Run(run) }); n > 100*3+15 {
		t.Errorf("100 commands take %v allocations", n)
	}
}
