package runner

import (
	"fmt"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/types"
)

// TooLarge returns an error if the changes of one operation must not be stored, and otherwise "". before returns the
// row that a change replaces, and is called only for a key that is over its limit.
func (r *Runner) TooLarge(changes []types.Change, before func(key []byte) causal.Row) (errText string) {
	if r.cfg.MaxRow == 0 {
		return ""
	}
	total := 0
	for i := range changes {
		if text := r.keyTooLarge(&changes[i], before); text != "" {
			return text
		}
		total += changes[i].After.Bytes()
	}
	// An owner that cannot apply the deltas of a merging database gets all the rows in one message. A Raft log holds
	// only the deltas, so a leader checks the size of its entry instead.
	if total > r.cfg.MaxRow && len(changes) > 1 && !r.Rules.Strong {
		return fmt.Sprintf("ERR the values of the keys would total %d bytes, and the limit is %d: write less at once",
			total, r.cfg.MaxRow)
	}
	return ""
}

// ErrNoRoom is the error of a write for which ClaimRoom is false.
const ErrNoRoom = "MISCONF the write is too large for the free disk space of the key's owners: write " +
	"less at once, delete keys, or free disk space"

// Claim describes a write that needs disk space.
type Claim struct {
	Key    []byte
	Bytes  int
	Ahead  int // bytes of earlier writes that the other owners may not have yet
	Strong bool
}

// smallChanges is the size of rows below which ClaimRoom does not ask how little of them has changed.
const smallChanges = 256 << 10

// ClaimRoom claims disk space for the changes of one operation, and reports whether there is enough. ahead is
// Claim.Ahead.
func (r *Runner) ClaimRoom(ahead int, changes ...types.Change) bool {
	if r.cfg.Claim == nil {
		return true
	}
	bytes := 0
	for i := range changes {
		bytes += changes[i].After.Bytes()
	}
	if bytes >= smallChanges {
		bytes = 0
		for i := range changes {
			bytes += writtenBytes(changes[i].After)
		}
	}
	return r.cfg.Claim(Claim{Key: changes[0].Key, Bytes: bytes, Ahead: ahead, Strong: r.Rules.Strong})
}

// writtenBytes returns how much of a changed row's values is logged.
func writtenBytes(row causal.Row) int {
	if row.Text != nil {
		return row.Text.ChangedBytes()
	}
	if delta, ok := row.ToDelta(); ok {
		return delta.Bytes()
	}
	return row.Bytes()
}

// keyTooLarge returns an error if a write would make a key's values exceed one owner's share of MaxRow. In a network
// partition each owner may write alone, and afterward all their values are siblings: beyond MaxRow they could never be
// replicated. A strong database has the same limit, so that each of its keys can switch back.
//
// A key that is over the limit already can still be emptied. In a strong database it can be rewritten too, as long as
// it does not grow, because the new value cannot become the sibling of another.
func (r *Runner) keyTooLarge(c *types.Change, before func(key []byte) causal.Row) (errText string) {
	most, bytes := r.cfg.MaxRow/r.owners, c.After.Bytes()
	if bytes <= most || r.cfg.MaxRow == 0 || r.Rules.Strong && bytes <= before(c.Key).Bytes() || onlyRemoves(c) {
		return ""
	}
	text := fmt.Sprintf("ERR the values of the key would total %d bytes, and the limit is %d: write less", bytes, most)
	if r.Rules.Strong {
		return text
	}
	return text + ", or remove siblings (VGET, VDEL)"
}

// onlyRemoves reports whether all the versions that a change adds are empty. It does not read a large value.
func onlyRemoves(c *types.Change) bool {
	if text := c.After.Text; text != nil {
		return text.Len() == 0
	}
	listed := causal.Row{Versions: c.After.Versions}
	return !slices.ContainsFunc(c.Dots, func(d causal.Dot) bool {
		v := listed.Find(d)
		if v == nil {
			return c.After.Large() // the dot is that of an element, which is never empty
		}
		return len(v.Payload) > 0
	})
}
