package causal

import (
	"encoding/binary"
	"iter"
	"slices"

	"shoal/internal/btree"
)

// An expired hash field stays in its row until a write removes it. Until then, readers must hide it. In a large hash,
// the index orders the fields that have a TTL by deadline, so the expired ones are its first entries.

// Deadlines summarizes the field TTLs of a hash, in Unix ms. It is zero for any other row.
type Deadlines struct {
	First int64 // when the first field expires
	Last  int64 // when the last field expires; 0 if one has no TTL
}

// AllBy reports whether all fields have expired at now.
func (d Deadlines) AllBy(now int64) bool { return d.Last != 0 && d.Last <= now }

// AnyBy reports whether a field has expired at now.
func (d Deadlines) AnyBy(now int64) bool { return d.First != 0 && d.First <= now }

// Deadlines returns the deadlines of a row's fields. It loads no page.
func (c Row) Deadlines() Deadlines {
	if c.Elements != nil {
		return c.Elements.Fields().Deadlines()
	}
	return flatDeadlines(c.Versions, 0)
}

// DeadlineAfter returns the earliest deadline of a flat row's fields that is later than a time, or 0 if there is none.
func (c Row) DeadlineAfter(then int64) (first int64) {
	for _, m := range timedFields(c.Versions, 0) {
		if at := m.Deadline(); at > then && (first == 0 || at < first) {
			first = at
		}
	}
	return first
}

// flatDeadlines considers the versions whose key has not expired at now.
func flatDeadlines(versions []Version, now int64) (d Deadlines) {
	lasting := false
	for _, m := range timedFields(versions, now) {
		switch at := m.Deadline(); {
		case at == 0:
			lasting = true
		case d.First == 0:
			d = Deadlines{at, at}
		default:
			d = Deadlines{min(d.First, at), max(d.Last, at)}
		}
	}
	if lasting {
		d.Last = 0
	}
	return d
}

func hasFieldTTLs(versions []Version) bool {
	for i := range versions {
		if versions[i].HasFieldTTL() {
			return true
		}
	}
	return false
}

// timedFields merges each field whose key has not expired at now. It returns nil if no version states a field TTL.
func timedFields(versions []Version, now int64) []namedField {
	if !hasFieldTTLs(versions) {
		return nil
	}
	var fields []namedField
	index := map[string]int{}
	for i := range versions {
		if v := &versions[i]; v.Kind == KindHash && v.Live(now) {
			name, _ := v.Element()
			at, ok := index[string(name)]
			if !ok {
				at, index[string(name)], fields = len(fields), len(fields), append(fields, namedField{name: name})
			}
			fields[at].versions = append(fields[at].versions, *v)
		}
	}
	for i := range fields {
		fields[i].Merged = MergeElement(fields[i].versions)
	}
	return fields
}

type namedField struct {
	Merged
	name     []byte
	versions []Version
}

// withoutExpiredHash returns versions without those of a hash whose fields have all expired at now.
func withoutExpiredHash(versions []Version, now int64) []Version {
	if beforeAllDeadlines(versions, now) || !flatDeadlines(versions, now).AllBy(now) {
		return versions
	}
	return slices.DeleteFunc(slices.Clone(versions), func(v Version) bool { return v.Kind == KindHash })
}

// beforeAllDeadlines reports whether a hash has a value, and no version states a deadline up to now. That is the usual
// case, which needs no merging.
func beforeAllDeadlines(versions []Version, now int64) (hasValue bool) {
	for i := range versions {
		if v := &versions[i]; v.Kind == KindHash {
			_, x := v.element()
			if at := x.ownTTL().deadline; at != 0 && at <= now {
				return false
			}
			hasValue = hasValue || x.isValueAt(now)
		}
	}
	return hasValue
}

// ExpiredFields returns the dots of all versions of a flat row's fields that have expired at now, and how many of these
// fields had a value.
func ExpiredFields(versions []Version, now int64) (dots []Dot, fields int) {
	for _, f := range timedFields(versions, 0) {
		if !f.Expired(now) {
			continue
		}
		for i := range f.versions {
			dots = append(dots, f.versions[i].Dot)
		}
		if !f.shown.isChange() {
			fields++
		}
	}
	return dots, fields
}

