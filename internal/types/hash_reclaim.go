package types

import (
	"slices"
	"strconv"

	"shoal/internal/causal"
)

// Reclaim is the operation with which a coordinator removes expired fields from a hash. It is an ordinary replicated
// write, so all owners remove the same versions. It replies with the number of fields.
const Reclaim = 419 | Writes

// ReclaimArgs returns the arguments of a Reclaim of the fields that had expired by a time (Unix ms).
func ReclaimArgs(by int64) [][]byte { return [][]byte{strconv.AppendInt(nil, by, 10)} }

// maxReclaimed bounds the fields that one Reclaim removes from a large hash that has others too.
const maxReclaimed = 512

// reclaim gets the row as it is stored, because Call.Row lacks a hash whose fields have all expired.
func reclaim(c *Call, stored causal.Row) {
	by, _ := ParseInt(c.Args[0])
	c.Row, c.ReadsState, by = stored, true, min(by, c.Now)
	c.int(0)
	// If the key's own TTL has passed, garbage collection decides about its elements.
	if at := stored.ExpiresAt(); !stored.Deadlines().AnyBy(by) || at != 0 && at <= c.Now {
		return
	}
	fields := 0
	if stored.Large() {
		fields = reclaimLarge(c, by)
	} else {
		var dots []causal.Dot
		dots, fields = causal.ExpiredFields(stored.Versions, by)
		c.After = stored.Discard(causal.Context{Dots: dots}).Add(c.version(causal.KindTombstone))
	}
	c.int(int64(fields))
	if fields > 0 {
		c.event(HashEvents, "hexpired")
		if c.Removes() {
			c.event(GenericEvents, "del")
		}
	}
}

func reclaimLarge(c *Call, by int64) (fields int) {
	stored := c.Row.Elements
	if stored.Fields().Deadlines().AllBy(by) {
		c.remove()
		return stored.Len()
	}
	e := &elements{call: c, kind: causal.KindHash, large: true, big: bigElements{Elements: stored, stamp: c.Stamp}}
	edit, left := e.big.edit(c), maxReclaimed
	edit.Draft(left)
	for name, hadValue := range stored.Fields().Expired(by) {
		edit.Drop(slices.Clone(name))
		if hadValue {
			fields++
		}
		left--
		if left == 0 {
			break
		}
	}
	c.rewriteLarge(e)
	return fields
}
