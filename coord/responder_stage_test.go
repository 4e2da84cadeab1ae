package coord

import (
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

func stringRow(d causal.Dot) causal.Row {
	return causal.Row{}.Add(causal.Version{Dot: d, Kind: causal.KindString, Payload: []byte("v")})
}

// The vote fails on the second row, when the first is already staged.
func TestARefusedCopyLeavesNothingForTheNextOne(t *testing.T) {
	x := newCluster(t)
	x.expect(x.do(a, plainSet("kept")), wire.OK)
	x.machines[b].Step(x.now, x.ids[c], []wire.Message{
		{Kind: wire.MsgWriteAll, ID: 1, Flags: wire.FlagConditional, ActorID: 99, Rows: []wire.KeyRow{
			{Key: []byte("{k}new"), Row: stringRow(causal.Dot{Actor: 99, Seq: 1})},
			{Key: []byte("k"), Row: stringRow(causal.Dot{Actor: 99, Seq: 2})},
		}},
		{Kind: wire.MsgWrite, ActorID: 98, Key: []byte("next"), Row: stringRow(causal.Dot{Actor: 98, Seq: 1})},
	})
	if rows := x.stores[b].rows; !rows["{k}new"].Empty() || len(rows["k"].Versions) != 1 || rows["next"].Empty() {
		t.Errorf("the rows are %+v", rows)
	}
}

// discardStore is a Store that keeps nothing, and so allocates nothing.
type discardStore struct {
	Store
	puts int
}

func (s *discardStore) Look(wire.Ref) (causal.Row, error)      { return causal.Row{}, nil }
func (s *discardStore) Put(wire.Ref, causal.Row, []causal.Dot) { s.puts++ }

func TestStoringTheCopyOfOneKeyAllocatesNothing(t *testing.T) {
	x := newCluster(t)
	m, store := x.machines[b], &discardStore{Store: x.stores[b]}
	m.store = store
	for _, flags := range []wire.Flags{0, wire.FlagConditional} {
		row := stringRow(causal.Dot{Actor: 99, Seq: 1})
		copies := []wire.Message{{Kind: wire.MsgWrite, ID: 1, Flags: flags, ActorID: 99, Key: []byte("k"), Row: row}}
		store.puts = 0
		allocs := testing.AllocsPerRun(100, func() {
			m.Step(x.now, x.ids[a], copies)
			m.Reset()
		})
		if allocs > 0 || store.puts != 101 {
			t.Errorf("flags %b: %v allocations per copy, %d copies stored", flags, allocs, store.puts)
		}
	}
}

// The first answer brings a flush and changes no row. The second is from an owner that has not heard of the flush.
func TestAReaderWithoutSpaceShowsNoFlushedValue(t *testing.T) {
	x, get, dot := newCluster(t), op("get"), causal.Dot{Actor: 99, Seq: 1}
	x.fillUp(b, true, true)
	p, flushed := &operation{op: &get}, causal.Upto(dot.Actor, dot.Seq)
	r := &x.machines[b].reader
	r.merge(p, &wire.Message{Kind: wire.MsgRow, Flags: wire.FlagFlushed, Clock: &flushed})
	r.merge(p, &wire.Message{Kind: wire.MsgRow, Row: stringRow(dot)})
	if rows, err := r.eval.rowsOf(p); err != nil || len(rows.one.Versions) > 0 {
		t.Errorf("the row is %+v, error %v", rows.one, err)
	}
}
