package load

import (
	"context"
	"maps"
	"slices"
	"strings"

	"shoal/internal/tool/migrate/apply"
	"shoal/internal/tool/migrate/rewrite"
)

// filePrefix begins the name of every import of files.
const filePrefix = "file-"

// undoLeftovers puts back all keys that unfinished imports of other files have set aside in a database, and deletes
// those imports' own keys. The stream own is about to be repeated, and is left alone.
func undoLeftovers(ctx context.Context, t *apply.Target, db int, own string) error {
	streams := map[string]bool{}
	err := forKeys(ctx, t, db, rewrite.Prefix+filePrefix+"*", func(names []string) error {
		for _, name := range names {
			stream, _, _ := strings.Cut(strings.TrimPrefix(name, rewrite.Prefix), ":")
			streams[stream] = true
		}
		return nil
	})
	if err != nil {
		return err
	}
	delete(streams, own)
	for _, stream := range slices.Sorted(maps.Keys(streams)) {
		if err := undo(ctx, t, db, rewrite.NewNames(stream)); err != nil {
			return err
		}
	}
	return nil
}

func undo(ctx context.Context, t *apply.Target, db int, names rewrite.Names) error {
	replaced, err := exists(ctx, t, db, names.Aside()) // otherwise the keys themselves are intact
	if err != nil {
		return err
	}
	if replaced {
		err := forKeys(ctx, t, db, names.Aside()+"{*", func(copies []string) error {
			var restore []command
			for _, name := range copies {
				restore = append(restore, command{"COPY", name, originalOf(name), "REPLACE"})
			}
			_, err := pipeline(ctx, t.Client(db), restore)
			return err
		})
		if err != nil {
			return err
		}
	}
	return removeKeys(ctx, t, db, names.Aside(), names.Prefix()+"*")
}
