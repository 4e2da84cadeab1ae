package coord

import (
	"strings"
	"testing"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// chain is commands on the key k as one operation.
func chain(commands ...string) wire.Op {
	var b types.Chain
	for _, c := range commands {
		words := strings.Fields(c)
		b.Add(types.Named(words[0]), op(words[0], words[1:]...).Args)
	}
	return wire.Op{Code: b.Code, Key: []byte("k"), Args: b.Args}
}

// Sixteen commands on one key take as many messages as one, through any node, and are one version with one dot.
func TestAChainIsOneWrite(t *testing.T) {
	many := []string{"set 0", "expire 100", "get"}
	for len(many) < 16 {
		many = append(many, "getset x")
	}
	for at := range 4 {
		x := newCluster(t)
		x.do(a, plainSet("before"))
		x.sent = 0
		x.expect(x.do(at, plainSet("one")), wire.OK)
		one := x.sent
		x.sent = 0
		seq := x.stores[a].replica.Seq + x.stores[b].replica.Seq + x.stores[c].replica.Seq
		r := x.do(at, chain(many...))
		x.expect(r, wire.OK)
		if x.sent != one {
			t.Errorf("at %d: %d messages, and %d for a SET", at, x.sent, one)
		}
		if n := x.stores[a].replica.Seq + x.stores[b].replica.Seq + x.stores[c].replica.Seq - seq; n != 1 {
			t.Errorf("at %d: %d dots", at, n)
		}
		first, _, ok := types.DecodeReply(r.Value)
		if !ok || first.Form != types.OK {
			t.Errorf("at %d: %q", at, r.Value)
		}
		if r := x.do(c, op("get")); string(r.Value) != "x" {
			t.Errorf("at %d: then GET answers %q", at, r.Value)
		}
	}
}

// An unknown command gets an error and writes nothing, and the rest of its chain still runs.
func TestAnUnknownCommandDoesNotStopItsChain(t *testing.T) {
	x := newCluster(t)
	x.token++
	x.machines[d].Exec(x.now, x.token, []wire.Op{
		{Code: 9999 | types.Writes, Key: []byte("k")},
		{Code: types.Named("set"), Key: []byte("other"), Args: [][]byte{nil}},
	})
	x.settle()
	if _, there := x.stores[a].rows["k"]; there {
		t.Error("written")
	}
	if _, there := x.stores[a].rows["other"]; !there {
		t.Error("its neighbour is lost")
	}
	x.expect(x.do(d, wire.Op{Code: 9999, Key: []byte("k")}), wire.Failed)
}
