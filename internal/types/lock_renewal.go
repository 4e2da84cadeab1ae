package types

import (
	"bytes"
	"slices"

	"shoal/internal/causal"
	"shoal/ring"
)

// A client that renews a lock takes the reply as proof that it holds the lock until the new deadline. That is true only
// if a majority of the owners has the deadline; otherwise the other side of a network partition lets the lock expire,
// and gives it to another client. So an operation that checks who holds a key, and then changes the key's TTL, is a
// compare-and-swap.
//
// Rate limiters also read a key and set its TTL, and must work without a majority. They look for no holder, and they
// count: their keys are counters, or change in the same operation.

// HolderCheck says how certain it is that an operation has checked who holds a key.
type HolderCheck uint8

const (
	NoHolderCheck HolderCheck = iota
	// HolderRead: the key is watched, or a script may have compared its value. The operation renews a lock if it
	// changes only the TTL.
	HolderRead
	// HolderFound: a script has found its caller's token in the key. It renews a lock even if it changes the value too,
	// as a reentrant lock does.
	HolderFound
)

// renewal is what an operation has done to a key since it checked the holder.
type renewal struct {
	check   HolderCheck
	retimed bool // it has set or removed a TTL
	edited  bool // it has changed the value
}

// NoteHolderCheck records that the running operation has checked who holds a key, with its latest command.
func (s *Space) NoteHolderCheck(key []byte, check HolderCheck) {
	x, _ := s.find(key)
	if x == nil || !x.was || check <= x.renewal.check || !mayExpire(x.row) || isCounter(x.row) {
		return
	}
	x.renewal.check = check
	if c := &s.call; len(c.Dots) > 0 && bytes.Equal(c.Key, key) { // as with GETEX
		x.renewal.noteWrite(c)
	}
}

func isCounter(row causal.Row) bool {
	return slices.ContainsFunc(row.Versions, func(v causal.Version) bool { return v.Kind == causal.KindCount })
}

// noteWrite takes a call that has written the key.
func (r *renewal) noteWrite(c *Call) {
	if r.check == NoHolderCheck {
		return
	}
	cmd := c.Code.Command()
	onlyTTL := cmd != nil && cmd.Flags&Retimes != 0 || keepsString(c)
	r.edited = r.edited || !onlyTTL
	r.retimed = r.retimed || onlyTTL || c.After.ExpiresAt() != c.Row.ExpiresAt() ||
		c.After.Deadlines() != c.Row.Deadlines()
}

// keepsString reports whether a call has replaced a string with an equal one, as lock libraries do that renew with SET.
// An edit never counts: it may have changed the draft, and with it the bytes that the old row shows.
func keepsString(c *Call) bool {
	before, after := c.Row.Visible(c.Now), c.After.Visible(c.Now)
	if !c.Replaces || before == nil || after == nil || c.After.Text != nil ||
		before.Kind != causal.KindString || after.Kind != causal.KindString || c.draft.holds(after.Payload) {
		return false
	}
	if t := c.Row.Text; t != nil {
		return t.Len() == len(after.Payload) && bytes.Equal(t.Slice(0, t.Len()), after.Payload)
	}
	return bytes.Equal(before.Payload, after.Payload)
}

// storeAsTTLChange takes a call that has written a key whose holder was checked. If it has set the same string again,
// it is stored as PEXPIRE would be. As a replacement, a renewal that reached only a minority would later undo the TTL
// changes that had not seen it, and would bring the lock back after its release.
func storeAsTTLChange(c *Call) {
	if c.Rules.Level < ring.Level3 || c.Rules.Strong || !mayExpire(c.Row) || !keepsString(c) {
		return
	}
	v := c.After.Visible(c.Now)
	markAsCopy(v, c.Row.Visible(c.Now))
	if replacesValue(c) { // a sibling
		v.Flags |= causal.FlagReplaces
	}
}

// renewsLock reports whether the operation that has run on a Space has renewed a lock.
func (s *Space) renewsLock() bool {
	for i := range s.places {
		x := &s.places[i]
		r := x.renewal
		if x.written && r.retimed && (r.check == HolderFound || !r.edited) && x.row.LiveCount(s.snapshot.Now) > 0 {
			return true
		}
	}
	return false
}
