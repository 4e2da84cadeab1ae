package backup

import (
	"context"
	"fmt"
	"io"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"
)

// A restore keeps an empty file in its source until it is complete: a hold. Prune spares a backup that has one, and a
// backup of the target that is taken meanwhile counts as partial. The file's name has the time at which the restore
// began, because an abandoned hold must end, the ID of the target cluster, and a hash of the selection.
const (
	holdPrefix  = "restoring-"
	holdTimeout = 10 * time.Second // for writing or removing the file
	// maxRenamed is how many entries of a destination are searched although they lack the name of a backup. Each takes
	// a request, and a bucket may hold many unrelated objects.
	maxRenamed = 100
)

var holdName = regexp.MustCompile(`^` + holdPrefix + `([-.\dT]+Z)-(\w+)-(\w+)$`)

type hold struct {
	file      string
	cluster   string
	selection string
}

const wholeBackup = "all" // as hold.selection

func newHold(began time.Time, cluster string, s Selection) hold {
	selection := wholeBackup
	if len(s.Databases)+len(s.Patterns) > 0 {
		selection = checksum(fmt.Appendf(nil, "%v %q", s.Databases, s.Patterns))[:8]
	}
	file := holdPrefix + strings.Join([]string{began.UTC().Format(nameLayout), cluster, selection}, "-")
	return hold{file: file, cluster: cluster, selection: selection}
}

// completes reports whether the success of h's restore makes up for the restore of another hold.
func (h hold) completes(other hold) bool {
	return h.cluster == other.cluster && (h.selection == wholeBackup || h.selection == other.selection)
}

// listHolds returns the holds of the backup in a directory that are not abandoned.
func (b *Backup) listHolds(ctx context.Context, dir string) (holds []hold, err error) {
	files, err := b.store.List(ctx, dir)
	for _, file := range files {
		parts := holdName.FindStringSubmatch(file)
		if parts == nil {
			continue
		}
		if began, err := time.Parse(nameLayout, parts[1]); err == nil && time.Since(began) < abandonedAfter {
			holds = append(holds, hold{file: file, cluster: parts[2], selection: parts[3]})
		}
	}
	return holds, err
}

func (b *Backup) putHold(ctx context.Context, h hold) error {
	ctx, cancel := context.WithTimeout(ctx, holdTimeout)
	defer cancel()
	return b.store.Put(ctx, path.Join(b.dir, h.file), func(io.Writer) error { return nil })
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

// findRestore returns the location of a hold in b's destination whose target is b's cluster, or "".
func (b *Backup) findRestore(ctx context.Context) string {
	names, _ := b.store.List(ctx, "") // what cannot be listed must not prevent a backup
	others := 0
	for _, name := range names {
		if !isBackupName(name) {
			others++
			if others > maxRenamed {
				continue
			}
		}
		holds, _ := b.listHolds(ctx, name)
		if i := slices.IndexFunc(holds, func(h hold) bool { return h.cluster == b.Cluster.ID }); i >= 0 {
			return b.store.Locate(path.Join(name, holds[i].file))
		}
	}
	return ""
}
