package sorted

import (
	"sync"

	"shoal/engine/format"
	"shoal/ring"
)

// Divide returns n Stores of the same open database, for callers that each have their own partitions. Each begins with
// all holes. The Stores of an earlier call must no longer be used. From then on, x reads no rows, and its Corruption
// counts the corrupt blocks.
func (x *Store) Divide(n int) []*Store {
	x.holes.divide(n)
	x.claims.reset()
	stores := make([]*Store, n)
	for i := range stores {
		stores[i] = x.newStore(i)
	}
	return stores
}

func (d *database) newStore(index int) *Store {
	x := &Store{database: d, index: index, Holes: Holes{&d.holes, index}}
	x.Hidden.ingests = &x.ingests
	return x
}

// Claim notes that a partition belongs to this Store. The tables of the others then do not reach across it, or Pebble
// would count the layers of all Stores for each of them.
func (x *Store) Claim(p ring.Partition) { x.claims.add(p, x.index) }

// claims records which Store has a partition. It is safe for concurrent use.
type claims struct {
	mu     sync.Mutex
	holder []uint8 // by partition: the index of its Store plus 1; 0: none
}

func (c *claims) reset() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.holder = nil
}

func (c *claims) add(p ring.Partition, index int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if n := int(p) + 1 - len(c.holder); n > 0 {
		c.holder = append(c.holder, make([]uint8, n)...)
	}
	c.holder[p] = uint8(index + 1)
}

// prefix is the keyspace and the partition of a name.
type prefix [3]byte

// separate reports whether another Store than index may have names between those of two prefixes.
func (c *claims) separate(from, to prefix, index int) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	between := c.holder
	if from[0] == to[0] {
		between = between[:min(len(between), int(format.PartitionOf(to[:])))]
		between = between[min(len(between), int(format.PartitionOf(from[:]))):]
	}
	for _, holder := range between {
		if holder != 0 && int(holder) != index+1 {
			return true
		}
	}
	return false
}
