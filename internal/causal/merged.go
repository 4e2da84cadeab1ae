package causal

import "encoding/binary"

// Merged is what the versions of one element amount to. The zero value is an element that does not exist.
type Merged struct {
	shown element // with the sum of concurrent increments
	ttl   fieldTTL
}

// MergeElement merges versions of one element.
func MergeElement(versions []Version) Merged {
	if len(versions) == 0 {
		return Merged{}
	}
	list := make([]element, len(versions))
	newest := 0
	for i := range versions {
		if _, list[i] = versions[i].element(); list[i].newer(&list[newest]) {
			newest = i
		}
	}
	list[0], list[newest] = list[newest], list[0]
	return merged(versions[0].Kind, list[0], list[1:])
}

func merged(k Kind, newest element, others []element) Merged {
	return Merged{together(k, newest, others), ttlOf(&newest, others)}
}

// MergedAt merges the versions of one element of a large collection.
func (e *Elements) MergedAt(name []byte) Merged {
	var r scratch
	b, ok := e.named.Get(e.key(&r, name))
	if !ok {
		return Merged{}
	}
	return merged(e.kind, e.read(b), e.siblingsOf(name))
}

// Dot returns the dot of the version whose value is shown.
func (m *Merged) Dot() Dot { return m.shown.dot }

// HLC returns the timestamp of the version whose value is shown.
func (m *Merged) HLC() uint64 { return m.shown.hlc }

// Value returns the visible value.
func (m *Merged) Value() []byte { return m.shown.value }

// Deadline returns when a hash field expires (Unix ms), or 0 for never. The TTL of its key is not considered.
func (m *Merged) Deadline() int64 { return m.ttl.deadline }

// Expired reports whether a hash field has expired at now.
func (m *Merged) Expired(now int64) bool { return m.ttl.deadline != 0 && m.ttl.deadline <= now }

// SumRecord returns the "added" record of the version v, which increments the element at now and keeps its TTL.
func (m *Merged) SumRecord(inc Increment, v Version, now int64) []byte {
	if m.Expired(now) {
		// The count starts again. Its base is the same on all coordinators, and differs from that of the old count.
		return Count(nil, Dot{Seq: uint64(m.ttl.deadline)}, inc, v)
	}
	return m.ttl.record(Count(m.shown.sum(), m.shown.dot, inc, v))
}

// ChangeRecord returns the "added" record of a version without a value that gives a field a deadline, or none for 0.
func (m *Merged) ChangeRecord(deadline int64) []byte {
	b := appendRecord(make([]byte, 0, changeBytes), deadline, formChange)
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(b, m.shown.hlc), m.shown.lineage())
}
