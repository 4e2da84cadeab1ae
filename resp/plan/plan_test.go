package plan

import (
	"bytes"
	"reflect"
	"slices"
	"testing"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

func op(name, key string, args ...string) wire.Op {
	o := wire.Op{Code: types.Named(name), Key: []byte(key)}
	for _, arg := range args {
		o.Args = append(o.Args, []byte(arg))
	}
	return o
}

func TestSessionMakesOneOperationPerKey(t *testing.T) {
	s := Session{DB: 3, ReadOnly: true}
	for line, want := range map[string][]wire.Op{
		"get a":        {op("get", "a")},
		"mset a 1 b 2": {op("mset", "a", "1"), op("mset", "b", "2")},
		"rename a b":   {op("rename", "a", "a", "b")},
	} {
		call := bytes.Fields([]byte(line))
		p, errText := s.Plan(types.Named(string(call[0])).Command(), call)
		if errText != "" || p.Len() != len(want) {
			t.Fatalf("%s: %d steps, error %q", line, p.Len(), errText)
		}
		for i, w := range want {
			got := s.Op(&p, i)
			if got.Code != w.Code || !bytes.Equal(got.Key, ring.InDatabase(3, w.Key)) ||
				!slices.EqualFunc(got.Args, w.Args, bytes.Equal) || got.ReadOne == w.Code.Write() {
				t.Errorf("%s: step %d is %+v", line, i, got)
			}
		}
	}
}

// SORT would otherwise split a transaction that is atomic in those databases.
func TestSortLeavesItsSlotOnlyInMergingDatabase0(t *testing.T) {
	sort, call := types.Named("sort").Command(), bytes.Fields([]byte("SORT ids BY w*"))
	for session, want := range map[Session]bool{{}: true, {DB: 1}: false, {Strong: true}: false} {
		if got := session.ComputesOtherSlots(sort, call); got != want {
			t.Errorf("%+v: %v, want %v", session, got, want)
		}
	}
}

func TestTransactionGroupsBySlot(t *testing.T) {
	var tx Transaction
	tx.Watch([]WatchedKey{{Key: []byte("{b}watched")}})
	for _, o := range []wire.Op{
		op("set", "{a}1", "v"), op("get", "{b}1"), op("get", "{b}1"), op("set", "{a}2", "v"),
		op("vget", "{a}1"), op("get", "{a}1"),
	} {
		tx.Add(o)
	}
	want := []Step{{1, false}, {0, false}, {0, true}, {1, false}, {2, false}, {3, false}}
	if !reflect.DeepEqual(tx.Steps, want) {
		t.Errorf("steps are %v, want %v", tx.Steps, want)
	}
	for from, want := range map[int]int{0: 2, 2: 3, 3: 4} {
		if got := tx.BatchEnd(from, 100, 1<<20, 100); got != want {
			t.Errorf("the batch from unit %d ends at %d, want %d: units of one slot must not overlap", from, got, want)
		}
	}
}
