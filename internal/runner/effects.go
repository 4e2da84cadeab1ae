package runner

import (
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// Done is the result of one client operation: the Index-th of the batch named Token.
type Done struct {
	Token  uint64
	Index  int
	Result wire.Result
}

// Effects is what the operations of a tick have produced, apart from messages to peers. The driver acts on it once the
// store's tick has ended.
type Effects struct {
	Done     []Done
	Events   []types.KeyEvent // of the writes that this node has coordinated or led, in order
	LongRuns []*LongRun       // to execute
	// Unsettled holds the databases in which any key may have changed without a call of the store's Put, or whose
	// leader has changed. Their cached keys must be invalidated, and their blocked clients must look again.
	Unsettled ring.DatabaseSet
}

// Take moves other effects to the end of these.
func (e *Effects) Take(other *Effects) {
	e.Done = append(e.Done, other.Done...)
	e.Events = append(e.Events, other.Events...)
	e.LongRuns = append(e.LongRuns, other.LongRuns...)
	e.Unsettled |= other.Unsettled
	other.Reset()
}

// Reset empties the effects, and keeps the memory of Done and Events for the next tick.
func (e *Effects) Reset() {
	clear(e.Done)
	clear(e.Events)
	*e = Effects{Done: e.Done[:0], Events: e.Events[:0]}
}
