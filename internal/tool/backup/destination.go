package backup

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"time"

	"shoal/internal/tool/backup/store"
)

// nameLayout names a backup by its start in UTC, so that names sort by age.
const nameLayout = "2006-01-02T15-04-05.000Z"

// abandonedAfter is the age at which a backup without a manifest is taken to be interrupted, rather than running.
const abandonedAfter = 24 * time.Hour

// ownFile matches the files that this package writes into a backup. It removes no others.
var ownFile = regexp.MustCompile(
	`^(manifest\.json|catalog\.zst|partition-\d+\.zst|` + holdPrefix + `[-.\dT]+Z-[-\w]+)` +
		`(\.\d+` + regexp.QuoteMeta(store.TemporarySuffix) + `)?$`)

// Listed is a directory of a destination that has the name of a backup.
type Listed struct {
	Name   string
	Backup *Backup // nil if the backup is incomplete or unreadable
	Err    error   // why it is unreadable
}

// Incomplete reports whether the backup was interrupted or is still running.
func (l Listed) Incomplete() bool { return l.Backup == nil && l.Err == nil }

func isBackupName(name string) bool {
	_, err := time.Parse(nameLayout, name)
	return err == nil
}

// backupNames returns the names of a destination's backups, newest first.
func backupNames(ctx context.Context, s store.Store) ([]string, error) {
	names, err := s.List(ctx, "")
	names = slices.DeleteFunc(names, func(name string) bool { return !isBackupName(name) })
	slices.Reverse(names)
	return names, err
}

func inspect(ctx context.Context, s store.Store, name string) Listed {
	b, err := load(ctx, s, name)
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return Listed{name, b, err}
}

// List returns the backups in a destination, newest first.
func List(ctx context.Context, s store.Store) (all []Listed, err error) {
	names, err := backupNames(ctx, s)
	for _, name := range names {
		all = append(all, inspect(ctx, s, name))
	}
	return all, errors.Join(err, ctx.Err())
}

// remove deletes a backup. The manifest goes first, so an interruption leaves an incomplete backup, not a corrupt one.
func remove(ctx context.Context, s store.Store, dir string) error {
	if err := s.Remove(ctx, path.Join(dir, manifestFile)); err != nil {
		return err
	}
	files, err := s.List(ctx, dir)
	if err != nil {
		return err
	}
	ours := slices.DeleteFunc(slices.Clone(files), func(file string) bool { return !ownFile.MatchString(file) })
	err = inParallel(ctx, readers, ours, func(ctx context.Context, file string) error {
		return s.Remove(ctx, path.Join(dir, file))
	})
	if err != nil || len(ours) < len(files) {
		return err
	}
	return s.Remove(ctx, dir)
}
