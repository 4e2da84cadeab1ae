package coord

import (
	"testing"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// setMode gives database 0 a mode on some nodes.
func setMode(x *cluster, mode ring.DatabaseMode, nodes ...int) {
	for _, i := range nodes {
		m := x.machines[i]
		m.Install(x.now, m.ring.AtLevel(ring.Level3).WithModes(ring.Modes{mode}))
	}
}

func ofAttempt(op wire.Op, attempt uint32) wire.Op {
	op.Side, op.Attempt = wire.MergingSide, attempt
	return op
}

// The node of a client may not have the ring map that freezes the database.
func TestCoordinatorsRefuseClientsUnlessTheDatabaseIsMerging(t *testing.T) {
	for _, mode := range []ring.Mode{ring.BecomingStrong, ring.Strong, ring.BecomingMerging} {
		x := newCluster(t)
		x.expect(x.do(d, plainSet("v")), wire.OK)
		setMode(x, ring.DatabaseMode{Mode: mode}, a, b, c)
		for _, refused := range []wire.Op{plainSet("w"), op("get"), {Code: types.Drop, Key: []byte("k")}} {
			x.expect(x.do(d, refused), wire.Loading)
		}
		if mode.Switching() {
			x.expect(x.do(d, wire.Op{Code: wire.OpFlush}), wire.Loading)
		}
		if r := x.do(d, ofAttempt(op("get"), 0)); string(r.Value) != "v" {
			t.Errorf("in mode %v the merging row is %+v", mode, r)
		}
	}
}

func TestOnlyTheCurrentAttemptAtASwitchWritesMergingRows(t *testing.T) {
	x := newCluster(t)
	setMode(x, ring.DatabaseMode{Mode: ring.BecomingMerging, Attempt: 2}, a, b, c, d)
	x.expect(x.do(d, ofAttempt(plainSet("copied"), 2)), wire.OK)
	x.expect(x.do(d, ofAttempt(plainSet("late"), 1)), wire.Loading)
	setMode(x, ring.DatabaseMode{}, a, b, c, d)
	x.expect(x.do(d, ofAttempt(plainSet("late"), 2)), wire.Loading)
	if r := x.do(d, op("get")); string(r.Value) != "copied" {
		t.Errorf("the key has %+v", r)
	}
}
