package causal

import (
	"bytes"
	"iter"
	"slices"

	"shoal/internal/conflict"
	"shoal/internal/tally"
)

// A row has a conflict where it holds concurrent writes of which reads show only one. Equal values, increments,
// HyperLogLogs, set members and the parts of a stream merge, and are no conflicts. Conflicts are only reported here:
// resolving one is an ordinary write, because a merge must stay commutative.

// FlagDeletes marks the tombstone of a command that a client sent to delete the key. Every later write drops that
// tombstone, so a value beside it is concurrent. Other tombstones only carry the dot of a removal.
const FlagDeletes = 1

// Conflict is a conflict in a row.
type Conflict struct {
	Kind    conflict.Kind
	Element []byte
	// Rivals begins with the one that reads show. The Payload of a string or an element is its value, with any
	// increments of that element. A collection or a counter is one version of its kind, without a Payload.
	Rivals []Version

	versions []element // of the element, newest first
}

// Conflicts yields the conflicts of a row at now (Unix ms): that of the whole key first, then those of the visible
// collection's elements. A paged row needs Try.
func (c Row) Conflicts(now int64) iter.Seq[Conflict] {
	return func(yield func(Conflict) bool) {
		shown := c.Visible(now)
		if shown == nil {
			return
		}
		if found, ok := keyConflict(c, shown, now); ok && !yield(found) {
			return
		}
		for name, versions := range contested(c, shown.Kind) {
			if found, ok := elementConflict(shown.Kind, name, versions, now); ok && !yield(found) {
				return
			}
		}
	}
}

// MayHaveConflict is true for every row that has a conflict from its last write on. It reads no page and does not
// depend on the time, so that rows can be counted by it, in any of their forms.
func (c *Row) MayHaveConflict() bool {
	if c.Elements != nil {
		return c.Elements.conflicts > 0 || deletion(c.Versions) != nil
	}
	return len(c.Versions) > 1 && flatMayHaveConflict(c)
}

func flatMayHaveConflict(row *Row) bool {
	var elements Kind // of the last one
	var text *Version
	values, counts, newest := 0, false, uint64(0)
	for i := range row.Versions {
		switch v := &row.Versions[i]; {
		case v.Kind == KindTombstone:
			continue
		case v.Kind == KindCount:
			counts = true
		case !v.Kind.Element():
			values, text = values+1, v
		case v.Kind != elements:
			values, elements = values+1, v.Kind
		}
		newest = max(newest, row.Versions[i].HLC)
	}
	switch deleted := deletion(row.Versions) != nil; {
	case values == 0:
		return false
	case values == 1 && text == nil && !counts:
		return deleted || hasRivalElements(*row, elements)
	case values == 1 && text != nil && !deleted && (!counts || IsNumber(PlainText(text))):
		return false
	}
	return hasConflictAt(*row, max(int64(newest>>16), longAgo)) // what had expired by then was no rival
}

func hasRivalElements(row Row, k Kind) bool {
	if _, ok := k.conflictKind(); !ok || !repeatsName(row.Versions, k) {
		return false
	}
	names, versions := byName(row.Versions, k)
	return slices.ContainsFunc(names, func(name []byte) bool {
		return len(distinctValues(k, versions[string(name)])) > 1
	})
}

func hasConflictAt(row Row, now int64) bool {
	for range row.Conflicts(now) {
		return true
	}
	return false
}

// PlainText returns the text of a string, without the increments that it has cancelled.
func PlainText(v *Version) []byte {
	if v.Kind != KindOverCounts {
		return v.Payload
	}
	var cancelled tally.Tally
	text, _ := cancelled.Join(v.Payload, 0)
	return text
}

// deletion returns the newest tombstone with FlagDeletes, or nil.
func deletion(versions []Version) (newest *Version) {
	for i := range versions {
		v := &versions[i]
		if v.IsDeletion() && v.Flags == FlagDeletes && (newest == nil || v.Compare(newest) > 0) {
			newest = v
		}
	}
	return newest
}

// keyConflict returns the conflict between whole values of a row, whose visible version is shown.
func keyConflict(row Row, shown *Version, now int64) (c Conflict, ok bool) {
	if len(row.Versions) < 2 && row.Elements == nil {
		return c, false
	}
	strings, collections := stringRivals(&row, now), collectionRivals(row, shown, now)
	c.Rivals = slices.Concat(strings, collections)
	if shown.Kind.Element() {
		c.Rivals = slices.Concat(collections, strings)
	}
	deleted := deletion(row.Versions)
	switch {
	case min(len(strings), 1)+len(collections) > 1:
		c.Kind = conflict.Type
	case len(strings) > 1:
		c.Kind = conflict.Value
	case deleted != nil && len(c.Rivals) == 1 && c.Rivals[0].Kind != KindCount: // a later INCR keeps the tombstone too
		c.Kind = conflict.Delete
	default:
		return Conflict{}, false
	}
	if deleted != nil {
		c.Rivals = append(c.Rivals, Version{Dot: deleted.Dot, Kind: KindTombstone, HLC: deleted.HLC})
	}
	return c, true
}

