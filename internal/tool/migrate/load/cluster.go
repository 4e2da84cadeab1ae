package load

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/redis/go-redis/v9"

	"shoal/internal/tool/migrate/apply"
	"shoal/internal/tool/migrate/rewrite"
	"shoal/internal/tool/remote"
	"shoal/internal/wire"
)

// Limits holds the sizes, in bytes, above which a cluster refuses data. Zero stands for a cluster's default.
type Limits struct {
	Argument int // one string or element
	Key      int // all elements of a key
}

// argument has the lowest default of any release.
func (l Limits) argument() int { return cmp.Or(l.Argument, 64<<20) }
func (l Limits) key() int      { return cmp.Or(l.Key, wire.MaxRow/3) }

// commandRoom is what a command needs of the query buffer beside its largest argument: above all, room for the key.
const commandRoom = 128 << 10

// AskLimits returns the limits of a cluster. It fails if the server is not a shoal that can import.
func AskLimits(ctx context.Context, target remote.Options) (Limits, error) {
	c := target.Client(0)
	defer c.Close()
	err := c.Do(ctx, "IMPORT", "STATUS").Err()
	if redis.HasErrorPrefix(err, "unknown command") {
		return Limits{}, fmt.Errorf("the server at %s is not shoal 0.3.0 or later", target.Addr)
	} else if err != nil {
		return Limits{}, err
	}
	// A user who may not run these commands gets the defaults.
	var l Limits
	setting := func(name string) int {
		n, _ := strconv.Atoi(c.ConfigGet(ctx, name).Val()[name])
		return n
	}
	l.Argument = setting("proto-max-bulk-len")
	if buffer := setting("client-query-buffer-limit"); buffer > commandRoom {
		l.Argument = min(l.Argument, buffer-commandRoom)
	}
	if n, _ := strconv.Atoi(c.InfoMap(ctx, "ring").Item("Ring", "ring_n")); n > 0 {
		l.Key = wire.MaxRow / n
	}
	return l, nil
}

// AskLayout finds out whether database 0 has slots, which a strong one does not. A user who may not ask gets the answer
// that always works. It provokes no CROSSSLOT, because the cluster would report that as an application's problem.
func AskLayout(ctx context.Context, target remote.Options) rewrite.Layout {
	info, err := remote.Snapshots{Options: target}.Info(ctx)
	return rewrite.Layout{Unslotted: err == nil && slices.Contains(info.Strong, 0)}
}

// connect returns a connection of the import, whose name ends with role.
func (o *Options) connect(role string) *apply.Target {
	return &apply.Target{
		Options: o.Target, Name: o.Name + "-" + role, Import: o.Import, Waiting: o.Waiting, Patience: o.patience,
	}
}

// HasKeys reports whether a database has a key that has not expired, once all earlier writes have settled.
func HasKeys(ctx context.Context, t *apply.Target, db int) (found bool, _ error) {
	ordinary := t.Options.Client(db)
	defer ordinary.Close()
	err := t.Retry(ctx, func() (err error) {
		found, err = scansAnyKey(ctx, ordinary)
		return err
	})
	return found, err
}

// hasImportedKeys is HasKeys for a database under import, in which an expired key counts.
func hasImportedKeys(ctx context.Context, t *apply.Target, db int) (found bool, _ error) {
	err := t.Retry(ctx, func() (err error) {
		found, err = scansAnyKey(ctx, t.Client(db))
		return err
	})
	return found, err
}

func scansAnyKey(ctx context.Context, c *redis.Client) (bool, error) {
	for cursor := uint64(0); ; {
		keys, next, err := c.Scan(ctx, cursor, "", 1000).Result()
		if err != nil || len(keys) > 0 || next == 0 {
			return len(keys) > 0, err
		}
		cursor = next
	}
}

// refuseOverwrites fails if an import could overwrite or delete more than the user has allowed.
func refuseOverwrites(ctx context.Context, t *apply.Target, planned *Report, replace bool) error {
	for _, db := range planned.Targets() {
		flushed := planned.flushes[rewrite.Flush{DB: db}] || planned.flushes[rewrite.Flush{All: true}]
		switch occupied, err := HasKeys(ctx, t, db); {
		case err != nil:
			return err
		case occupied && !replace:
			return fmt.Errorf("database %d of the cluster is not empty: add --replace to overwrite keys of the same "+
				"name, or choose another database with --db", db)
		case occupied && flushed:
			return fmt.Errorf("the append-only file has a FLUSHDB or FLUSHALL, which would delete all keys in "+
				"database %d of the cluster: run BGREWRITEAOF on the source, or empty that database first", db)
		case occupied && planned.unnamedReads[db] != "":
			return fmt.Errorf("the append-only file has %s, which would build on the keys in database %d of the "+
				"cluster: run BGREWRITEAOF on the source, or empty that database first", planned.unnamedReads[db], db)
		}
	}
	if len(planned.Code) == 0 {
		return nil
	}
	var libraries []redis.Library
	err := t.Retry(ctx, func() (err error) {
		libraries, err = t.Client(0).FunctionList(ctx, redis.FunctionListQuery{}).Result()
		return err
	})
	switch {
	case err != nil || len(libraries) == 0:
		return err
	case !replace:
		return errors.New("the cluster already has function libraries: add --replace to overwrite those of the same " +
			"name, or --skip functions")
	}
	return nil
}
