package causal

import "slices"

// counter identifies the versions of an element whose increments add up.
type counter struct {
	kind Kind
	name string
	base Dot
}

// FoldIncrements replaces the incremented versions of each element with plain versions of their sums. Versions with the
// same base become one, in the place of the last. The versions must be in the order of Version.Compare, and come from
// FoldFieldTTLs.
func FoldIncrements(versions []Version) []Version {
	if !slices.ContainsFunc(versions, func(v Version) bool { return v.Kind.Element() && v.hasRecord() }) {
		return versions
	}
	left := map[counter]int{}
	for i := range versions {
		if id, _, ok := versions[i].counter(); ok {
			left[id]++
		}
	}
	out, earlier := make([]Version, 0, len(versions)), map[counter][]element{}
	for _, v := range versions {
		if id, x, ok := v.counter(); ok {
			left[id]--
			if left[id] > 0 {
				earlier[id] = append(earlier[id], x)
				continue
			}
			sum := together(v.Kind, x, earlier[id]).value
			v.Payload = CountedPayload([]byte(id.name), ValueRecord(x.ownTTL().deadline), sum)
		}
		out = append(out, v)
	}
	return out
}

// counter returns the counter that an incremented element belongs to. ok is false for any other version.
func (v *Version) counter() (id counter, x element, ok bool) {
	if !v.Kind.Element() || !v.hasRecord() {
		return id, x, false
	}
	name, x := v.element()
	sum := x.sum()
	return counter{v.Kind, string(name), baseOf(sum)}, x, sum != nil
}
