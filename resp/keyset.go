package resp

import (
	"bytes"
	"hash/maphash"

	"shoal/internal/wire"
)

// keySet is the set of keys in the open batch: an open-addressing hash table of indexes into ops, which is cleared by
// incrementing its generation.
type keySet struct {
	slots []keySlot
	gen   uint32
	n     int
}

type keySlot struct {
	gen  uint32
	hash uint32
	idx  int32 // of the first operation on the key
	last int32 // of the last one that is executed
}

var keySeed = maphash.MakeSeed()

func hashKey(key []byte) uint32 { return uint32(maphash.Bytes(keySeed, key)) }

// find returns the slot of the key, whose hash is h, or nil. It is valid until the next put.
func (k *keySet) find(ops []wire.Op, key []byte, h uint32) *keySlot {
	if k.n == 0 {
		return nil
	}
	mask := uint32(len(k.slots) - 1)
	for i := h & mask; k.slots[i].gen == k.gen; i = (i + 1) & mask {
		if s := &k.slots[i]; s.hash == h && bytes.Equal(ops[s.idx].Key, key) {
			return s
		}
	}
	return nil
}

// put adds the operation with index i, whose key is not in yet and has the hash h.
func (k *keySet) put(i int, h uint32) {
	if 2*(k.n+1) > len(k.slots) {
		k.widen()
	}
	k.set(keySlot{hash: h, idx: int32(i), last: int32(i)})
}

func (k *keySet) set(s keySlot) {
	mask := uint32(len(k.slots) - 1)
	at := s.hash & mask
	for k.slots[at].gen == k.gen {
		at = (at + 1) & mask
	}
	s.gen = k.gen
	k.slots[at] = s
	k.n++
}

func (k *keySet) widen() {
	old, gen := k.slots, k.gen
	k.slots = make([]keySlot, max(64, 2*len(old)))
	k.gen, k.n = 1, 0
	for _, s := range old {
		if s.gen == gen && gen != 0 {
			k.set(s)
		}
	}
}

func (k *keySet) clear() {
	if k.n == 0 {
		return
	}
	k.n = 0
	k.gen++
	if k.gen == 0 { // wrapped: old marks would look new
		clear(k.slots)
		k.gen = 1
	}
}
