package causal

import (
	"bytes"
	"cmp"
	"iter"
	"slices"

	"github.com/zeebo/xxh3"

	"shoal/internal/conflict"
)

// conflictKind returns the kind of a conflict between elements. ok is false if they always merge.
func (k Kind) conflictKind() (_ conflict.Kind, ok bool) {
	switch k {
	case KindHash:
		return conflict.Field, true
	case KindSortedSet:
		return conflict.Score, true
	case KindList:
		return conflict.Item, true
	}
	return 0, false
}

// elementConflict returns the conflict between the versions of one element at now.
func elementConflict(k Kind, name []byte, versions []element, now int64) (c Conflict, ok bool) {
	expired := func(x element) bool { return x.expiry != 0 && x.expiry <= now }
	versions = slices.DeleteFunc(slices.Clone(versions), expired)
	values := distinctValues(k, versions)
	if len(values) < 2 {
		return c, false
	}
	deadline := ttlOf(&versions[0], versions[1:]).deadline
	if deadline != 0 && deadline <= now {
		return c, false
	}
	c.Kind, _ = k.conflictKind()
	c.Element, c.versions = name, versions
	for _, x := range values {
		v := Version{Dot: x.dot, Kind: k, HLC: x.hlc, Expiry: cmp.Or(deadline, x.expiry), Payload: x.value}
		c.Rivals = append(c.Rivals, v)
	}
	return c, true
}

// distinctValues sorts the versions of one element from newest to oldest, and returns one for each different value.
// Increments with the same base are one value.
func distinctValues(k Kind, versions []element) (values []element) {
	slices.SortFunc(versions, func(a, b element) int {
		if a.newer(&b) {
			return -1
		}
		return 1
	})
	for i, x := range versions {
		if x.isChange() || slices.ContainsFunc(versions[:i], func(y element) bool { return x.addsTo(&y) }) {
			continue
		}
		x.value = together(k, x, versions[i+1:]).value
		if !slices.ContainsFunc(values, func(y element) bool { return bytes.Equal(x.value, y.value) }) {
			values = append(values, x)
		}
	}
	return values
}

// contested yields the names of a row's elements of a kind that may be in conflict, with their versions.
func contested(row Row, k Kind) iter.Seq2[[]byte, []element] {
	return func(yield func([]byte, []element) bool) {
		if _, ok := k.conflictKind(); !ok {
			return
		}
		if e := row.Elements; e != nil {
			conflictedElements(e, e.conflicts, yield)
		} else if repeatsName(row.Versions, k) {
			names, versions := byName(row.Versions, k)
			for _, name := range names {
				if list := versions[string(name)]; len(list) > 1 && !yield(name, list) {
					return
				}
			}
		}
	}
}

// contestedByWrite is contested, but may leave out the elements that the row's last write has not changed.
func contestedByWrite(row Row, k Kind) iter.Seq2[[]byte, []element] {
	e, s := row.Elements, row.since
	if e == nil || e.conflicts == 0 || s == nil || s.whole {
		return contested(row, k)
	}
	return func(yield func([]byte, []element) bool) {
		seen := map[string]bool{}
		for ; s != nil; s = s.before {
			for i := range s.put {
				name := s.put[i].name
				if list := rivalVersions(e, name); list != nil && !seen[string(name)] {
					seen[string(name)] = true
					if !yield(name, list) {
						return
					}
				}
			}
		}
	}
}

// versionFinder returns a function that gives at least those versions of an element that are in conflict.
func versionFinder(row Row, k Kind) func(name []byte) []element {
	if e := row.Elements; e != nil {
		return func(name []byte) []element {
			if e.kind != k {
				return nil
			}
			return rivalVersions(e, name)
		}
	}
	_, versions := byName(row.Versions, k)
	return func(name []byte) []element { return versions[string(name)] }
}

func byName(list []Version, k Kind) (names [][]byte, versions map[string][]element) {
	versions = map[string][]element{}
	for i := range list {
		if list[i].Kind == k && k.Element() {
			name, x := list[i].element()
			if versions[string(name)] == nil {
				names = append(names, name)
			}
			versions[string(name)] = append(versions[string(name)], x)
		}
	}
	return names, versions
}

// repeatsName is false if no two values of a kind have the same name. It runs on every write of a small collection, so
// it allocates nothing.
func repeatsName(versions []Version, k Kind) bool {
	var hashes [64]uint64
	n := 0
	for i := range versions {
		if v := &versions[i]; v.Kind == k && !v.IsFieldTTLChange() {
			name, _ := v.Element()
			hash := xxh3.Hash(name)
			if n == len(hashes) || slices.Contains(hashes[:n], hash) {
				return true
			}
			hashes[n], n = hash, n+1
		}
	}
	return false
}

// A large collection counts its elements that are in conflict, so that no write has to search its siblings.

// rivalVersions returns the versions of an element if they hold different values, and otherwise nil.
func rivalVersions(e *Elements, name []byte) []element {
	if _, ok := e.kind.conflictKind(); !ok {
		return nil
	}
	versions := e.siblingsOf(name)
	if !slices.ContainsFunc(versions, func(x element) bool { return !x.isChange() }) {
		return nil
	}
	var r scratch
	if newest, ok := e.named.Get(e.key(&r, name)); ok {
		versions = append(versions, e.read(newest))
	}
	if len(distinctValues(e.kind, versions)) < 2 {
		return nil
	}
	return versions
}

// uncountConflict precedes a change of an element's versions, and countConflict follows one that may leave several.

func uncountConflict(e *Elements, name []byte) {
	if e.conflicts > 0 && rivalVersions(e, name) != nil {
		e.conflicts--
	}
}

func countConflict(e *Elements, name []byte) {
	if e.siblings.Len() > 0 && rivalVersions(e, name) != nil {
		e.conflicts++
	}
}

// countAllConflicts sets the count of elements whose trees were built in bulk.
func countAllConflicts(e *Elements) {
	if _, ok := e.kind.conflictKind(); ok {
		conflictedElements(e, e.siblings.Len(), func([]byte, []element) bool {
			e.conflicts++
			return true
		})
	}
}

// conflictedElements yields up to most elements that are in conflict.
func conflictedElements(e *Elements, most int, yield func([]byte, []element) bool) {
	if most == 0 {
		return
	}
	var last []byte
	for entry := range e.siblings.From(0) {
		if x := e.read(entry.Value); x.isChange() {
			continue
		}
		key := entry.Key()
		if key = key[:len(key)-16]; bytes.Equal(key, last) {
			continue
		}
		last = bytes.Clone(key)
		if versions := rivalVersions(e, last[4:]); versions != nil {
			most--
			if !yield(last[4:], versions) || most == 0 {
				return
			}
		}
	}
}
