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

// Pruned names the backups that Prune has chosen.
type Pruned struct {
	Removed []string
	Held    []string // they stay, because their restore has not finished
}

// Prune removes from b's destination what is older than the keep newest good backups of b's cluster, of which b is the
// first, and backups that were interrupted long ago. Backups of other clusters and unreadable ones stay. An empty
// backup displaces none that has keys, and one that is behind other sites only those that are too. b must not be
// partial.
func (b *Backup) Prune(ctx context.Context, keep int) (pruned Pruned, err error) {
	all, err := List(ctx, b.store)
	if err != nil {
		return pruned, err
	}
	for _, name := range expendable(all, b, keep) {
		holds, err := b.listHolds(ctx, name)
		if err != nil {
			return pruned, err
		}
		if len(holds) > 0 {
			pruned.Held = append(pruned.Held, name)
			continue
		}
		if err := remove(ctx, b.store, name); err != nil {
			return pruned, err
		}
		pruned.Removed = append(pruned.Removed, name)
	}
	return pruned, nil
}

// expendable chooses the backups that Prune removes from a list that has the newest first.
func expendable(all []Listed, newest *Backup, keep int) (names []string) {
	abandoned := newest.Began.Add(-abandonedAfter).UTC().Format(nameLayout)
	for _, l := range all {
		switch {
		case l.Incomplete() && l.Name < abandoned:
			names = append(names, l.Name)
		case l.Name > newest.dir || l.Backup == nil || l.Backup.Cluster.ID != newest.Cluster.ID:
		case newest.Keys() == 0 && l.Backup.Keys() > 0:
		case newest.IsOnlyBehind() && !l.Backup.IsOnlyBehind():
		case keep <= 0:
			names = append(names, l.Name)
		case newest.Keys() > 0 && l.Backup.Keys() == 0: // it stays, but does not count
		case l.Backup.IsGood() || newest.IsOnlyBehind():
			keep--
		}
	}
	return names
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
