package causal

import "math"

// Due is when the row can first be reaped of something: unix ms, 0: now, math.MaxInt64: not as it is. A large
// collection is reaped as a whole: what is over beside its elements goes with the next write. What says when elements
// end stays as long as one of them.
func (c Row) Due() int64 {
	first, ending, elements := int64(math.MaxInt64), false, false
	if c.Elements != nil {
		if at := c.Elements.Expiry(); at != 0 {
			return at
		}
		return first
	}
	if len(c.Versions) == 0 {
		return 0
	}
	for i := range c.Versions {
		v := &c.Versions[i]
		if v.Ending() {
			ending = true
			continue
		}
		if v.Kind == KindTombstone {
			return 0
		}
		if elements = elements || v.Kind.Element(); v.Expiry != 0 {
			first = min(first, v.Expiry)
		}
	}
	if ending && !elements {
		return 0
	}
	return first
}

// SkewBound is by how many ms the wall clock of a node that coordinates or reaps differs from most others' at most. So
// twice as long after its end a version has ended for everybody.
const SkewBound = 500
