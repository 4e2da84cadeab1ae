package coord

import (
	"strings"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// patched returns a cluster whose key holds a string of that many bytes, which was changed in place.
func patched(t *testing.T, size int) *cluster {
	x := newCluster(t)
	for _, m := range x.machines {
		m.Eval.runner.Rules.Level = ring.Level3
	}
	x.expect(x.do(a, plainSet(strings.Repeat("v", size))), wire.OK)
	x.expect(x.do(a, op("setrange", "0", "first")), wire.OK)
	x.bytes = 0
	return x
}

// agree checks that owners hold the same bytes as A.
func (x *cluster) agree(owners ...int) {
	x.t.Helper()
	for _, at := range owners {
		if string(x.stores[at].rows["k"].Append(nil)) != string(x.stores[a].rows["k"].Append(nil)) {
			x.t.Fatalf("owner %d holds another row", at)
		}
	}
}

func TestAWriteToALargeStringSendsTheSameForAnySize(t *testing.T) {
	for _, size := range []int{20_000, 200_000} {
		x := patched(t, size)
		for _, o := range []wire.Op{
			op("setbit", "99999", "1"), op("setrange", "3000", "new"), op("append", "tail"), op("expire", "100"),
			op("persist"), op("bitfield", "incrby", "u16", "80", "3"), op("strlen"), op("getrange", "5", "9"),
			groupOp(nil, "append k more", "getbit k 9", "expire k 100"),
		} {
			for _, at := range []int{a, b, d} {
				x.bytes = 0
				x.expect(x.do(at, o), wire.OK)
				x.agree(b, c)
				if x.bytes > 1000 {
					t.Errorf("command %d at node %d sends %d bytes for a string of %d", o.Code, at, x.bytes, size)
				}
			}
		}
	}
}

// missPatch leaves B without the last patch, and takes C down.
func (x *cluster) missPatch() {
	row, clock := x.stores[b].rows["k"], x.stores[b].replica.Clock.Clone()
	x.expect(x.do(a, op("append", "missed")), wire.OK)
	x.stores[b].rows["k"], x.stores[b].replica.Clock = row, clock
	x.down(c)
	x.bytes = 0
}

func TestAReadOfALargeStringWaitsForTheMissingPatch(t *testing.T) {
	x := patched(t, 20_000)
	x.missPatch()
	x.machines[b].Buffer.Fetch = func(int64, ring.Partition, ring.NodeID) bool { return true }
	id := x.begin(a, op("strlen"))
	x.expectOpen(id)
	x.stores[b].rows["k"] = x.stores[a].rows["k"]
	x.stores[b].replica.Clock.Union(&x.stores[a].replica.Clock)
	x.wait(10)
	x.ends(id, wire.OK)
	if x.done[id].Int != 20_006 || x.bytes > 1000 {
		t.Errorf("the length is %d, after %d bytes were sent", x.done[id].Int, x.bytes)
	}
}

func TestAnOwnerWithoutTheBaseOfAPatchGetsTheRow(t *testing.T) {
	x := patched(t, 20_000)
	x.missPatch()
	x.expect(x.do(a, op("append", "next")), wire.OK)
	x.agree(b)
}

// B has seen the base, so no sync can bring it back. It does not wait for one.
func TestAPatchOfAReplacedBaseBecomesASibling(t *testing.T) {
	x := patched(t, 20_000)
	s := x.stores[b]
	base, rival := s.rows["k"], causal.Version{Dot: s.replica.Next(), Kind: causal.KindString, Payload: []byte("rival")}
	s.Put(wire.Ref{Key: []byte("k")}, base.Discard(base.Context()).Add(rival), []causal.Dot{rival.Dot})
	x.machines[b].Buffer.Fetch = func(int64, ring.Partition, ring.NodeID) bool { return true }
	x.machines[a].View.markLagging(x.ids[b]) // so that A reads from C
	x.expect(x.do(a, op("append", "patch")), wire.OK)
	if row := s.rows["k"]; len(row.Versions) != 2 || row.Bytes() != 20_000+len("patch")+len("rival") {
		t.Errorf("B holds %d versions of %d bytes", len(row.Versions), row.Bytes())
	}
}

// A hint is a full row, because a fallback has no base.
func TestAPatchIsHintedInFull(t *testing.T) {
	x := patched(t, 20_000)
	x.down(b)
	x.down(c)
	x.expect(x.do(a, op("append", "hinted")), wire.OK)
	if hint := x.stores[d].hints["k"]; string(hint.Append(nil)) != string(x.stores[a].rows["k"].Append(nil)) {
		t.Errorf("the hint has %d bytes", hint.Bytes())
	}
}