// FoldFieldTTLs prepares versions for being written again under other dots and timestamps, which TTL changes depend on.
// It puts each field's TTL into its values, and omits TTL changes and the fields that have expired at now.
func FoldFieldTTLs(versions []Version, now int64) []Version {
	fields := timedFields(versions, now)
	if fields == nil {
		return versions
	}
	deadlines := make(map[string]int64, len(fields))
	for i := range fields {
		deadlines[string(fields[i].name)] = fields[i].Deadline()
	}
	out := make([]Version, 0, len(versions))
	for _, v := range versions {
		if v.Kind == KindHash {
			name, x := v.element()
			at := deadlines[string(name)]
			if x.isChange() || at != 0 && at <= now {
				continue
			}
			v.Payload = CountedPayload(name, fieldTTL{deadline: at}.record(x.sum()), x.value)
		}
		out = append(out, v)
	}
	return out
}

// Fields gives access to the field TTLs of a large hash.
type Fields struct{ e *Elements }

// Fields returns the field TTLs of a large collection. Only a hash has any.
func (e *Elements) Fields() Fields { return Fields{e} }

// Deadlines returns when the fields expire. It loads no page.
func (f Fields) Deadlines() Deadlines {
	d := f.e.deadlines
	if d.Last != 0 && f.e.ranked.Len() < f.e.named.Len() {
		d.Last = 0
	}
	return d
}

// Deadline returns when a field expires, or 0 if it has no TTL or does not exist.
func (f Fields) Deadline(name []byte) int64 {
	if f.e.deadlines.First == 0 {
		return 0
	}
	var r scratch
	b, ok := f.e.named.Get(f.e.key(&r, name))
	if !ok {
		return 0
	}
	return f.deadlineOf(name, b)
}

// deadlineOf is Deadline, given the field's newest version.
func (f Fields) deadlineOf(name, newest []byte) int64 {
	x := f.e.read(newest)
	return ttlOf(&x, f.e.siblingsOf(name)).deadline
}

// CountExpired returns the number of fields that have expired at now.
func (f Fields) CountExpired(now int64) int {
	if !f.e.deadlines.AnyBy(now) {
		return 0
	}
	var r scratch
	return f.e.ranked.Rank(deadlineKey(&r, nil, now+1))
}

// Expired yields the fields that have expired at now, earliest first, and whether each had a value.
func (f Fields) Expired(now int64) iter.Seq2[[]byte, bool] {
	return func(yield func([]byte, bool) bool) {
		if !f.e.deadlines.AnyBy(now) {
			return
		}
		for x := range f.e.ranked.From(0) {
			at := deadlineOfEntry(&x)
			if at > now || !yield(x.Tail(min(deadlineBytes, x.KeyLen())), at != orphaned) {
				return
			}
		}
	}
}

// Change adds the version v, which gives an existing field a deadline, or none for 0. It replaces earlier TTL changes.
// The elements must come from Edit.
func (f Fields) Change(name []byte, v Version, deadline int64) {
	m := f.e.MergedAt(name)
	for _, x := range f.e.siblingsOf(name) {
		if x.isChange() {
			f.e.remove(name, x.dot)
		}
	}
	var r scratch
	f.e.join(f.e.key(&r, name), name, &element{v.Dot, v.HLC, v.Expiry, m.ChangeRecord(deadline), nil})
}

// A field's key in the index is its big-endian deadline followed by its name.
const deadlineBytes = 8

// deadlineKey returns the index key of a field, or nil for a deadline of 0. It may alias r.
func deadlineKey(r *scratch, name []byte, deadline int64) []byte {
	if deadline == 0 {
		return nil
	}
	return append(binary.BigEndian.AppendUint64(r[:0], uint64(deadline)), name...)
}

func deadlineOfEntry(x *btree.Entry) int64 {
	var b [deadlineBytes]byte
	x.Head(b[:])
	return int64(binary.BigEndian.Uint64(b[:]))
}

// reindex moves a field in the index from one deadline to another. Either may be 0.
func (f Fields) reindex(name []byte, old, deadline int64) {
	if old == deadline {
		return
	}
	var r, s scratch
	f.e.reindex(deadlineKey(&r, name, old), deadlineKey(&s, name, deadline))
	switch d := &f.e.deadlines; {
	case old == d.First || old == d.Last: // also for the first entry
		f.findDeadlines()
	case deadline != 0:
		*d = Deadlines{min(d.First, deadline), max(d.Last, deadline)}
	}
}

// findDeadlines reads the first and last deadline from the index.
func (f Fields) findDeadlines() {
	f.e.deadlines = Deadlines{}
	if n := f.e.ranked.Len(); n > 0 {
		first, last := f.e.ranked.At(0), f.e.ranked.At(n-1)
		f.e.deadlines = Deadlines{deadlineOfEntry(&first), deadlineOfEntry(&last)}
	}
}
