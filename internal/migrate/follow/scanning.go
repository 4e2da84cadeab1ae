package follow

import (
	"context"

	"shoal/internal/migrate/psync"
)

// noFeed ends the import of a source that forbids PSYNC.
type noFeed struct{}

func (noFeed) run(context.Context) error     { return psync.ErrForbidden }
func (noFeed) catchUp(context.Context) error { return psync.ErrForbidden }
func (noFeed) status() status                { return status{} }

func (i *importer) scanning() feed { return noFeed{} }
