package coord

import (
	"fmt"
	"testing"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

func newImportingCluster(t *testing.T) *cluster {
	x := newCluster(t)
	for _, m := range x.machines {
		m.Install(x.now, m.ring.AtLevel(ring.Level3).WithImports(0, ring.OneDatabase(0)))
	}
	return x
}

func imported(op wire.Op) wire.Op {
	op.Importer = true
	return op
}

// The node of a client may not have the ring map that begins an import.
func TestCoordinatorsRefuseOtherWritesDuringAnImport(t *testing.T) {
	x := newImportingCluster(t)
	x.expect(x.do(d, imported(plainSet("v"))), wire.OK)
	for _, refused := range []wire.Op{
		plainSet("w"), {Code: wire.OpFlush}, {Code: types.Drop, Key: []byte("k")},
		{Code: types.Reclaim, Key: []byte("k"), Args: types.ReclaimArgs(x.now)},
		{Code: types.Evict, Key: []byte("k"), Args: [][]byte{x.mark("k")}},
	} {
		if r := x.do(d, refused); r.Err != types.ErrImporting {
			t.Errorf("operation %d: %+v", refused.Code, r)
		}
	}
	x.expect(x.do(d, imported(wire.Op{Code: wire.OpFlush})), wire.OK)
}

func TestTheImporterKeepsTheWallClock(t *testing.T) {
	x := newImportingCluster(t)
	if r := x.do(d, imported(op("xadd", "*", "f", "v"))); string(r.Value) != fmt.Sprint(x.now, "-0") {
		t.Errorf("XADD generates the ID %s at %d", r.Value, x.now)
	}
	x.do(d, imported(op("set", "v", "px", "500")))
	if r := x.do(d, op("pexpiretime")); r.Int != x.now+500 {
		t.Errorf("a TTL of 500 ms ends at %d, and it is %d", r.Int, x.now)
	}
	if ms := int64(x.machines[a].Eval.hlc >> 16); ms != x.now {
		t.Errorf("the hybrid clock shows %d at %d", ms, x.now)
	}
}

// An expired value is live for the importer, so its next write must replace it, and must not become its sibling.
func TestTheImporterReplacesAnExpiredValueThatItsCoordinatorLacked(t *testing.T) {
	x := newImportingCluster(t)
	x.down(a)
	x.expect(x.do(b, imported(op("set", "old", "pxat", "5000"))), wire.OK)
	for i := b; i <= d; i++ {
		x.machines[i].Up(x.ids[a])
		x.machines[a].Up(x.ids[i])
	}
	x.wait(2000)
	x.expect(x.do(a, imported(plainSet("new"))), wire.OK)
	if r := x.do(a, imported(op("siblings"))); r.Int != 1 {
		t.Errorf("the key has %d values", r.Int)
	}
}

func TestTheImportersWritesAreNotCombinedWithOthers(t *testing.T) {
	var c Combiner
	c.Add(1, []wire.Op{imported(op("rpush", "x"))})
	c.Add(2, []wire.Op{op("rpush", "y")})
	if _, ops := c.Batch(); len(ops) != 2 {
		t.Errorf("%d operations", len(ops))
	}
}

func TestStillWritesIgnoresLaterWrites(t *testing.T) {
	x := newImportingCluster(t)
	x.held[[2]int{d, a}] = true
	x.begin(d, imported(plainSet("v")))
	if m := x.machines[d]; !m.StillWrites(x.now) || m.StillWrites(x.now-1) {
		t.Error("a forwarded write must count from its arrival on")
	}
	x.wait(5000)
	if x.machines[d].StillWrites(x.now) {
		t.Error("a write counts after its deadline")
	}
}
