package script

import (
	"errors"
	"strconv"
	"strings"
	"testing"

	"shoal/internal/lua"
	"shoal/internal/types"
)

// TestHostileScriptsEnd runs scripts that would take forever or use all memory. Each must fail within small limits,
// and leave the machine usable.
func TestHostileScriptsEnd(t *testing.T) {
	m := NewMachine()
	for _, text := range []string{
		`while true do end`,
		`repeat until false`,
		`for i = 1, 1e300 do end`,
		`while true do pcall(error) end`,
		`while true do pcall(function() while true do end end) end`,
		`local function f() return f() end return f()`,
		`local function f() f() f() end f()`,
		`local function f() return pcall(f) end while true do f() end`,
		`local s = 'x' while true do s = s .. s end`,
		`local s = 'x' while true do pcall(function() s = s .. s end) end`,
		`local t = {} while true do t[#t + 1] = ('x'):rep(1000) .. #t end`,
		`local t = {} while true do t = {t, {}, {}, {}} end`,
		`local t = {} local i = 0 while true do i = i + 1 t['k' .. i] = i end`,
		`local t = {} while true do t[#t + 1] = {[65000] = 1} end`,
		`local t = {} while true do t[#t + 1] = {} t[#t][65000] = 1 end`,
		`local f = function() end while true do local g = f f = function() return g end end`,
		`string.rep('xyz', 2^31 - 1)`,
		`return string.rep('x', 2^30) .. string.rep('x', 2^30)`,
		`while true do local s = string.rep('x', 1e6) end`,
		`return ('a'):rep(100000):find(('a*'):rep(30) .. 'b')`,
		`return ('a'):rep(30000):find('.-.-.-.-b')`,
		`return ('x'):rep(1e5):gsub('', ('y'):rep(1e5))`,
		`return string.format(('%99d'):rep(2000), unpack({}, 1, 2000))`,
		`while true do string.format('%s', ('x'):rep(1e6)) end`,
		`while true do table.concat({('x'):rep(1e6), 'y'}) end`,
		`local co = coroutine.wrap(function() while true do coroutine.yield() end end) while true do co() end`,
		`while true do coroutine.create(function() end) end`,
		`local function f() coroutine.wrap(f)() end f()`,
		`local function f() return coroutine.wrap(f)() end while true do pcall(f) end`,
		`getmetatable('').__index = function() while true do end end`,
		`local t = setmetatable({}, {__index = function(t, k) return t[k] end}) return t.x`,
		`local t = {} for i = 1, 20000 do t['k' .. i] = i end for i = 1, 20000 do t['k' .. i] = nil end while true ` +
			`do next(t) end`,
		`local t = {} for i = 1, 1000 do t[i] = i end while true do table.sort(t, function(a, b) return true end) end`,
		`local t = {} for i = 1, 30000 do t[i] = i end while true do table.insert(t, 1, 1) table.remove(t, 1) end`,
		`local t = {} t[1] = t while true do pcall(cjson.encode, t) end`,
		`local t = {} for i = 1, 20 do t = {t, t} end return cjson.encode(t)`,
		`local t = {} for i = 1, 15 do t = {t, t, t} end return cmsgpack.pack(t)`,
		`local t = {} for i = 1, 30 do t = {t, t} end return t`,
		`local t = {} t[1] = t return t`,
		`return cjson.decode(('['):rep(1e6))`,
		`cjson.decode_max_depth(1e9)`,
		`while true do cjson.decode('[' .. ('1,'):rep(1e5) .. '1]') end`,
		`while true do cmsgpack.unpack(('\145'):rep(50000)) end`,
		`while true do loadstring('return 1') end`,
		`return load(function() return ' ' end)()`,
		`while true do collectgarbage('count') end`,
		`table.insert({}, -2^31, 1)`,
		`cjson.encode_sparse_array(false, 0) return cjson.encode({[2^40] = 1})`,
		`return cmsgpack.unpack('\221\255\255\255\255')`,
		`return loadstring(('('):rep(1e5) .. '1')()`,
		`while true do redis.call('set', KEYS[1], ('x'):rep(1000)) end`,
		`while true do redis.sha1hex(('x'):rep(1e6)) end`,
		`xpcall(function() while true do end end, function() while true do end end)`,
		`xpcall(error, function() error('x') end) while true do xpcall(error, function() error('x') end) end`,
	} {
		p, err := Compile([]byte(text))
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		reply, _ := m.Run(&Run{
			Program: p, Space: &Commands{Keys: emptySpace(keysGiven...)}, Keys: keysGiven,
			Limits: Limits{Steps: 5e5, Bytes: 1 << 23},
		})
		if reply.Form != types.Error || strings.Contains(reply.Err, lua.ErrInternal.Error()) {
			t.Errorf("%s: returns %q", text, resp2(reply)[:min(50, len(resp2(reply)))])
		}
		if got := eval(m, "return 1"); got != ":1\r\n" {
			t.Fatalf("after %s the machine returns %q", text, got)
		}
	}
}

// TestHostileTexts checks that the compiler refuses texts that are too long or nested too deeply.
func TestHostileTexts(t *testing.T) {
	numbers := strings.Builder{}
	for i := range 1 << 16 {
		numbers.WriteString("x=" + strconv.Itoa(i) + " ")
	}
	for _, text := range []string{
		strings.Repeat("(", MaxText-1), strings.Repeat("{", MaxText-1), "return " + strings.Repeat("- ", 1e5) + "1",
		"return " + strings.Repeat("not ", 1e5) + "1",
		"return " + strings.Repeat("a..", 1e5) + "a", "return " + strings.Repeat("1+", 1e5) + "1",
		strings.Repeat("do ", 1e5), strings.Repeat("x=function() ", 3e4),
		strings.Repeat("if a then elseif b then ", 2e4), "return a" + strings.Repeat(".b", 1e5),
		"return a" + strings.Repeat("()", 1e5), numbers.String(),
		"return {" + strings.Repeat("[1]=1,", 5e4), "--[" + strings.Repeat("=", 1e5) + "[",
		"return [" + strings.Repeat("=", 1e5), strings.Repeat("x", MaxText+1),
	} {
		if _, err := Compile([]byte(text)); err == nil {
			t.Errorf("%.40s...: compiled", text)
		}
	}
}

// TestStopAbortsARun checks that pcall cannot catch the error of Run.Stop.
func TestStopAbortsARun(t *testing.T) {
	m, calls := NewMachine(), 0
	p, err := Compile([]byte("while true do pcall(function() while true do end end) end"))
	if err != nil {
		t.Fatal(err)
	}
	stop := func() error {
		calls++
		if calls == 3 {
			return errors.New("TRYAGAIN enough")
		}
		return nil
	}
	reply, aborted := m.Run(&Run{Program: p, Limits: Limits{Steps: 1e9, Bytes: 1e9}, Stop: stop})
	if !aborted || reply.Err != "TRYAGAIN enough" {
		t.Errorf("got %q, aborted: %v", reply.Err, aborted)
	}
}
