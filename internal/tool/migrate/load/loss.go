package load

import (
	"context"
	"errors"
	"fmt"

	"shoal/internal/tool/migrate/apply"
	"shoal/internal/types"
)

// ErrLoss is part of the error of RefuseLoss.
var ErrLoss = errors.New("the source seems to have lost its data")

// Imported is the copy that a live import has made of one server.
type Imported struct {
	Target    *apply.Target
	Databases []int
	Owns      func(key []byte) bool // nil: all keys are that server's
}

// RefuseLoss is called before the copy is replaced with so many keys of the server. It fails if most keys would vanish,
// as they do after a restart without persistence, because the copy may be the last one.
func (c Imported) RefuseLoss(ctx context.Context, sourceKeys int64) error {
	var imported int64
	for _, db := range c.Databases {
		err := forKeys(ctx, c.Target, db, "*", func(names []string) error {
			for _, name := range names {
				if !types.IsImportKey(name) && (c.Owns == nil || c.Owns([]byte(name))) {
					imported++
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	if imported <= 2*sourceKeys {
		return nil
	}
	return fmt.Errorf("%w: it has %s, and the cluster has %s from it. Restore the source, or add --allow-loss to "+
		"delete the imported keys; --abort keeps them", ErrLoss, counted(sourceKeys, "key", "keys"),
		counted(imported, "key", "keys"))
}
