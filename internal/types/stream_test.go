package types

import (
	"strings"
	"testing"
)

// The replies are those of redis-server 7.0.15.
func TestStreams(t *testing.T) {
	script(t, `
		xadd s 5-1 f 1 => "5-1"
		xadd s 5-1 f 1 => ERR The ID specified in XADD is equal or smaller than the target stream top item
		xadd s 5-* f 2 => "5-2"
		xadd s 7 f 3 => "7-0"
		xadd s 0-0 f 1 => ERR The ID specified in XADD must be greater than 0-0
		xadd s x f 1 => ERR Invalid stream ID specified as stream command argument
		xadd s 8 f 1 g => ERR wrong number of arguments for 'xadd' command
		xadd s maxlen 3 limit 2 8 f 1 => ERR syntax error, LIMIT cannot be used without the special ~ option
		xadd s maxlen 3 minid 2 8 f 1 => ERR syntax error, MAXLEN and MINID options at the same time are not compatible
		xadd none nomkstream 8 f 1 => (nil)
		xlen s => 3
		xlen none => 0
		type s => stream
		object|encoding s s => "stream"
		get s => WRONGTYPE Operation against a key holding the wrong kind of value
		xadd s maxlen 2 8-1 f 4 => "8-1"
		xlen s => 2
		xtrim s minid 8 => 1
		xtrim s maxlen 5 => 0
		xdel s 8-1 8-1 => 1
		xlen s => 0
		exists s => 1
		xadd s 8-1 f 1 => ERR The ID specified in XADD is equal or smaller than the target stream top item
		xsetid s 9-5 => OK
		xadd s 9-* f 1 => "9-6"
		xsetid s 9-1 => ERR The ID specified in XSETID is smaller than the target stream top item
		xsetid none 1-1 => ERR no such key
		del s => 1
		xadd s 1-1 f 1 => "1-1"
	`)
}

func TestStreamGeneratesIDs(t *testing.T) {
	s := newStore(t)
	first, second := s.do("xadd", "s", "*", "f", "1"), s.do("xadd", "s", "*", "f", "2")
	s.now -= 10 // a clock that goes back
	if third := s.do("xadd", "s", "*", "f", "3"); first != `"1700000000000-0"` || second != `"1700000000000-1"` ||
		third != `"1700000000000-2"` {
		t.Error(first, second, third)
	}
}

func ranged(s *store, args ...string) string {
	c := s.try(args[0], "s", args[1:]...)
	if c.Reply.Form == Error {
		return c.Reply.Err
	}
	return strings.ReplaceAll(string(AppendTree(nil, c.Reply.Value, 2)), "\r\n", " ")
}

func TestRangesOfStreams(t *testing.T) {
	s := newStore(t)
	for _, id := range []string{"1-1", "1-2", "3-0"} {
		s.do("xadd", "s", id, "f", "v")
	}
	const one, two, three = "*2 $3 1-1 *2 $1 f $1 v ", "*2 $3 1-2 *2 $1 f $1 v ", "*2 $3 3-0 *2 $1 f $1 v "
	for _, x := range [][]string{
		{"*3 " + one + two + three, "xrange", "-", "+"},
		{"*2 " + three + two, "xrevrange", "+", "-", "count", "2"},
		{"*2 " + one + two, "xrange", "1", "1"},
		{"*1 " + two, "xrange", "(1-1", "(3-0"},
		{"*-1 ", "xrange", "-", "+", "count", "0"},
		{"ERR Invalid stream ID specified as stream command argument", "xrange", "a", "+"},
		{"ERR invalid end ID for the interval", "xrange", "-", "(0-0"},
	} {
		if got := ranged(s, x[1:]...); got != x[0] {
			t.Errorf("%v: %q instead of %q", x[1:], got, x[0])
		}
	}
}

// The same ID from both sides of a network partition yields two entries, and the next entry follows both.
func TestStreamMergesAfterNetworkPartition(t *testing.T) {
	a, b := sides(t)
	a.do("xadd", "s", "1-1", "f", "before")
	meet("s", a, b)
	a.do("xadd", "s", "2-1", "f", "left")
	a.do("xdel", "s", "1-1")
	b.do("xadd", "s", "2-1", "f", "right")
	b.do("xadd", "s", "2-2", "f", "last")
	meet("s", a, b)
	left, right := ranged(a, "xrange", "-", "+"), ranged(b, "xrange", "-", "+")
	if left != right || strings.Count(left, "2-1") != 2 || strings.Contains(left, "before") ||
		!strings.HasPrefix(left, "*3") {
		t.Errorf("%s\n%s", left, right)
	}
	if got := a.do("xadd", "s", "2-*", "f", "v"); got != `"2-3"` {
		t.Error(got)
	}
}

// Only a client's own command has both the marker and BLOCK. Its IDs are not checked while the key is missing.
func TestXREADWithTheMarkerOfAWokenClientRepeatsNoArgument(t *testing.T) {
	args := [][]byte{resumedMarker, []byte("block"), []byte("1"), []byte("streams"), []byte("k"), []byte("x\r\n:1")}
	var got Reply
	newStore(t).together(func(space *Space) { got = space.Do(Named("xread"), nil, args) })
	if string(got.Value) != string(appendNullArray(nil)) {
		t.Errorf("the reply is %q %s", got.Value, got.Err)
	}
}
