package load

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"

	"shoal/internal/tool/migrate/apply"
	"shoal/internal/tool/migrate/rewrite"
	"shoal/internal/types"
)

// The commands of a log must not see the keys that the target already has: RPUSH would add to one, and DEL would remove
// what another shard of the source has supplied. So those keys are set aside first, and each that the log does not
// leave behind is put back. The same goes for the names of the snapshot's expired keys, which are loaded because a
// command may renew them.

// maxRememberedBytes bounds the names that are remembered in order to handle each key once.
const maxRememberedBytes, nameOverhead = 64 << 20, 64

// clearKeys sets aside the keys that the commands use. It also deletes the marks of an earlier attempt, which would
// hide commands.
func (f *Files) clearKeys(ctx context.Context, o Options, config apply.Config) error {
	t, names := config.Target, rewrite.NewNames(config.Name)
	var occupied, unsaved []int
	for _, db := range config.Claimed() {
		has, err := hasImportedKeys(ctx, t, db)
		if err != nil {
			return err
		}
		// After an earlier attempt, the keys may be that attempt's own.
		attempted, err := exists(ctx, t, db, names.Aside())
		if err != nil {
			return err
		}
		if has {
			occupied = append(occupied, db)
		}
		if has && !attempted {
			unsaved = append(unsaved, db)
		}
	}
	if len(occupied) > 0 {
		if err := apply.New(config, rewrite.Position{}).RemoveMarks(ctx); err != nil {
			return err
		}
	}
	save := func(db int, key []byte) (command, error) { return setAside(ctx, t, db, key, names.AsideName(db, key)) }
	if err := f.forExpiredKeys(ctx, o, unsaved, save); err != nil {
		return err
	}
	if err := f.forUsedKeys(ctx, o, unsaved, save); err != nil {
		return err
	}
	for _, db := range config.Claimed() {
		if err := t.Retry(ctx, func() error { return t.Client(db).Set(ctx, names.Aside(), "", 0).Err() }); err != nil {
			return err
		}
	}
	return f.forUsedKeys(ctx, o, occupied, deleteKey)
}

// setAside returns the command that copies a key, or nil if there is nothing to copy.
func setAside(ctx context.Context, t *apply.Target, db int, key, aside []byte) (command, error) {
	if len(aside) <= types.MaxKey {
		return command{"COPY", key, aside, "REPLACE"}, nil
	}
	found, err := exists(ctx, t, db, string(key))
	if err != nil || !found {
		return nil, err
	}
	return nil, fmt.Errorf("the log uses the key %.40q... of database %d, whose name is too long to set it aside: "+
		"rename or delete it in the cluster first", key, db)
}

func exists(ctx context.Context, t *apply.Target, db int, key string) (bool, error) {
	var n int64
	err := t.Retry(ctx, func() (err error) {
		n, err = t.Client(db).Exists(ctx, key).Result()
		return err
	})
	return n > 0, err
}

// keyStep returns a command for a key, which may be repeated, or nil.
type keyStep func(db int, key []byte) (command, error)

// forUsedKeys takes a step on each key that the log uses in some databases.
func (f *Files) forUsedKeys(ctx context.Context, o Options, dbs []int, on keyStep) error {
	if len(dbs) == 0 {
		return nil
	}
	o.Progress = nil
	w, translator := newWriter(ctx, &o), f.stream(o).Translator()
	handled, remembered := map[keyID]bool{}, 0
	return w.close(f.eachCommand(ctx, o, func(args [][]byte, _ int64) error {
		action, err := translator.Translate(args)
		action.Uses(func(db int, key []byte) {
			if err != nil || !slices.Contains(dbs, db) || handled[keyID{db, string(key)}] {
				return
			}
			remembered += len(key) + nameOverhead
			if remembered > maxRememberedBytes {
				handled, remembered = map[keyID]bool{}, 0
			}
			handled[keyID{db, string(key)}] = true
			var step command
			step, err = on(db, key)
			if step != nil {
				err = w.add(db, step, len(key))
			}
		})
		return err
	}))
}