// stringRivals returns the different live strings of a row, newest first, and then its counter unless that adds to the
// first of them.
func stringRivals(row *Row, now int64) (rivals []Version) {
	var strings []Version
	var count *Version
	for i := range row.Versions {
		switch v := &row.Versions[i]; {
		case !row.Live(v, now):
		case v.isString():
			strings = append(strings, *v)
		case v.Kind == KindCount && (count == nil || v.HLC > count.HLC):
			count = v
		}
	}
	slices.SortFunc(strings, func(a, b Version) int { return b.Compare(&a) })
	for _, v := range strings {
		v.Kind, v.Payload = KindString, PlainText(&v)
		if !slices.ContainsFunc(rivals, func(x Version) bool { return mergeAsStrings(x.Payload, v.Payload) }) {
			rivals = append(rivals, v)
		}
	}
	if count != nil && (len(rivals) == 0 || !IsNumber(rivals[0].Payload)) {
		rivals = append(rivals, Version{Kind: KindCount, HLC: count.HLC, Expiry: row.ExpiryOf(count)})
	}
	return rivals
}

// IsNumber reports whether concurrent increments add to a string.
func IsNumber(text []byte) bool {
	_, ok := tally.OfText(text)
	return ok
}

func mergeAsStrings(a, b []byte) bool {
	return bytes.Equal(a, b) || IsHyperLogLog(a) && IsHyperLogLog(b)
}

// IsHyperLogLog reports whether a string has the header of the sparse form, or the header and size of the dense one.
func IsHyperLogLog(text []byte) bool {
	const headerSize, denseSize = 16, 12304
	return len(text) >= headerSize && string(text[:4]) == "HYLL" &&
		(text[4] == 1 || text[4] == 0 && len(text) == denseSize)
}

// collectionRivals returns one version for each type of live collection in a row, newest first.
func collectionRivals(row Row, shown *Version, now int64) (rivals []Version) {
	if row.Elements != nil {
		return []Version{{Kind: shown.Kind, HLC: shown.HLC, Expiry: shown.Expiry}}
	}
	for _, v := range row.ReadableAt(now).Versions {
		if !v.Kind.Element() || !v.Live(now) {
			continue
		}
		switch i := slices.IndexFunc(rivals, func(x Version) bool { return x.Kind == v.Kind }); {
		case i < 0:
			rivals = append(rivals, v)
		case v.Compare(&rivals[i]) > 0:
			rivals[i] = v
		}
	}
	slices.SortFunc(rivals, func(a, b Version) int { return b.Compare(&a) }) // the dots break ties, as for reads
	for i, v := range rivals {
		rivals[i] = Version{Kind: v.Kind, HLC: v.HLC, Expiry: v.Expiry}
	}
	return rivals
}

// NewConflicts returns up to most conflicts of the row after that have a rival which they lacked in the row before.
// The cost for a large collection depends on the elements that were written.
func NewConflicts(before, after Row, now int64, most int) (list []Conflict) {
	shown := after.Visible(now)
	if shown == nil {
		return nil
	}
	if c, ok := keyConflict(after, shown, now); ok {
		var old Conflict
		if was := before.Visible(now); was != nil {
			old, _ = keyConflict(before, was, now)
		}
		if c.extends(old) {
			list = append(list, c)
		}
	}
	earlier := versionFinder(before, shown.Kind)
	for name, versions := range contestedByWrite(after, shown.Kind) {
		if c, ok := elementConflict(shown.Kind, name, versions, now); ok {
			if old, _ := elementConflict(shown.Kind, name, earlier(name), now); c.extends(old) {
				list = append(list, c)
			}
		}
		if len(list) >= most {
			break
		}
	}
	return list
}

// extends reports whether c has a rival that old lacks. A TTL change makes no new rival.
func (c *Conflict) extends(old Conflict) bool {
	return slices.ContainsFunc(c.Rivals, func(v Version) bool {
		return !slices.ContainsFunc(old.Rivals, func(x Version) bool {
			return x.Kind == v.Kind && x.Source().Dot == v.Source().Dot
		})
	})
}
