package backup

import (
	"context"
	"time"
)

// largerSparedFor is the age up to which a backup outlasts much smaller ones. It is limited, because data may have been
// deleted on purpose.
const largerSparedFor = 30 * 24 * time.Hour

// Pruned names the backups that Prune has chosen.
type Pruned struct {
	Removed []string
	Held    []string // they stay, because their restore has not finished
	Larger  []string // they stay, because each has more than twice the keys of every newer one that stays
}

// Prune removes from b's destination what is older than the keep newest good backups of b's cluster, of which b is the
// first, and backups that were interrupted long ago. Backups of other clusters and unreadable ones stay. An empty
// backup displaces none that has keys, a small one no recent one of more than twice its size, and one that is behind
// other sites only those that are too. b must not be partial.
func (b *Backup) Prune(ctx context.Context, keep int) (pruned Pruned, err error) {
	all, err := List(ctx, b.store)
	if err != nil {
		return pruned, err
	}
	names, larger := expendable(all, b, keep)
	pruned.Larger = larger
	for _, name := range names {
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

// expendable chooses the backups that Prune removes from a list that has the newest first, and returns those that only
// their size has saved.
func expendable(all []Listed, newest *Backup, keep int) (names, larger []string) {
	var mostKeys int64 // of the backups that count toward keep, and of the larger ones
	abandoned := newest.Began.Add(-abandonedAfter).UTC().Format(nameLayout)
	for _, l := range all {
		switch {
		case l.Incomplete() && l.Name < abandoned:
			names = append(names, l.Name)
		case l.Name > newest.dir || l.Backup == nil || l.Backup.Cluster.ID != newest.Cluster.ID:
		case newest.Keys() == 0 && l.Backup.Keys() > 0:
		case newest.IsOnlyBehind() && !l.Backup.IsOnlyBehind():
		case keep <= 0 && l.Backup.IsGood() && l.Backup.Keys() > 2*mostKeys &&
			newest.Began.Sub(l.Backup.Began) < largerSparedFor:
			larger = append(larger, l.Name)
			mostKeys = l.Backup.Keys()
		case keep <= 0:
			names = append(names, l.Name)
		case newest.Keys() > 0 && l.Backup.Keys() == 0: // it stays, but does not count
		case l.Backup.IsGood() || newest.IsOnlyBehind():
			keep--
			mostKeys = max(mostKeys, l.Backup.Keys())
		}
	}
	return names, larger
}
