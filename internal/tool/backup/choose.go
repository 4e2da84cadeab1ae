package backup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"shoal/internal/tool/backup/store"
)

// Open returns the backup at the root of a store, or else the newest complete backup in it, of whichever cluster. If
// that one is unreadable, Open fails rather than choose an older one.
func Open(ctx context.Context, s store.Store) (*Backup, error) {
	if b, err := load(ctx, s, ""); !errors.Is(err, fs.ErrNotExist) {
		return b, err
	}
	names, err := backupNames(ctx, s)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		if l := inspect(ctx, s, name); !l.Incomplete() {
			return l.Backup, l.Err
		}
	}
	return nil, noBackupError(s)
}

func noBackupError(s store.Store) error {
	return fmt.Errorf("there is no complete backup at %s", s.Locate(""))
}

// ChoiceError means that the user has to name one of the clusters whose backups a source holds.
type ChoiceError struct {
	Newest []Listed // the newest complete backup of each cluster
	reason string
}

func (e ChoiceError) Error() string { return e.reason }

// Choose is Open for the backups of the cluster with an ID. If the ID is "", the store must hold those of only one
// cluster, because the newest of all may be that of the empty cluster that has replaced a lost one.
func Choose(ctx context.Context, s store.Store, cluster string) (*Backup, error) {
	all, err := candidates(ctx, s)
	if err != nil {
		return nil, err
	}
	var chosen *Backup
	var newest []Listed
	for _, l := range all {
		switch {
		case l.Err != nil && (chosen == nil || !isUnusable(l.Err)):
			return nil, l.Err
		case l.Backup == nil || slices.ContainsFunc(newest, l.hasClusterOf):
			continue
		case chosen == nil && (cluster == "" || cluster == l.Backup.Cluster.ID):
			chosen = l.Backup
		}
		newest = append(newest, l)
	}
	switch {
	case len(newest) == 0:
		return nil, noBackupError(s)
	case chosen == nil:
		return nil, ChoiceError{newest, fmt.Sprintf("%s has no backup of the cluster %q", s.Locate(""), cluster)}
	case cluster == "" && len(newest) > 1:
		return nil, ChoiceError{newest, fmt.Sprintf("%s has backups of %d clusters", s.Locate(""), len(newest))}
	}
	return chosen, nil
}

// candidates returns the backup at the root of a store, or else those in it, newest first.
func candidates(ctx context.Context, s store.Store) ([]Listed, error) {
	b, err := load(ctx, s, "")
	if errors.Is(err, fs.ErrNotExist) {
		return List(ctx, s)
	}
	return []Listed{{Name: s.Locate(""), Backup: b}}, err
}

// isUnusable reports whether an error is caused by a backup itself, and not by the store.
func isUnusable(err error) bool { return IsCorrupt(err) || errors.As(err, new(formatError)) }

func (l Listed) hasClusterOf(other Listed) bool {
	return l.Backup.Cluster.ID == other.Backup.Cluster.ID
}
