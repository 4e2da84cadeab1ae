package types

import (
	"slices"

	"shoal/internal/causal"
)

// plainStrings returns the siblings of a row without elements, newest first, in a form that is valid under another key.
// Increments and the origins of copies are not, so each sibling gets the sum and the TTL that it would show alone. A
// counter that does not add to the visible string becomes a sibling too.
func plainStrings(row causal.Row, now int64) []causal.Version {
	c := Call{Snapshot: Snapshot{Row: row, Now: now}}
	shown := c.current()
	if shown == nil {
		return nil
	}
	newest, values := *shown, c.values()
	values[0] = newest
	for i := 1; i < len(values); i++ {
		v := &values[i]
		v.Payload, v.Expiry = withIncrements(row, now, v), lastCopyExpiry(row, v)
		v.Kind = causal.KindString
	}
	if counter, ok := counterAlone(row, now); ok && !causal.IsNumber(newest.Payload) {
		oldest := values[len(values)-1].Source().HLC
		counter.HLC = min(counter.HLC, max(oldest, 1)-1) // it is visible only once all strings have expired
		values = append(values, counter)
	}
	return values
}

// counterAlone returns a string with the sum and the TTL of a row's increments, if any are live.
func counterAlone(row causal.Row, now int64) (counter causal.Version, ok bool) {
	counts := slices.DeleteFunc(slices.Clone(row.Versions), func(v causal.Version) bool {
		return v.Kind != causal.KindCount || !row.Live(&v, now)
	})
	if len(counts) == 0 {
		return counter, false
	}
	counter = causal.Version{Kind: causal.KindString, Expiry: row.ExpiryOf(&counts[0])}
	for i := range counts {
		counter.HLC = max(counter.HLC, counts[i].HLC)
		counter.Expiry = laterExpiry(counter.Expiry, row.ExpiryOf(&counts[i]))
	}
	counter.Payload = withIncrements(row, now, &counter)
	return counter, true
}
