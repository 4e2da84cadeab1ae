package causal

import (
	"encoding/binary"
	"slices"

	"shoal/internal/tally"
)

// The TTL of a counter is a last-writer-wins register too, but needs no version of its own. A string sets it at its own
// timestamp, and a count repeats the newest setting that its writer had seen, with that setting's timestamp. A count
// that missed a newer setting expires at that setting's deadline, if the counter had begun by then. This is derived
// when the row is read: the stored count never changes.

// countFollows is the flag of a count that obeys a TTL that it missed. Counts of feature level 2 do not.
const countFollows = 1

// Follow makes the new count v obey a TTL that its writer had not seen. restarted is the timestamp at which the counter
// began again after it had expired or was deleted, or 0 if it began with the oldest cell of its tally. It is stored
// after the tally.
func (v *Version) Follow(restarted uint64) {
	v.Flags |= countFollows
	if restarted != 0 && restarted > v.Began() {
		v.Payload = binary.BigEndian.AppendUint64(v.Payload, restarted)
	}
}

// Began returns the timestamp at which the counter of the count v began.
func (v *Version) Began() uint64 {
	begun, rest := tally.Begun(v.Payload)
	if len(rest) >= 8 {
		return binary.BigEndian.Uint64(rest)
	}
	return begun
}

// TTLSetAt returns the timestamp of the write that decided the Expiry of a string or a count, or 0 if none did.
func (v *Version) TTLSetAt() uint64 {
	if v.Kind != KindCount {
		return v.HLC
	}
	hlc, _ := binary.Uvarint(v.Payload)
	return hlc
}

// ExpiryOf returns when the row's version v expires, in Unix milliseconds, or 0 for never.
func (c *Row) ExpiryOf(v *Version) int64 {
	if v.Kind != KindCount || len(c.Versions) == 1 {
		return v.Expiry
	}
	return countExpiry(v, c.Versions)
}

// Live reports whether the row's version v shows a value at now. Unlike Version.Live, it is exact for counts.
func (c *Row) Live(v *Version, now int64) bool {
	at := c.ExpiryOf(v)
	return v.Kind != KindTombstone && (at == 0 || now < at) && !v.IsShed()
}

// countExpiry is ExpiryOf for a count. It never extends the count's own expiry: the increments of an expired count stay
// part of the value while the version with the later deadline lives.
func countExpiry(v *Version, versions []Version) int64 {
	if v.Flags&countFollows == 0 {
		return v.Expiry
	}
	if cancelled(v, versions) {
		return longAgo
	}
	own, expiry := v.setting(), v.Expiry
	for i := range versions {
		x := &versions[i]
		if !x.isScalar() {
			continue
		}
		missed := x.setting()
		earlier := missed.at != 0 && (expiry == 0 || missed.at < expiry)
		if !earlier || !missed.over(own) || int64(v.Began()>>16) >= missed.at {
			continue
		}
		if !cancelled(x, versions) && !changedInTime(missed, versions) {
			expiry = missed.at
		}
	}
	return expiry
}

// isScalar reports whether v is a string or a count.
func (v *Version) isScalar() bool { return v.Kind != KindTombstone && !v.Kind.Element() }

func (v *Version) setting() ttl { return ttl{at: v.Expiry, hlc: v.TTLSetAt()} }

// changedInTime reports whether a TTL was replaced before its deadline.
func changedInTime(old ttl, versions []Version) bool {
	return slices.ContainsFunc(versions, func(v Version) bool {
		return v.isScalar() && v.setting().over(old) && int64(v.TTLSetAt()>>16) < old.at && !cancelled(&v, versions)
	})
}

// LapsedAt returns the latest deadline, up to now, at which the row's strings and counts had all either expired or not
// begun, or 0. The counts that had expired by then add nothing to a later value. Its writer may have collected them,
// and then looks as if it had not seen them.
func (c *Row) LapsedAt(now int64) (at int64) {
	for i := range c.Versions {
		if v := &c.Versions[i]; v.isScalar() {
			if end := c.ExpiryOf(v); end > at && end <= now && !c.outlasts(end) {
				at = end
			}
		}
	}
	return at
}

// outlasts reports whether a string or a count began before a deadline, and ends after it.
func (c *Row) outlasts(deadline int64) bool {
	for i := range c.Versions {
		v := &c.Versions[i]
		if !v.isScalar() {
			continue
		}
		began := v.HLC
		if v.Kind == KindCount {
			began = v.Began()
		}
		if end := c.ExpiryOf(v); int64(began>>16) < deadline && (end == 0 || end > deadline) {
			return true
		}
	}
	return false
}

// longAgo is the expiry of a count that adds nothing.
const longAgo = 1

// cancelled reports whether v is a count, and deletions and strings have cancelled every increment of its counter. A
// TTL change rewrites a count without adding to it, and that count must not keep the key alive after a concurrent
// removal. A counter that began after v was written has no say: v may have been collected where it began, so it brings
// back neither v nor its TTL.
func cancelled(v *Version, versions []Version) bool {
	removes := func(x Version) bool { return x.Kind != KindCount && x.Counts() }
	if v.Kind != KindCount || v.Flags&countFollows == 0 || !slices.ContainsFunc(versions, removes) {
		return false
	}
	var t tally.Tally
	for i := range versions {
		if x := &versions[i]; x.Counts() && (x.Kind != KindCount || x.Began() <= v.HLC) {
			t.Join(x.Payload, 0)
		}
	}
	return t.AllCancelled()
}

// MissedTTL is the TTL of a string, which ends a count whose writer had not seen it.
type MissedTTL struct {
	At    int64  // Unix ms
	SetAt uint64 // the string's timestamp
}

// CountEndedByString returns the TTL of a plain string if a count had expired by then (Unix ms) only because of it.
// Such a string is collected without regard to counts in flight, so another replica may hold that count alone. The
// string may have been shed here.
func (c *Row) CountEndedByString(then int64) (missed MissedTTL, ended bool) {
	for i := range c.Versions {
		v := &c.Versions[i]
		if v.Kind != KindCount || !v.Live(then) || c.Live(v, then) {
			continue
		}
		at := c.ExpiryOf(v)
		for j := range c.Versions {
			if x := &c.Versions[j]; (x.Kind == KindString || x.Kind == KindShedString) && x.Expiry == at {
				return MissedTTL{At: at, SetAt: x.HLC}, true
			}
		}
	}
	return missed, false
}

// EndsWith reports whether the row has a count that outlives then (Unix ms) by its own TTL, although beside a string
// with the missed TTL all its values would have expired by then.
func (c Row) EndsWith(missed MissedTTL, then int64) bool {
	if !slices.ContainsFunc(c.Versions, func(v Version) bool { return v.Kind == KindCount && v.Live(then) }) {
		return false
	}
	c.Versions = append(slices.Clone(c.Versions), Version{Kind: KindString, HLC: missed.SetAt, Expiry: missed.At})
	at := c.ExpiresAt()
	return at != 0 && at <= then
}
