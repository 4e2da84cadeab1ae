package causal

import "math/bits"

// Digest returns a hash of the clock's dots, which is never 0. It is part of the peer protocol.
func (c *Clock) Digest() uint64 {
	var h uint64
	if c.horizon != 0 {
		h = fold(h, uint64(c.horizon))
	}
	for e := range c.Entries() {
		if e.Base == 0 && len(e.Above) == 0 {
			continue
		}
		h = fold(fold(h, uint64(e.Actor)), e.Base)
		for _, r := range e.Above {
			h = fold(fold(h, r.From), r.To)
		}
		h = fold(h, uint64(len(e.Above)))
	}
	return max(h, 1)
}

// fold mixes a number into a hash.
func fold(h, x uint64) uint64 {
	hi, lo := bits.Mul64(h^x^0x2d358dccaa6c78a5, 0x9e3779b97f4a7c15)
	return hi ^ lo
}
