package follow

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"shoal/internal/tool/migrate/apply"
	"shoal/internal/tool/migrate/load"
)

// claims puts target databases into import mode as the source turns out to use them, so that other applications keep
// the rest. It is safe for concurrent use.
type claims struct {
	store *store

	mu     sync.Mutex
	target *apply.Target
}

func (c *claims) list() []int { return c.store.get().claimed() }

func underImport(ctx context.Context, target *apply.Target) (dbs []int64, err error) {
	err = target.Retry(ctx, func() (err error) {
		dbs, err = target.Client(0).Do(ctx, "IMPORT", "STATUS").Int64Slice()
		return err
	})
	return dbs, err
}

// claim makes sure that a database is this import's. It records its intention first, so that --abort finds the database
// after a crash.
func (c *claims) claim(ctx context.Context, db int) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	begun, intended := c.store.get().Claims[db]
	if begun {
		return nil
	}
	require := requireUnused
	if intended { // the import mode may be this import's own, but no key is
		require = requireEmpty
	}
	if err := require(ctx, c.target, db); err != nil {
		return err
	}
	if err := c.store.update(func(s *state) { s.Claims[db] = false }); err != nil {
		return err
	}
	if err := c.mode(ctx, "BEGIN", db); err != nil {
		return err
	}
	return c.store.update(func(s *state) { s.Claims[db] = true })
}

func requireUnused(ctx context.Context, target *apply.Target, db int) error {
	if dbs, err := underImport(ctx, target); err != nil {
		return err
	} else if slices.Contains(dbs, int64(db)) {
		return fmt.Errorf("another import is using database %d of the cluster: continue it with its --state, or end "+
			"it with --abort or the command IMPORT END %[1]d", db)
	}
	return requireEmpty(ctx, target, db)
}

func requireEmpty(ctx context.Context, target *apply.Target, db int) error {
	occupied, err := load.HasKeys(ctx, target, db)
	if occupied {
		return fmt.Errorf("database %d of the cluster is not empty: empty it with FLUSHDB, or choose another with "+
			"--db, after --abort if the import has begun", db)
	}
	return err
}

// check fails if a database has left import mode, so that its keys may have expired or changed.
func (c *claims) check(ctx context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	dbs, err := underImport(ctx, c.target)
	for _, db := range c.list() {
		if err == nil && !slices.Contains(dbs, int64(db)) {
			return fmt.Errorf("database %d at %s is not in import mode: check --at, or run --abort and start again",
				db, c.target.Options.Addr)
		}
	}
	return err
}

// release ends the import mode.
func (c *claims) release(ctx context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	var dbs []int
	for db := range c.store.get().Claims {
		dbs = append(dbs, db)
	}
	if len(dbs) == 0 {
		return nil // IMPORT END without a database would end all imports
	}
	return c.mode(ctx, "END", dbs...)
}

func (c *claims) mode(ctx context.Context, change string, dbs ...int) error {
	args := []any{"IMPORT", change}
	for _, db := range dbs {
		args = append(args, db)
	}
	return c.target.Retry(ctx, func() error { return c.target.Client(0).Do(ctx, args...).Err() })
}
