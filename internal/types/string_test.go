package types

import (
	"testing"

	"shoal/internal/causal"
)

func TestStrings(t *testing.T) {
	script(t, `
		get k => (nil)
		strlen k => 0
		getset k one => (nil)
		getset k two => "one"
		get k => "two"
		mget k => "two"
		mset k "" => OK
		get k => ""
		strlen k => 0
		set k three => OK
		strlen k => 5
	`)
}

func TestPartsOfAString(t *testing.T) {
	script(t, `
		getrange k 0 -1 => ""
		set k abcdef => OK
		getrange k 0 -1 => "abcdef"
		getrange k 1 2 => "bc"
		getrange k -3 -2 => "de"
		getrange k -2 -3 => ""
		getrange k 4 2 => ""
		getrange k 3 99 => "def"
		getrange k 99 100 => ""
		getrange k -99 1 => "ab"
		getrange k -99 -98 => "a"
		substr k 0 0 => "a"
		getrange k a 1 => ERR value is not an integer or out of range
		getrange k 1 9223372036854775808 => ERR value is not an integer or out of range
	`)
}

func TestValuesThatGrow(t *testing.T) {
	script(t, `
		append k "" => 0
		get k => ""
		append k abc => 3
		append k def => 6
		get k => "abcdef"
		setrange k 2 XY => 6
		get k => "abXYef"
		setrange k 8 z => 9
		get k => "abXYef\x00\x00z"
		setrange k 100 "" => 9
		expire k 10 => 1
		append k ! => 10
		setrange k 0 A => 10
		ttl k => 10
		setrange missing 5 "" => 0
		exists missing => 0
		setrange missing 2 v => 3
		get missing => "\x00\x00v"
		setrange k -1 v => ERR offset is out of range
		setrange k x v => ERR value is not an integer or out of range
		setrange k 536870912 v => ERR string exceeds maximum allowed size (proto-max-bulk-len)
		setrange k 9223372036854775807 v => ERR string exceeds maximum allowed size (proto-max-bulk-len)
		strlen k => 10
	`)
}

// A value that was read earlier is not modified.
func TestAnAppendMakesNewBytes(t *testing.T) {
	s := newStore(t)
	s.do("append", "k", "abc")
	read := s.try("get", "k").Reply.Value
	s.do("setrange", "k", "0", "X")
	if string(read) != "abc" {
		t.Fatalf("%q", read)
	}
}

func TestSetWithOptions(t *testing.T) {
	script(t, `
		set k v xx => (nil)
		exists k => 0
		set k v XX get => (nil)
		exists k => 0
		set k one get => (nil)
		set k two GET => "one"
		set k three xx get => "two"
		set k four xx => OK
		get k => "four"
		set k v px 1500 => OK
		set k w keepttl => OK
		pttl k => 1500
		set k x get keepttl => "w"
		pttl k => 1500
		set k y get => "x"
		pttl k => -1
		set k z ex 10 ex 20 => OK
		ttl k => 20
		set k v nx xx => ERR syntax error
		set k v xx nx => ERR syntax error
		set k v ex => ERR syntax error
		set k v ex 10 px 10 => ERR syntax error
		set k v ex 10 keepttl => ERR syntax error
		set k v persist => ERR syntax error
		set k v ex ten => ERR value is not an integer or out of range
		set k v ex 0 => ERR invalid expire time in 'set' command
		set k v px -1 => ERR invalid expire time in 'set' command
		set k v ex 9223372036854775807 => ERR invalid expire time in 'set' command
		set k v px 9223372036854775807 => ERR invalid expire time in 'set' command
		get k => "z"
		setex k 10 v => OK
		ttl k => 10
		psetex k 10 v => OK
		pttl k => 10
		setex k 0 v => ERR invalid expire time in 'setex' command
		psetex k x v => ERR value is not an integer or out of range
		later 10
		exists k => 0
	`)
}

// A command on a value of the wrong type returns an error and leaves the value unchanged.
func TestWrongType(t *testing.T) {
	s := newStore(t)
	other := causal.Version{Dot: s.r.Next(), Kind: causal.KindHash, HLC: 1}
	s.r.Mark([]causal.Dot{other.Dot})
	s.rows["k"] = causal.Row{}.Add(other)
	for _, call := range [][]string{
		{"get"}, {"strlen"}, {"getrange", "0", "1"}, {"getset", "v"}, {"set", "v", "get"}, {"getex", "ex", "1"},
		{"incr"}, {"incrbyfloat", "1"}, {"append", "v"}, {"setrange", "0", "v"},
	} {
		if got := s.do(call[0], "k", call[1:]...); got != errWrongType || s.rows["k"].Versions[0].Dot != other.Dot {
			t.Errorf("%s: %s", call[0], got)
		}
	}
	if got := s.do("mget", "k"); got != "(nil)" {
		t.Errorf("mget: %s", got)
	}
	if got := s.do("set", "k", "v"); got != "OK" || s.do("get", "k") != `"v"` {
		t.Errorf("set: %s", got)
	}
}

// An empty argument may be nil, and is no missing option.
func TestAnEmptyTTLArgumentIsInvalid(t *testing.T) {
	s := newStore(t)
	for _, call := range []struct {
		name string
		args [][]byte
	}{
		{"setex", [][]byte{nil, []byte("v")}}, {"set", [][]byte{[]byte("v"), []byte("ex"), nil}},
		{"getex", [][]byte{[]byte("px"), nil}},
	} {
		s.do("set", "k", "old")
		s.try("get", "k")
		s.call.Code, s.call.Args = Named(call.name), call.args
		s.call.Run()
		if s.call.Reply.Err != errNotInteger {
			t.Errorf("%s answers %+v", call.name, s.call.Reply)
		}
	}
}
