package follow

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"shoal/internal/sleep"
	"shoal/internal/tool/migrate/apply"
	"shoal/internal/tool/migrate/load"
)

const watchInterval = time.Second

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
	c.target.Close() // so that the writes which others have sent until now settle first
	if err := requireEmpty(ctx, c.target, db); err != nil {
		return errors.Join(err, c.mode(ctx, "END", db))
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

// check fails if a database has left this import, so that its keys may have expired or changed.
func (c *claims) check(ctx context.Context) error {
	lost, err := c.lost(ctx)
	if len(lost) > 0 {
		return fmt.Errorf("database %d at %s is not in import mode for this import: check --at, or run --abort and "+
			"start again", lost[0], c.target.Options.Addr)
	}
	return err
}

// lost returns the claimed databases that have left import mode, or that another import has claimed since.
func (c *claims) lost(ctx context.Context) (dbs []int, _ error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	err := c.target.Retry(ctx, func() (err error) {
		dbs, err = notWritable(ctx, c.target, c.list())
		return err
	})
	return dbs, err
}

// withoutOthers returns the claimed databases, except those that another import has now.
func (c *claims) withoutOthers(ctx context.Context) ([]int, error) {
	lost, err := c.lost(ctx)
	if err != nil || len(lost) == 0 {
		return c.list(), err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	importing, err := underImport(ctx, c.target)
	isAnothers := func(db int) bool { return slices.Contains(lost, db) && slices.Contains(importing, int64(db)) }
	return slices.DeleteFunc(c.list(), isAnothers), err
}

// notWritable returns those of some databases that an import may not write to.
func notWritable(ctx context.Context, target *apply.Target, dbs []int) ([]int, error) {
	own, err := target.Writable(ctx)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(dbs, func(db int) bool { return slices.Contains(own, int64(db)) }), nil
}

// errEnded means that a database has left the import while it was running.
var errEnded = errors.New("IMPORT END has opened a target database for other clients, so the import has stopped")

// watch returns errEnded once a database has left the import, which an idle importer would not notice. It uses a
// connection of its own, and leaves outages to those who write.
func (c *claims) watch(ctx context.Context, target *apply.Target) error {
	defer target.Close()
	for sleep.For(ctx, watchInterval) {
		if lost, _ := notWritable(ctx, target, c.list()); len(lost) > 0 {
			return errEnded
		}
	}
	return nil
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
