package apply

import (
	"context"
	"slices"
	"strings"

	"shoal/internal/tool/migrate/rewrite"
	"shoal/internal/types"
)

// Flush removes the stream's keys and marks from the databases of the import, outside the order of the stream. A
// database that the import has not claimed holds none of its keys, and is left alone.
func (a *Applier) Flush(ctx context.Context, f rewrite.Flush) error {
	clear(a.marks.known)
	for _, db := range a.config.Claimed() {
		if !f.All && db != f.DB {
			continue
		}
		var err error
		if a.config.Owns != nil {
			err = a.removeOwnKeys(ctx, db)
		} else {
			err = a.config.Target.Retry(ctx, func() error { return a.config.Target.Client(db).FlushDB(ctx).Err() })
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (a *Applier) removeOwnKeys(ctx context.Context, db int) error {
	foreign := func(key string) bool {
		if types.IsImportKey(key) {
			return !strings.HasPrefix(key, a.marks.names.Prefix())
		}
		return !a.config.Owns([]byte(key))
	}
	for cursor, done := uint64(0), false; !done; {
		err := a.config.Target.Retry(ctx, func() error {
			client := a.config.Target.Client(db)
			keys, next, err := client.Scan(ctx, cursor, "", keysPerCommand).Result()
			if keys = slices.DeleteFunc(keys, foreign); err == nil && len(keys) > 0 {
				err = client.Del(ctx, keys...).Err()
			}
			if err == nil {
				cursor, done = next, next == 0
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}
