package scan

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/cespare/xxhash/v2"

	"shoal/internal/rdb"
	"shoal/internal/tool/migrate/apply"
	"shoal/internal/tool/migrate/load"
	"shoal/internal/tool/migrate/rewrite"
	"shoal/internal/types"
	"shoal/ring"
)

const (
	batchKeys  = 1000
	batchBytes = 8 << 20 // of the keys that are read at once; a single key may be larger
	// A key above these limits is written in pieces, because one RESTORE would delay the other clients of a node.
	maxRestoreBytes, maxRestoreItems = 1 << 20, 4096
)

// key names a key of the source.
type key struct {
	db   int
	name string
}

// copier makes keys and function libraries of the target equal to those of the source.
type copier struct {
	*Config
	source *source
	target *apply.Target

	// streams has a hash of the last copy of each stream. No notification reports what consumer groups do.
	streams   map[key]uint64
	libraries map[string]string // the code that was last copied
	skipped   map[load.Class]bool
}

func newCopier(c *Config) copier {
	return copier{
		Config: c, target: &apply.Target{Options: c.Target, Name: c.Name, Import: c.Import, Waiting: c.Waiting},
		streams: map[key]uint64{}, skipped: map[load.Class]bool{},
	}
}

// own omits the keys of other shards, those that are not imported, and those that imports keep for themselves.
func (c *copier) own(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		key := []byte(name)
		return types.IsImportKey(name) || c.Owns != nil && !c.Owns(key) || !c.Selects(key)
	})
}

// databases returns the source's databases that have keys on either side, and the number of its keys.
func (c *copier) databases(ctx context.Context) (dbs []int, keys int64, _ error) {
	sizes, err := c.source.keyspace(ctx)
	if err != nil {
		return nil, 0, err
	}
	for db, size := range sizes {
		switch unmapped := c.Databases.Target(db) >= ring.Databases; {
		case unmapped && c.Databases.IsSingle():
		case unmapped && c.Skip.Has(rewrite.ExtraDatabases):
			c.skip(rewrite.ExtraDatabases)
		default:
			dbs, keys = append(dbs, db), keys+size
		}
	}
	for _, target := range c.Claimed() {
		dbs = append(dbs, c.Databases.Source(target))
	}
	slices.Sort(dbs)
	return slices.Compact(dbs), keys, nil
}

func (c *copier) skip(class load.Class) {
	if !c.skipped[class] {
		c.skipped[class] = true
		c.Notice(fmt.Sprintf("The source has %s, which --skip leaves out.", class))
	}
}

// copyEverywhere copies keys in every database, because tracking does not say in which one they have changed.
func (c *copier) copyEverywhere(ctx context.Context, names []string) error {
	if len(names) == 0 {
		return nil
	}
	dbs, _, err := c.databases(ctx)
	for _, db := range dbs {
		if err == nil {
			err = c.copy(ctx, db, names)
		}
	}
	return err
}

