package script

import (
	"slices"
	"strconv"
	"testing"

	"shoal/internal/types"
)

// describe shows all that a script can find out about its arguments.
const describe = `local out = {}
	for _, t in ipairs({KEYS, ARGV}) do
		for k, v in pairs(t) do out[#out + 1] = tostring(k) .. '=' .. tostring(v) end
		out[#out + 1] = #t .. ' ' .. type(getmetatable(t))
		for i = 1, 40 do t[i] = t[i] or false end
		out[#out + 1] = #t
	end
	out[#out + 1] = collectgarbage('count')
	return table.concat(out, ' ')`

func someTexts(n int) (list [][]byte) {
	for i := range n {
		list = append(list, strconv.AppendInt([]byte("text"), int64(i), 10))
	}
	return list
}

func TestAScriptSeesNothingOfEarlierArguments(t *testing.T) {
	sizes := []int{0, 1, 3, 5, 32, 33}
	inspect := func(m *Machine, n int) string {
		reply, _ := m.Run(&Run{
			Program: mustCompile(t, "%s", describe), Keys: someTexts(n), Args: someTexts(n / 2), Limits: smallMemory,
		})
		if reply.Form != types.Bulk {
			t.Fatalf("got %+v", reply)
		}
		return string(reply.Value)
	}
	used := NewMachine()
	for _, spoil := range []string{
		"return", "KEYS[1], ARGV[2], KEYS.x, ARGV[KEYS] = {}, 'x', 'y', 'z'", "for i = 1, 4 do KEYS[i] = i end",
		"for i = 1, 100 do table.insert(ARGV, 1, i) end", "setmetatable(KEYS, {__index = function() return 1 end})",
		"KEYS[2], ARGV.x = 'x', 'y' error('failed')", "KEYS[2] = 'x' while true do end",
	} {
		for _, before := range sizes {
			for _, after := range sizes {
				used.Run(&Run{
					Program: mustCompile(t, "%s", spoil), Keys: someTexts(before), Args: someTexts(before),
					Limits: Limits{Steps: 10_000, Bytes: 1 << 20},
				})
				if got, want := inspect(used, after), inspect(NewMachine(), after); got != want {
					t.Fatalf("after %q with %d keys:\ngot  %s\nwant %s", spoil, before, got, want)
				}
			}
		}
	}
}

func TestASpaceMayKeepCommandsAndReplies(t *testing.T) {
	var commands [][][]byte
	var replies [][]byte
	keep := spaceFunc(func(command [][]byte) types.Reply {
		commands = append(commands, command)
		return types.Reply{}
	})
	m, p, texts := NewMachine(), mustCompile(t, "redis.call('set', KEYS[1], ARGV[1]) return ARGV[1]"), someTexts(500)
	for _, text := range texts {
		given := [][]byte{slices.Clone(text)}
		reply, _ := m.Run(&Run{Program: p, Keys: given, Args: given, Space: keep, Limits: smallMemory})
		replies = append(replies, reply.Value)
		clear(given[0])
	}
	for i, text := range texts {
		if !slices.EqualFunc(commands[i], [][]byte{[]byte("set"), text, text}, slices.Equal) ||
			!slices.Equal(replies[i], text) {
			t.Fatalf("run %d: the command is now %q, and the reply %q", i, commands[i], replies[i])
		}
	}
}
