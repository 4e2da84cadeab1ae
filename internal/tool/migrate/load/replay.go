package load

import (
	"context"
	"errors"
	"fmt"

	"shoal/internal/tool/migrate/apply"
	"shoal/internal/tool/migrate/rewrite"
	"shoal/internal/tool/room"
)

// cleanupError is a failure after a log has been applied for good, so the import need not be repeated.
type cleanupError struct{ error }

// replay loads the snapshot, applies the commands, and ends the import mode that reserve has begun. In that mode no key
// expires before the commands that followed while it was alive.
func (f *Files) replay(
	ctx context.Context, t *apply.Target, o Options, planned *Report, before room.Reading,
) (*Report, error) {
	targets := planned.Targets()
	config := f.stream(o)
	config.Target = t
	config.Claim = func(context.Context, int) error { return nil }
	config.Claimed = func() []int { return targets }
	// Import has loaded the libraries that the commands leave, so the cluster keeps those that they delete.
	config.ChangeLibraries = func(context.Context, apply.LibraryChange) error { return nil }
	applier := apply.New(config, rewrite.Position{})
	report, err := f.applyLog(ctx, o, config, applier)
	if err == nil {
		err = confirm(ctx, t, before, planned, report)
	}
	if err != nil {
		return nil, errors.Join(err, f.abandon(ctx, o, config))
	}
	if err := conclude(context.WithoutCancel(ctx), config, applier); err != nil {
		return nil, cleanupError{fmt.Errorf("the log is fully applied, but %w", err)}
	}
	return report, nil
}

// applyLog is the part of replay that can be undone.
func (f *Files) applyLog(ctx context.Context, o Options, config apply.Config, applier *apply.Applier) (*Report, error) {
	if err := f.clearKeys(ctx, o, config); err != nil {
		return nil, err
	}
	o.KeepExpired = true
	report, err := f.loadSnapshot(ctx, o)
	if err != nil {
		return nil, err
	}
	err = f.eachCommand(ctx, o, func(args [][]byte, end int64) error { return applier.Add(ctx, args, end) })
	if err == nil {
		err = applier.Commit(ctx)
	}
	if err == nil {
		err = putBack(ctx, config)
	}
	for class, n := range applier.Skipped() {
		report.Skipped[class] += n
	}
	return report, err
}

// conclude deletes the import's own keys, and ends the import mode. It cannot be undone, so an interrupt must not stop
// it.
func conclude(ctx context.Context, config apply.Config, applier *apply.Applier) error {
	err := dropCopies(ctx, config)
	if err == nil {
		err = applier.RemoveMarks(ctx)
	}
	if err != nil {
		return fmt.Errorf("the import's own keys remain (%w), and its databases stay read-only: run shoal import "+
			"--set-aside discard", err)
	}
	return release(ctx, config.Target, config.Claimed())
}
