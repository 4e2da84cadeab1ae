package load

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"shoal/internal/tool/migrate/apply"
	"shoal/internal/tool/migrate/rewrite"
)

// cleanupPatience is how long the steps after a failure or an interrupt wait for a cluster that does not accept them.
// As long as it does they have no limit, because their number grows with the log.
const cleanupPatience = 30 * time.Second

// abandon undoes a failed attempt to apply a log. The import mode ends only if that succeeds: keys that are put back
// later would overwrite what other clients had written in between.
func (f *Files) abandon(ctx context.Context, o Options, config apply.Config) error {
	ctx = context.WithoutCancel(ctx)
	t := config.Target
	t.Close() // so that writes in flight settle first
	t.Patience, o.patience = cleanupPatience, cleanupPatience
	left, err := f.rollBack(ctx, o, config)
	if err != nil {
		return fmt.Errorf("the import could not be undone (%w), so its databases stay read-only: add --set-aside "+
			"put-back to the next import, or run shoal import with only that flag", err)
	}
	_ = apply.New(config, rewrite.Position{}).RemoveMarks(ctx) // the next import removes those that remain
	if len(left) > 0 && o.Replace {
		err = fmt.Errorf("the databases %v have left this import, and keys that they had may still be set aside: add "+
			"--set-aside put-back or --set-aside discard to the next import", left)
	}
	return errors.Join(err, release(ctx, t, config.Claimed()))
}

// rollBack gives the keys that the log changes the values that they had before. It spares and returns the databases
// that have left the import, because other clients may have written to them.
func (f *Files) rollBack(ctx context.Context, o Options, config apply.Config) (left []int, _ error) {
	t, names := config.Target, rewrite.NewNames(config.Name)
	own, err := writable(ctx, t)
	if err != nil {
		return nil, err
	}
	var replaced []int
	for _, db := range config.Claimed() {
		if !slices.Contains(own, int64(db)) {
			left = append(left, db)
			continue
		}
		found, err := exists(ctx, t, db, names.Aside())
		if err != nil {
			return nil, err
		}
		if found {
			replaced = append(replaced, db)
		} else if err := removeMatching(ctx, t, db, names.Aside()+"{*"); err != nil { // the keys are intact
			return nil, err
		}
	}
	if err := f.forUsedKeys(ctx, o, replaced, deleteKey); err != nil {
		return nil, err
	}
	for _, db := range replaced {
		if err := undo(ctx, t, db, names); err != nil {
			return nil, err
		}
	}
	return left, nil
}
