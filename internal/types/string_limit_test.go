package types

import "testing"

func TestReach(t *testing.T) {
	for line, want := range map[string]int64{
		"setbit 8000 1": 1000, "setrange 1000 v": 1000, "bitfield get u8 #5000 incrby u8 #1000 1 set u8 0 1": 1000,
		"getbit 8000": 0, "set 8000": 0, "setbit -8 1": 0, "setbit 4294967296 1": 0, "bitfield set": 0,
	} {
		call := callOf(line)
		code, args := Named(string(call[0])), call[1:]
		var chain Chain
		var group Group
		chain.Add(Named("incr"), nil)
		chain.Add(code, args)
		group.Add(Named("incr"), []byte("k"), nil)
		group.Add(code, []byte("k"), args)
		got := [3]int64{Reach(code, args), Reach(chain.Code, chain.Args), Reach(group.Code, group.Args)}
		if got != [3]int64{want, want, want} {
			t.Errorf("%s: alone, in a chain and in a group %v, want %d", line, got, want)
		}
	}
}
