package backup

import (
	"context"
	"io"
	"path"
	"slices"
	"strings"
	"time"
)

// A restore keeps an empty file in its source, so that the Prune of a scheduled backup leaves that alone. The file's
// name has the time at which the restore began, because a killed restore cannot remove it.
const (
	holdPrefix  = "restoring-"
	holdTimeout = 10 * time.Second // for writing or removing the file
)

// hold protects the backup from Prune until release is called, if its store can be written to.
func (b *Backup) hold(ctx context.Context) (release func()) {
	name := path.Join(b.dir, holdPrefix+time.Now().UTC().Format(nameLayout))
	putting, cancel := context.WithTimeout(ctx, holdTimeout)
	defer cancel()
	if b.store.Put(putting, name, func(io.Writer) error { return nil }) != nil {
		return func() {} // a restore needs only read access
	}
	return func() {
		removing, cancel := context.WithTimeout(context.WithoutCancel(ctx), holdTimeout)
		defer cancel()
		_ = b.store.Remove(removing, name) // the hold ends by itself
	}
}

// isHeld reports whether the files of a backup include a hold that is not abandoned at now.
func isHeld(files []string, now time.Time) bool {
	return slices.ContainsFunc(files, func(file string) bool {
		text, isHold := strings.CutPrefix(file, holdPrefix)
		began, err := time.Parse(nameLayout, text)
		return isHold && err == nil && now.Sub(began) < abandonedAfter
	})
}
