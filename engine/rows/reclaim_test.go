package rows

import (
	"encoding/binary"
	"math/rand/v2"
	"testing"

	"shoal/engine/format"
	"shoal/internal/causal"
	"shoal/internal/wire"
)

// bench is a Memory with one partition, no sorted store and a clock that the test moves.
type bench struct {
	*Memory
	part *Part
	time int64
}

func newBench(budget int64) *bench {
	b := &bench{time: 1}
	b.Memory = New(nil, func() int64 { return b.time }, budget, MinLarge, 1)
	b.SetComplete(true)
	b.BeginSegment(1)
	b.part = b.Part(0)
	return b
}

func nameOfKey(key uint32) []byte {
	return format.AppendRow(nil, wire.Ref{Key: binary.BigEndian.AppendUint32(nil, key)})
}

func (b *bench) set(key uint32, size int) {
	row := causal.Row{}.Add(causal.Version{
		Dot: causal.Dot{Actor: 1, Seq: 1}, Kind: causal.KindString, Payload: make([]byte, size),
	})
	name := nameOfKey(key)
	b.Put(b.part, name, row, format.Sealed(name, row), b.Segment())
	b.Reclaim(2) // the row and its dot
}

// checkpoint starts a segment and marks all earlier ones as stored.
func (b *bench) checkpoint() {
	through := b.Segment()
	b.BeginSegment(through + 1)
	b.Spill(through)
	b.Spilled(through)
}

// pause lets time pass without writes until the slabs are tidy.
func (b *bench) pause() {
	b.Tend()
	for b.time += quietFor; b.Tend(); {
		b.time += 10
	}
}

// check compares the running totals with the slabs.
func (b *bench) check(t *testing.T) {
	t.Helper()
	var held, filled, live int64
	for _, s := range b.slabs.all {
		held, filled = held+int64(cap(s.buf)), filled+int64(len(s.buf))
	}
	for _, c := range b.part.cells {
		if c.slab != 0 {
			live += int64(len(b.slabs.at(c.slab, c.off)))
		}
	}
	if s := &b.slabs; s.held != held || s.live != live || s.garbage != filled-live ||
		b.cellBytes != int64(len(b.part.cells))*cellSize {
		t.Errorf("counted %d held, %d live, %d garbage; found %d, %d, %d", s.held, s.live, s.garbage, held, live,
			filled-live)
	}
}

func TestGarbageIsBoundedUnderLoadAndRemovedInAPause(t *testing.T) {
	for _, c := range []struct{ keys, budget, tolerated int }{{3000, 64 << 20, 8 << 20}, {30_000, 48 << 20, 8 << 20}} {
		b, rng := newBench(int64(c.budget)), rand.New(rand.NewPCG(1, 1))
		for key := range uint32(c.keys) {
			b.set(key, 1000)
		}
		for range 40_000 {
			b.set(rng.Uint32N(uint32(c.keys)), 1000)
			b.time++
			if b.Tend() {
				t.Fatal("the slabs are being tidied under load")
			}
			if b.slabs.garbage > int64(c.tolerated+4*slabBytes) {
				t.Fatalf("%d keys: %d bytes of garbage", c.keys, b.slabs.garbage)
			}
		}
		b.pause()
		if s := &b.slabs; s.held > s.live+s.live/25+5*slabBytes || b.part.Len() != c.keys {
			t.Errorf("%d keys: after a pause %d rows of %d bytes take %d", c.keys, b.part.Len(), s.live, s.held)
		}
		b.check(t)
	}
}

func TestLargeRowsDisplaceSmallOnesInTime(t *testing.T) {
	const budget = 8 << 20
	b := newBench(budget)
	for key := range uint32(100_200) {
		size, perCheckpoint := 32, uint32(10_000)
		if key >= 100_000 {
			size, perCheckpoint = 100_000, 10
		}
		if key%perCheckpoint == 0 {
			b.checkpoint()
		}
		b.set(key, size)
		if b.Used() > budget+6*slabBytes {
			t.Fatalf("%d bytes are in use after key %d", b.Used(), key)
		}
	}
	b.check(t)
}

func TestDeletedRowsLeaveMemory(t *testing.T) {
	const keys = 50_000
	for _, stored := range []bool{false, true} {
		b := newBench(256 << 20)
		for key := range uint32(keys) {
			b.set(key, 32)
		}
		if stored {
			b.checkpoint()
		}
		for key := range uint32(keys) {
			b.Remove(b.part, nameOfKey(key))
		}
		if stored {
			b.pause()
			if b.part.Len() != keys {
				t.Fatalf("%d of %d deletions are left for the checkpoint", b.part.Len(), keys)
			}
			b.checkpoint()
			b.Reclaim(keys)
		}
		b.pause()
		if b.part.Len() > keys/50 || b.Used() > 4*slabBytes {
			t.Errorf("stored %v: %d rows and %d bytes are left", stored, b.part.Len(), b.Used())
		}
		b.check(t)
	}
}

// A row that a checkpoint in progress may write needs a deletion, even if it was overwritten in between.
func TestADeletionIsKeptOnceACheckpointHasBegun(t *testing.T) {
	b := newBench(256 << 20)
	b.set(1, 32)
	b.set(2, 32)
	b.BeginSegment(2)
	b.Spill(1)
	b.set(2, 32)
	for key := uint32(1); key <= 2; key++ {
		b.Remove(b.part, nameOfKey(key))
		if rec := b.Peek(b.part, nameOfKey(key)); rec == nil || rec.Present() {
			t.Errorf("key %d has no deletion", key)
		}
	}
}
