package backup

import (
	"context"
	"io"
	"path"
	"slices"
	"strings"
	"time"
)

// A restore keeps an empty file in its source until it has succeeded: a hold. A backup that is taken meanwhile has only
// a part of the data, so it must neither displace the source nor be restored in its place. The file's name has the time
// at which the restore began, because an abandoned hold must end, and the ID of the target cluster.
const (
	holdPrefix  = "restoring-"
	holdTimeout = 10 * time.Second // for writing or removing the file
)

type hold struct {
	file    string
	began   time.Time
	cluster string
}

func newHold(began time.Time, cluster string) hold {
	return hold{holdPrefix + began.UTC().Format(nameLayout) + "-" + cluster, began, cluster}
}

// listHolds returns the holds of the backup in a directory that are not abandoned.
func (b *Backup) listHolds(ctx context.Context, dir string) (holds []hold, err error) {
	files, err := b.store.List(ctx, dir)
	for _, file := range files {
		rest, isHold := strings.CutPrefix(file, holdPrefix)
		stamp, cluster, _ := strings.Cut(rest, "Z-")
		began, malformed := time.Parse(nameLayout, stamp+"Z")
		if isHold && malformed == nil && time.Since(began) < abandonedAfter {
			holds = append(holds, hold{file, began, cluster})
		}
	}
	return holds, err
}

// putHold writes a hold, if the store can be written to. A restore needs only read access.
func (b *Backup) putHold(ctx context.Context, h hold) {
	ctx, cancel := context.WithTimeout(ctx, holdTimeout)
	defer cancel()
	_ = b.store.Put(ctx, path.Join(b.dir, h.file), func(io.Writer) error { return nil })
}

// removeHolds removes the holds that match. One that cannot be removed ends by itself.
func (b *Backup) removeHolds(ctx context.Context, match func(hold) bool) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), holdTimeout)
	defer cancel()
	holds, _ := b.listHolds(ctx, b.dir)
	for _, h := range holds {
		if match(h) {
			_ = b.store.Remove(ctx, path.Join(b.dir, h.file))
		}
	}
}

// TakenDuringRestore returns the location of an older backup in b's destination, whose restore into b's cluster began
// before b ended and has not finished. It is "" if there is none, or if b was opened by its own path.
func (b *Backup) TakenDuringRestore(ctx context.Context) (source string) {
	if b.dir == "" {
		return ""
	}
	overlaps := func(h hold) bool { return h.cluster == b.Cluster.ID && h.began.Before(b.Ended) }
	names, _ := backupNames(ctx, b.store) // what cannot be listed must not prevent a restore
	for _, name := range names {
		if name >= b.dir {
			continue
		}
		if holds, _ := b.listHolds(ctx, name); slices.ContainsFunc(holds, overlaps) {
			return b.store.Locate(name)
		}
	}
	return ""
}