// forExpiredKeys takes a step on each key of the snapshot that has expired, in some databases.
func (f *Files) forExpiredKeys(ctx context.Context, o Options, dbs []int, on keyStep) error {
	first := f.parts[0]
	if len(dbs) == 0 || first.from == 0 {
		return nil
	}
	o.Progress, o.KeepExpired = nil, false
	w := newWriter(ctx, &o)
	s := snapshot{Options: o, report: newReport()}
	s.onExpired = func(db int, key []byte) error {
		if !slices.Contains(dbs, db) {
			return nil
		}
		step, err := on(db, bytes.Clone(key))
		if step == nil {
			return err
		}
		return w.add(db, step, len(key))
	}
	return w.close(s.read(ctx, first.in))
}

// putBack restores the keys that were set aside and that the log has not replaced. It keeps the copies, so the import
// can still be undone.
func putBack(ctx context.Context, config apply.Config) error {
	t, aside := config.Target, rewrite.NewNames(config.Name).Aside()
	if err := requireImportMode(ctx, t, config.Claimed()); err != nil {
		return err
	}
	for _, db := range config.Claimed() {
		if err := restoreAbsent(ctx, t, db, aside); err != nil {
			return err
		}
	}
	return nil
}

// dropCopies deletes the keys that were set aside. All databases give up their record of the copies first, and in
// direct succession, so that a kill rarely leaves only some to be rolled back.
func dropCopies(ctx context.Context, config apply.Config) error {
	t, aside := config.Target, rewrite.NewNames(config.Name).Aside()
	for _, db := range config.Claimed() {
		if err := t.Retry(ctx, func() error { return t.Client(db).Del(ctx, aside).Err() }); err != nil {
			return err
		}
	}
	for _, db := range config.Claimed() {
		if err := removeMatching(ctx, t, db, aside+"{*"); err != nil {
			return err
		}
	}
	return nil
}

func deleteKey(_ int, key []byte) (command, error) { return command{"DEL", key}, nil }

// removeKeys deletes one key, and then all that match a pattern.
func removeKeys(ctx context.Context, t *apply.Target, db int, first, pattern string) error {
	if err := t.Retry(ctx, func() error { return t.Client(db).Del(ctx, first).Err() }); err != nil {
		return err
	}
	return removeMatching(ctx, t, db, pattern)
}

func removeMatching(ctx context.Context, t *apply.Target, db int, pattern string) error {
	return forKeys(ctx, t, db, pattern, func(names []string) error { return t.Client(db).Del(ctx, names...).Err() })
}

// originalOf returns the key that is set aside under a name.
func originalOf(name string) string {
	_, key, _ := strings.Cut(name, "}")
	return key
}

// forKeys passes the names of the keys that match a pattern to a step that may be repeated.
func forKeys(ctx context.Context, t *apply.Target, db int, pattern string, step func(names []string) error) error {
	for cursor, more := uint64(0), true; more; more = cursor != 0 {
		err := t.Retry(ctx, func() error {
			names, next, err := t.Client(db).Scan(ctx, cursor, pattern, 1000).Result()
			if err == nil && len(names) > 0 {
				err = step(names)
			}
			if err == nil {
				cursor = next
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// restoreAbsent copies back the keys that an ordinary client does not find. An importer also finds expired ones.
func restoreAbsent(ctx context.Context, t *apply.Target, db int, aside string) error {
	ordinary := t.Options.Client(db)
	defer ordinary.Close()
	return forKeys(ctx, t, db, aside+"{*", func(copies []string) error {
		reads := ordinary.Pipeline()
		found := make([]*redis.IntCmd, len(copies))
		for i, name := range copies {
			found[i] = reads.Exists(ctx, originalOf(name))
		}
		if _, err := reads.Exec(ctx); err != nil {
			return err
		}
		var restore []command
		for i, name := range copies {
			if found[i].Val() == 0 {
				restore = append(restore, command{"COPY", name, originalOf(name), "REPLACE"})
			}
		}
		_, err := pipeline(ctx, t.Client(db), restore)
		return err
	})
}
