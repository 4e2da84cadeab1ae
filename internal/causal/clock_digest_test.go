package causal

import "testing"

func clockWith(dots ...Dot) *Clock {
	var c Clock
	for _, d := range dots {
		c.Add(d)
	}
	return &c
}

// Nodes compare digests, so this value must never change.
func TestAClocksDigestIsFixed(t *testing.T) {
	if got := clockWith(Dot{7, 1}, Dot{7, 3}, Dot{9, 1}).Digest(); got != 0x39149385e007f5cf {
		t.Errorf("the digest is %#x", got)
	}
}

func TestADigestDependsOnlyOnTheDots(t *testing.T) {
	var all []Dot
	for i := range uint64(14) {
		all = append(all, Dot{Actor(1 + i%2), 1 + i/2})
	}
	seen := map[uint64]bool{}
	for set := range 1 << len(all) {
		var forward, backward Clock
		for i := range all {
			if set>>i&1 == 1 {
				forward.Add(all[i])
			}
			if k := len(all) - 1 - i; set>>k&1 == 1 {
				backward.Add(all[k])
			}
		}
		if d := forward.Digest(); d == 0 || seen[d] || d != backward.Digest() {
			t.Fatalf("the digest of %v is %#x, and %#x if it is built backward", forward, d, backward.Digest())
		}
		seen[forward.Digest()] = true
	}
}
