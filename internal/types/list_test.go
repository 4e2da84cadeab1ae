package types

import "testing"

func TestLists(t *testing.T) {
	script(t, `
		rpush l a b => 2
		lpush l c d => 4
		llen l => 4
		lindex l 0 => "d"
		lindex l -1 => "b"
		lindex l 2 => "a"
		lindex l 4 => (nil)
		type l => list
		object|encoding l l => "listpack"
		lpop l => "d"
		rpop l => "b"
		lpushx l x => 3
		rpushx none x => 0
		lset l 0 y => OK
		lset l 3 y => ERR index out of range
		lset none 0 y => ERR no such key
		linsert l after y z => 4
		linsert l before q z => -1
		linsert none before q z => 0
		linsert l beside y z => ERR syntax error
		lindex l 1 => "z"
		lpos l c => 2
		lpos l c rank 2 => (nil)
		lpos l c rank -9223372036854775808 => ERR value is out of range, value must between -9223372036854775807 and 9223372036854775807
		lpos l c rank 0 => ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use negative to start from the end of the list
		lrem l 0 z => 1
		ltrim l 1 1 => OK
		lindex l 0 => "c"
		llen l => 1
		lpop l -1 => ERR value is out of range, must be positive
		ltrim l 5 9 => OK
		exists l => 0
		set s v => OK
		rpush s a => WRONGTYPE Operation against a key holding the wrong kind of value
		lpop s => WRONGTYPE Operation against a key holding the wrong kind of value
	`)
}

// A push is written at once. The result of a pop depends on what other replicas may hold.
func TestPushesNeedNoQuorumRead(t *testing.T) {
	s := newStore(t)
	if s.try("rpush", "l", "a").ReadsState || !s.try("lpop", "l").ReadsState || !s.try("rpushx", "l", "a").ReadsState {
		t.Fatal("who looks?")
	}
}

func TestListsEmitTheirEvents(t *testing.T) {
	s := newStore(t)
	s.call.Rules.Events = AllEvents
	for _, x := range []struct {
		call []string
		want string
	}{
		{[]string{"rpush", "a", "b", "c", "d"}, "rpush"},
		{[]string{"lpush", "a"}, "lpush"},
		{[]string{"lset", "0", "x"}, "lset"},
		{[]string{"linsert", "after", "x", "y"}, "linsert"},
		{[]string{"lrem", "0", "y"}, "lrem"},
		{[]string{"lrem", "0", "y"}, ""},
		{[]string{"lpop"}, "lpop"},
		{[]string{"ltrim", "1", "2"}, "ltrim"},
		{[]string{"rpop", "5"}, "rpop del"},
		{[]string{"rpop"}, ""},
	} {
		s.do(x.call[0], "l", x.call[1:]...)
		got := ""
		for i, e := range s.call.Events {
			if i > 0 {
				got += " "
			}
			got += e.Name
		}
		if got != x.want {
			t.Errorf("%v: %q instead of %q", x.call, got, x.want)
		}
	}
}
