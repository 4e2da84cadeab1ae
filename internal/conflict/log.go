package conflict

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
)

// The limits of a Log.
const (
	MaxEntries    = 1024
	maxLogBytes   = 2 << 20
	maxKeyBytes   = 64 << 10 // only earlier releases have created longer keys
	maxValueBytes = 1 << 10
	maxRivals     = 16
)

// Entry records that a node has detected a conflict. Its JSON is a stored and a wire format.
type Entry struct {
	At   int64  `json:"At"` // Unix ms
	Node string `json:"Node"`
	DB   int    `json:"DB"`
	Key  []byte `json:"Key"`
	Conflict
}

func (e *Entry) size() int {
	n := len(e.Key) + len(e.Element)
	for _, r := range e.Rivals {
		n += len(r.Value)
	}
	return n
}

// identity is the same for the entries that different owners have made of one conflict.
func (e *Entry) identity() string {
	b := fmt.Appendf(nil, "%d %q %d %q", e.DB, e.Key, e.Kind, e.Element)
	for _, r := range e.Rivals {
		b = fmt.Appendf(b, " %s %d", r.ID, r.Written)
	}
	return string(b)
}

// Log holds the newest entries of one node. The zero value is empty. It is not safe for concurrent use.
type Log struct {
	entries []Entry // oldest first
	bytes   int
}

// Add stores a shortened copy of an entry, and forgets the oldest ones beyond the limits. It ignores an entry whose
// key is too long: a shortened key could match the ACL patterns of a user who may not read the whole one.
func (l *Log) Add(e Entry) {
	if len(e.Key) > maxKeyBytes {
		return
	}
	cut := func(b []byte) []byte { return bytes.Clone(b[:min(len(b), maxValueBytes)]) }
	e.Key, e.Element = bytes.Clone(e.Key), cut(e.Element)
	e.Rivals = slices.Clone(e.Rivals[:min(len(e.Rivals), maxRivals)])
	for i := range e.Rivals {
		e.Rivals[i].Value = cut(e.Rivals[i].Value)
	}
	l.entries, l.bytes = append(l.entries, e), l.bytes+e.size()
	for len(l.entries) > MaxEntries || l.bytes > maxLogBytes {
		l.bytes -= l.entries[0].size()
		l.entries[0], l.entries = Entry{}, l.entries[1:]
	}
}

// Last returns up to n of the newest entries, oldest first. They must not be modified.
func (l *Log) Last(n int) []Entry { return slices.Clone(l.entries[max(0, len(l.entries)-n):]) }

// Merge combines the entries of several nodes, newest first. Each conflict appears once, as it was first detected.
func Merge(entries []Entry) []Entry {
	entries = slices.Clone(entries)
	slices.SortStableFunc(entries, func(a, b Entry) int { return cmp.Compare(a.At, b.At) })
	seen := map[string]bool{}
	entries = slices.DeleteFunc(entries, func(e Entry) bool {
		id := e.identity()
		repeated := seen[id]
		seen[id] = true
		return repeated
	})
	slices.Reverse(entries)
	return entries
}
