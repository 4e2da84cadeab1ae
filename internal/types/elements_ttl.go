package types

import (
	"iter"

	"shoal/internal/causal"
)

// timedFields is an open hash with the TTLs of its fields. An expired field is absent for all commands, but its
// versions stay in the row until it is written again or reclaimed: see Reclaim.
type timedFields struct{ *elements }

// deadline returns when a field expires (Unix ms), or 0 if it has no TTL or does not exist.
func (e timedFields) deadline(name []byte) int64 {
	if e.large {
		if at := e.big.Elements.Fields().Deadline(name); at > e.call.Now {
			return at
		}
	} else if at := e.at(name); at >= 0 && e.list[at].exists() {
		return e.list[at].deadline
	}
	return 0
}

// putUntil is put for a field with a deadline in the future, or none for 0.
func (e timedFields) putUntil(name, value []byte, deadline int64) {
	if e.large {
		putLarge(e.elements, name, e.nextVersion(), causal.ValueRecord(deadline), value)
		return
	}
	e.put(name, value)
	e.list[e.at(name)].deadline = deadline
}

// setDeadline gives an existing field a deadline in the future, or none for 0. It does not write the value again, so a
// concurrent removal or a new value wins. The command must not have put the field.
func (e timedFields) setDeadline(name []byte, deadline int64) {
	e.changed = true
	if e.large {
		e.big.edit(e.call).Fields().Change(name, e.nextVersion(), deadline)
		return
	}
	x := &e.list[e.at(name)]
	x.deadline, x.state = deadline, elementRetimed
}

// reportExpiredField emits the event for an expired field that a write replaces before it is reclaimed.
func reportExpiredField(c *Call) {
	if n := len(c.Events); n == 0 || c.Events[n-1].Name != "hexpired" {
		c.event(HashEvents, "hexpired")
	}
}

// hasDeadlines reports whether any field has a TTL.
func (e timedFields) hasDeadlines() bool { return e.call.Row.Deadlines().First != 0 }

// isHidden reports whether a field is stored, but has expired.
func isHidden(b *bigElements, name []byte) bool {
	if b.expired == 0 {
		return false
	}
	at := b.Elements.Fields().Deadline(name)
	return at != 0 && at <= b.now
}

// unexpired filters out the fields that have expired.
func unexpired(b *bigElements, all iter.Seq2[[]byte, []byte]) iter.Seq2[[]byte, []byte] {
	if b.expired == 0 {
		return all
	}
	return func(yield func(name, value []byte) bool) {
		for name, value := range all {
			if !isHidden(b, name) && !yield(name, value) {
				return
			}
		}
	}
}