// copy copies keys of a source database, and deletes those that it does not have.
func (c *copier) copy(ctx context.Context, db int, names []string) error {
	for some := range slices.Chunk(c.own(names), batchKeys) {
		sizes, err := c.source.sizes(ctx, db, some)
		if err != nil {
			return err
		}
		for from, to := 0, 0; from < len(some); from = to {
			for bytes := int64(0); to < len(some) && (to == from || bytes+sizes[to] <= batchBytes); to++ {
				bytes += sizes[to]
			}
			dumps, err := c.source.dumps(ctx, db, some[from:to])
			if err == nil {
				err = c.write(ctx, db, dumps)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// write stores dumps of a source database in the target.
func (c *copier) write(ctx context.Context, db int, dumps []dump) error {
	target := c.Databases.Target(db)
	if !slices.Contains(c.Claimed(), target) {
		dumps = slices.DeleteFunc(dumps, func(d dump) bool { return d.payload == "" })
		if len(dumps) == 0 {
			return nil
		} else if target >= ring.Databases {
			return c.load(ctx, db, dumps[0]) // which explains the refusal
		} else if err := c.Claim(ctx, target); err != nil {
			return err
		}
	}
	var commands [][]any
	var written []string
	var others []dump
	for _, d := range dumps {
		if !c.needsCopy(key{db, d.name}, d) {
			continue
		}
		written = append(written, d.name)
		switch {
		case len(d.name) > types.MaxKey: // even DEL would fail
		case len(d.payload) <= min(maxRestoreBytes, c.Limits.Least()) && fitsRestore(d.payload):
			commands = append(commands, []any{"RESTORE", d.name, d.expiry, d.payload, "REPLACE", "ABSTTL"})
			continue
		default:
			commands = append(commands, []any{"DEL", d.name})
		}
		if d.payload != "" {
			others = append(others, d)
		}
	}
	err := c.run(ctx, target, commands...)
	for _, d := range others {
		if err == nil {
			err = c.load(ctx, db, d)
		}
	}
	for _, name := range written {
		c.Changed(target, []byte(name))
	}
	return err
}

// needsCopy reports false for a stream that has not changed since its last copy. The caller must copy any other key.
func (c *copier) needsCopy(k key, d dump) bool {
	if !rdb.IsStreamDump(d.payload) {
		delete(c.streams, k)
		return true
	}
	last, known := c.streams[k]
	c.streams[k] = xxhash.Sum64String(d.payload) + uint64(d.expiry)
	return !known || last != c.streams[k]
}

// fitsRestore reports whether one RESTORE would be quick, and would drop nothing.
func fitsRestore(payload string) bool {
	v, err := rdb.Decode([]byte(payload))
	if err != nil {
		return false
	}
	if v.Stream != nil {
		return len(v.Stream.Entries) <= maxRestoreItems && v.Stream.Deduplicated == 0
	}
	return len(v.Items) <= maxRestoreItems
}

// load imports a key as a file of its own. That writes a large key in pieces, and skips or refuses what shoal lacks.
func (c *copier) load(ctx context.Context, db int, d dump) error {
	file, err := rdb.FileOfDump(db, []byte(d.name), d.expiry, []byte(d.payload))
	if err != nil {
		return fmt.Errorf("the dump of key %.100q in database %d: %w", d.name, db, err)
	}
	o := c.Options
	o.KeepExpired, o.Progress = true, nil
	report, err := load.RDB(ctx, io.NewSectionReader(bytes.NewReader(file), 0, int64(len(file))), o)
	for class := range report.Skipped {
		c.skip(class)
	}
	return err
}

// run sends commands that may be repeated to a target database.
func (c *copier) run(ctx context.Context, db int, commands ...[]any) error {
	if len(commands) == 0 {
		return nil
	}
	return c.target.Retry(ctx, func() error {
		pipe := c.target.Client(db).Pipeline()
		for _, args := range commands {
			pipe.Do(ctx, args...)
		}
		replies, err := pipe.Exec(ctx)
		for _, reply := range replies {
			if reply.Err() != nil && errors.Is(err, reply.Err()) {
				return fmt.Errorf("%s %.100q: %w", strings.ToUpper(reply.Name()), reply.Args()[1], err)
			}
		}
		return err
	})
}

// prune deletes the keys of the target that a source database no longer has.
func (c *copier) prune(ctx context.Context, db int) error {
	target := c.Databases.Target(db)
	for cursor, more := uint64(0), slices.Contains(c.Claimed(), target); more; more = cursor != 0 {
		var names []string
		err := c.target.Retry(ctx, func() error {
			page, next, err := c.target.Client(target).Scan(ctx, cursor, "", batchKeys).Result()
			if err == nil {
				names, cursor = page, next
			}
			return err
		})
		if err == nil {
			names, err = c.source.missing(ctx, db, c.own(names))
		}
		if err == nil {
			err = c.copy(ctx, db, names)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// copyStreams copies the streams that have changed without a notification.
func (c *copier) copyStreams(ctx context.Context) error {
	byDB := map[int][]string{}
	for k := range c.streams {
		byDB[k.db] = append(byDB[k.db], k.name)
	}
	for db, names := range byDB {
		if err := c.copy(ctx, db, names); err != nil {
			return err
		}
	}
	return nil
}

// copyLibraries passes on how the function libraries have changed since the last call.
func (c *copier) copyLibraries(ctx context.Context) error {
	if c.Skip.Has(rewrite.Functions) {
		return nil
	}
	now, err := load.Libraries(ctx, c.source.client(0))
	if err != nil {
		return fromSource(err)
	}
	if c.libraries != nil && maps.Equal(now, c.libraries) {
		return nil
	}
	// A library that one shard of a Redis Cluster has never had may be another's.
	change := apply.LibraryChange{Load: now, Flush: c.Owns == nil}
	for name := range c.libraries {
		if _, kept := now[name]; !kept {
			change.Delete = append(change.Delete, name)
		}
	}
	if err := c.ChangeLibraries(ctx, change); err != nil {
		return err
	}
	c.libraries = now
	return nil
}
