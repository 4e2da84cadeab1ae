package sim

import (
	"testing"

	"shoal/internal/wire"
)

// Reads of keys that were written while the disk was full can continue indefinitely, because they write nothing.
func TestReadsOnAFullDiskWriteNothing(t *testing.T) {
	for at := range 3 {
		h := newHistory(t, func(c *Config) { c.keys = 3 })
		full := h.owner(at)
		h.setFull(h.nodes[full], true)
		h.advance(h.now + 50)
		left := h.nodes[full].disk.left
		for i := range 10 * lastRoom {
			key := h.keys[i%3]
			written := h.doKey(h.owner(i%3), opSet, key)
			if r := h.doKey(full, opGet, key); string(r.result.Value) != written.value {
				t.Fatalf("owner %d is full and shows %q after %q", at, r.result.Value, written.value)
			}
		}
		if h.nodes[full].disk.left != left {
			t.Fatalf("owner %d is full and has written", at)
		}
		h.setFull(h.nodes[full], false)
		h.advance(h.now + 100)
		for _, key := range h.keys {
			if !h.oracle.keyEqual(key) {
				t.Fatalf("owner %d has room again and lacks what was written meanwhile", at)
			}
		}
		h.converge()
		h.holds()
	}
}

// Space is freed while an answer is in flight to a read that began on the full disk. The row that the read uses then
// differs from the one that the clock describes.
func TestRoomComesBackDuringARead(t *testing.T) {
	h := newHistory(t, func(c *Config) { c.hedge = 50 })
	a, b, c := h.owner(0), h.owner(1), h.owner(2)
	h.setFull(h.nodes[b], true)
	h.advance(h.now + 20)
	h.do(a, opSet)
	h.slow(b, c, 500)
	h.slow(c, b, 500)
	read := h.begin(b, opVGet) // a has answered, c has not
	h.advance(h.now + 100)
	h.setFull(h.nodes[b], false)
	h.advance(h.now + 50)
	h.do(a, opSet)
	h.advance(h.now + 1000)
	h.holds()
	if !read.done || read.status != wire.OK {
		t.Fatalf("status %d", read.status)
	}
	if r := h.do(c, opVGet); len(r.siblings) != 1 {
		t.Fatalf("%d values", len(r.siblings))
	}
}

// An owner's disk fills up while it has forwarded a write to a large collection. The postponed copy of the previous
// write is in flight too. The owner then lacks that previous write, and has space only for writes that clients wait
// for.
func TestAWriteUnderWayEndsOnAFullDisk(t *testing.T) {
	h := newHistory(t, func(c *Config) { c.elements, c.grown, c.fulls, c.faults = true, true, true, false })
	a, b := h.owner(0), h.owner(1)
	put := func(name string) *operation {
		as := h.collectionAt(h.keys[0])
		op := h.onCollection(as.add, h.keys[0])
		return op.with(as.put(name, op.value))
	}
	h.finish(a, put("old"))
	h.advance(h.now + 10)
	h.slow(a, b, 50)
	h.finish(a, put("before"))
	last := put("last")
	h.start(b, last)
	h.advance(h.now + 10)
	h.setFull(h.nodes[b], true)
	h.advance(h.now + 200)
	h.holds()
	if !last.done || last.status != wire.OK {
		t.Fatalf("ended: %v, status %d", last.done, last.status)
	}
	if row := h.nodes[b].disk.live[0].rows[h.keys[0]]; row.Flat().Find(last.facts[0].dot) == nil {
		t.Fatal("acknowledged, and one owner alone is sure to have it")
	}
}
