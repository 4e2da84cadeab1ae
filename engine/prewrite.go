package engine

import (
	"errors"
	"log/slog"

	"shoal/engine/format"
	"shoal/engine/rowfiles"
	"shoal/internal/causal"
)

// Prewriter is the part of a Store that does the slow part of logging a large collection in advance.
type Prewriter struct {
	to     *rowfiles.Set
	logger *slog.Logger
}

// Prewrite writes a large collection to a row file. A Put of that key within the next minute then logs only what its
// row does not share with this one. Prewrite stores nothing, so the Put need not follow, and a failure only makes the
// Put slower. It is safe for concurrent use, except with Close.
func (w Prewriter) Prewrite(ref Ref, row causal.Row) {
	if err := w.to.Write(format.AppendRow(nil, ref), row); err != nil && !errors.Is(err, ErrFull) {
		w.logger.Warn("cannot write a large collection in the background; storing it will delay other clients",
			"partition", ref.Partition, "error", err)
	}
}
