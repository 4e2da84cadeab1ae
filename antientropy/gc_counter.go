package antientropy

import (
	"slices"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// A count can expire with a concurrent string. Owners remove an expired string without waiting for counts that they
// have not heard of, so some may hold that count alone, without a TTL. An owner that has both therefore does not
// collect the row. It asks for a write that removes the count everywhere. Any owner may ask, because the coordinator
// may be one of those that do not know. A coordinator of 0.3.0 refuses the request, so the row waits for its upgrade.

// endCounter requests that write, if a row that could be collected whole needs it. It then returns when to examine the
// row again (Unix ms), and otherwise 0.
func (m *Collector) endCounter(ref wire.Ref, row causal.Row, expired int64) (until int64) {
	missed, ended := row.CountEndedByString(expired)
	if !ended || m.ring.Level() < ring.Level3 || !row.Uncollectable(expired).Empty() {
		return 0
	}
	if len(m.reclaims) < m.cfg.Rows {
		m.reclaims = append(m.reclaims, wire.Op{
			Code: types.EndCounter, Key: slices.Clone(ref.Key), Args: types.EndCounterArgs(missed, expired),
			NoTouch: true,
		})
	}
	return m.retryAt(missed.At, expired)
}
