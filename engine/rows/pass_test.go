package rows

import (
	"encoding/binary"
	"math/rand/v2"
	"testing"

	"shoal/engine/format"
	"shoal/internal/causal"
)

// pinnedBy returns the bytes of the slabs that an index refers to and the Memory has freed.
func (b *bench) pinnedBy(x index) (bytes int64) {
	if x.slabs == nil {
		return 0
	}
	for id, s := range x.slabs.all {
		if now := b.slabs.all[id].buf; len(s.buf) > 0 && (len(now) == 0 || &now[0] != &s.buf[0]) {
			bytes += int64(cap(s.buf))
		}
	}
	return bytes
}

func keyOf(rec Record) uint32 {
	ref, _ := format.ParseRow(rec.Name())
	return binary.BigEndian.Uint32(ref.Key)
}

// step reads up to n rows of a pass, and reports whether it has ended.
func (b *bench) step(x *Pass, n int, visit func(Record)) (done bool) {
	x.Resume(b.part)
	for range n {
		rec, _ := x.Next()
		if rec == nil {
			return true
		}
		visit(rec)
	}
	return false
}

// While all rows are overwritten, a pass visits each once. It shows their old state only if the budget has room.
func TestAPassPinsOnlyWhatTheBudgetCanSpare(t *testing.T) {
	const keys, oldSize, newSize = 20_000, 1000, 1010
	for _, c := range []struct {
		budget int64
		fixed  bool
	}{{100 << 20, true}, {28 << 20, false}} {
		b, random := newBench(c.budget), rand.New(rand.NewPCG(1, 2))
		for key := range uint32(keys) {
			b.set(key, oldSize)
		}
		x, visits, newer := b.Pass(b.part), map[uint32]int{}, 0
		visit := func(rec Record) {
			visits[keyOf(rec)]++
			if row, _ := x.Decode(nil, rec.Value()); len(row.Versions[0].Payload) == newSize {
				newer++
			}
		}
		for added := uint32(keys); !b.step(x, 1+random.IntN(50), visit); added++ {
			for range 100 {
				b.set(random.Uint32N(keys), newSize)
			}
			b.set(added, 1)
			b.Tend()
			if pinned := b.pinnedBy(x.index); pinned > max(c.budget-b.Used(), c.budget/16) {
				t.Fatalf("budget %d: %d bytes are pinned beside %d", c.budget, pinned, b.Used())
			}
		}
		for key := range uint32(keys) {
			if visits[key] != 1 || !x.Has(nameOfKey(key)) {
				t.Fatalf("budget %d: key %d was visited %d times", c.budget, key, visits[key])
			}
		}
		if c.fixed != (newer == 0) || len(b.fixedPasses) > 0 {
			t.Errorf("budget %d: %d rows in a later state, %d passes left", c.budget, newer, len(b.fixedPasses))
		}
	}
}

// Otherwise a walk would go on to show the sorted store's copy of the row.
func TestAPassRemembersADeletion(t *testing.T) {
	b := newBench(100 << 20)
	b.set(1, 1)
	b.checkpoint()
	b.Remove(b.part, nameOfKey(1))
	x := b.Pass(b.part)
	b.step(x, 1, func(Record) { t.Error("the deleted row is shown") })
	if !x.Has(nameOfKey(1)) {
		t.Error("the pass has not met the deletion")
	}
}

func TestAnAbandonedPassIsReleased(t *testing.T) {
	b := newBench(100 << 20)
	b.set(1, 1)
	x := b.Pass(b.part)
	b.time += pinKept + 1
	b.Tend()
	if len(b.fixedPasses) > 0 || x.slabs != nil {
		t.Error("the pass still pins memory")
	}
	rows := 0
	if !b.step(x, 2, func(Record) { rows++ }) || rows != 1 {
		t.Errorf("the pass continues with %d rows", rows)
	}
}

func TestANameSetGrows(t *testing.T) {
	s := newNameSet(0)
	for key := range uint32(10_000) {
		if name := nameOfKey(key); s.has(name) || !s.add(name) || s.add(nameOfKey(key/2)) {
			t.Fatalf("wrong answer at key %d", key)
		}
	}
}

// setCollection writes a large collection.
func (b *bench) setCollection(key uint32) {
	var row causal.Row
	for i := range uint32(2 * MinLarge) {
		row = row.Add(causal.Version{
			Dot: causal.Dot{Actor: 1, Seq: uint64(i + 1)}, Kind: causal.KindSet,
			Payload: binary.BigEndian.AppendUint32(nil, i),
		})
	}
	b.Put(b.part, nameOfKey(key), b.StoredForm(row), nil, b.Segment())
}

func TestADirtySnapshotPinsNoRowsThatTheSortedStoreHas(t *testing.T) {
	const keys, dirty, collection = 20_000, 1000, 30_000
	b := newBench(100 << 20)
	b.setCollection(collection + 1)
	for key := range uint32(keys) {
		b.set(key, 1000)
	}
	b.checkpoint()
	for key := range uint32(dirty) {
		b.set(key, 1000)
	}
	b.Remove(b.part, nameOfKey(keys-1))
	b.setCollection(collection)
	x := b.DirtySnapshot(b.part)
	for key := range uint32(keys) {
		b.set(key, 1)
	}
	b.setCollection(collection)
	if pinned := b.pinnedBy(x.index); pinned > dirty*1100+2*slabBytes || x.slabs.large.list[0] != nil {
		t.Errorf("%d bytes are pinned, or a clean collection", pinned)
	}
	found := 0
	for rec := x.Next(); rec != nil; rec = x.Next() {
		row, err := x.Decode(nil, rec.Value())
		if key := keyOf(rec); err == nil &&
			(key < dirty && len(row.Versions[0].Payload) == 1000 || key == collection && row.HasTrees()) {
			found++
		}
	}
	if found != dirty+1 || !x.Has(nameOfKey(keys-1)) {
		t.Errorf("the snapshot has %d of the dirty rows, or lacks the deletion", found)
	}
}
