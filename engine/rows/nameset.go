package rows

import (
	"hash/maphash"
	"math/bits"
)

// nameSet is a set of rows' names that takes about 11 bytes for each. It stores only hashes of 64 bits, with a random
// seed. Among a million names, it mistakes one for another about once in 30 million sets.
type nameSet struct {
	seed   maphash.Seed
	hashes []uint64 // open addressing; 0: empty
	n      int
}

// newNameSet returns a set with room for the expected number of names.
func newNameSet(expected int) nameSet {
	return nameSet{seed: maphash.MakeSeed(), hashes: make([]uint64, max(leastCells, expected*4/3))}
}

// add adds a name, and reports whether it is new.
func (s *nameSet) add(name []byte) bool {
	if s.n >= len(s.hashes)*7/8 {
		s.grow()
	}
	hash := s.hash(name)
	place := s.find(hash)
	if *place != 0 {
		return false
	}
	*place = hash
	s.n++
	return true
}

func (s *nameSet) has(name []byte) bool { return *s.find(s.hash(name)) != 0 }

func (s *nameSet) hash(name []byte) uint64 { return max(1, maphash.Bytes(s.seed, name)) }

// find returns the place of a hash, or the empty one where it belongs.
func (s *nameSet) find(hash uint64) *uint64 {
	i, _ := bits.Mul64(hash, uint64(len(s.hashes)))
	for s.hashes[i] != 0 && s.hashes[i] != hash {
		i++
		if i == uint64(len(s.hashes)) {
			i = 0
		}
	}
	return &s.hashes[i]
}

func (s *nameSet) grow() {
	old := s.hashes
	s.hashes = make([]uint64, len(old)*3/2)
	for _, hash := range old {
		if hash != 0 {
			*s.find(hash) = hash
		}
	}
}
