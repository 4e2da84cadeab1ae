package coord

import (
	"strings"
	"testing"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// swapOp is the operation of a command on the key {k}a, as a client's node makes it.
func swapOp(line string) wire.Op {
	var call [][]byte
	for _, word := range strings.Fields(line) {
		call = append(call, []byte(word))
	}
	p, _ := types.Named(string(call[0])).Command().Plan(call, nil)
	_, args := p.Step(0)
	x := groupOp(nil, "get {k}a")
	x.Code, x.Args = p.Command.Code, args
	return x
}

func TestACompareAndSwapHasOneWinner(t *testing.T) {
	for _, race := range []struct{ winner, loser, value string }{
		{"set {k}a one ifeq 0", "set {k}a two ifeq 0", "one"},
		{"set {k}a one ifne one", "set {k}a one ifne one", "one"},
		{"set {k}a one ifeq 0", "delex {k}a ifeq 0", "one"},
		{"delex {k}a ifeq 0", "set {k}a two ifeq 0", "nil"},
		{"delex {k}a ifne 1", "delex {k}a ifeq 0", "nil"},
		{"delex {k}a ifeq 0", "msetex 1 {k}a two xx", "nil"},
	} {
		x := newCluster(t)
		x.group(a, "OK", "set {k}a 0")
		one, two := x.race(swapOp(race.winner), swapOp(race.loser))
		won := func(r wire.Result) bool { return r.Form == types.OK || r.Int == 1 }
		if !won(one) || won(two) || two.Status != wire.OK {
			t.Fatalf("%v: %+v and %+v", race, one, two)
		}
		x.group(b, race.value, "get {k}a")
		if n := len(x.stores[b].rows["{k}a"].Versions); n != 1 {
			t.Errorf("%v: the loser's coordinator has %d versions", race, n)
		}
	}
}

func TestSwapsOfAContendedKeyAreStoredAfterTheirVotes(t *testing.T) {
	x := newCluster(t)
	x.group(a, "OK", "set {k}a 0")
	x.machines[a].Exec(x.now, 1001, []wire.Op{swapOp("set {k}a 1 ifne 1")})
	x.proposing(1002, swapOp("set {k}a 2 ifne 2"))
	x.settle()
	x.proposing(1003, swapOp("set {k}a 3 ifeq 2"))
	if got := x.stores[a].rows["{k}a"].Visible(x.now).Payload; string(got) != "2" {
		t.Fatalf("%q is stored before the vote", got)
	}
	x.settle()
	x.group(c, "3", "get {k}a")
}
