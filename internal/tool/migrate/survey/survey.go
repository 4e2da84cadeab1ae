package survey

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"

	"shoal/internal/tool/migrate/compare"
	"shoal/internal/tool/migrate/load"
	"shoal/internal/tool/migrate/rewrite"
	"shoal/internal/types"
	"shoal/ring"
)

const (
	pageKeys   = 1000
	largestFew = 5
)

// Options describes a survey.
type Options struct {
	load.Options // what would be imported

	Source []compare.Shard
	// Supports reports whether shoal has a command, which is named as in INFO commandstats: "get" or "client|list".
	Supports func(command string) bool
}

// Run examines all shards of a source.
func Run(ctx context.Context, o Options) (*Report, error) {
	r := &Report{
		keys: map[int]int64{}, unsupported: map[string]int64{}, forbidden: map[string]need{},
		refused: map[load.Class]*refusals{}, skip: o.Skip,
	}
	for _, shard := range o.Source {
		if err := (examiner{o, shard, r}).run(ctx); err != nil {
			return nil, fmt.Errorf("the source at %s: %w", shard.Addr, err)
		}
	}
	return r, nil
}

// examiner adds one server to a report.
type examiner struct {
	Options
	shard  compare.Shard
	report *Report
}

func (e examiner) run(ctx context.Context) error {
	c := e.shard.Client(0)
	defer c.Close()
	if err := e.permissions(ctx, c); err != nil {
		return err
	}
	if err := e.commands(ctx, c); err != nil {
		return err
	}
	if e.report.forbids("SCAN") || e.report.forbids("TYPE") {
		return nil
	}
	sizes, err := load.Keyspace(ctx, c)
	if err != nil {
		return err
	}
	for _, db := range slices.Sorted(maps.Keys(sizes)) {
		unmapped := e.Databases.Target(db) >= ring.Databases
		if unmapped && e.Databases.IsSingle() {
			continue
		}
		if unmapped {
			e.report.refuse(rewrite.ExtraDatabases, sizes[db], fmt.Sprintf("database %d has no target", db))
		} else if err := e.database(ctx, db); err != nil {
			return err
		}
	}
	return nil
}

// serverOnly lists commands that servers and their tools send to each other, and applications do not.
// Of CLUSTER, shoal lacks only subcommands of that kind.
var serverOnly = []string{
	"psync", "sync", "replconf", "replicaof", "slaveof", "restore-asking", "migrate", "failover", "cluster",
}

// commands finds the commands that clients have sent and shoal lacks.
func (e examiner) commands(ctx context.Context, c *redis.Client) error {
	stats, err := c.Info(ctx, "commandstats").Result()
	for line := range strings.Lines(stats) {
		name, counts, _ := strings.Cut(strings.TrimPrefix(line, "cmdstat_"), ":")
		var calls int64
		if n, _ := fmt.Sscanf(counts, "calls=%d", &calls); n == 0 || calls == 0 {
			continue
		}
		if command, _, _ := strings.Cut(name, "|"); !e.Supports(name) && !slices.Contains(serverOnly, command) {
			e.report.unsupported[name] += calls
		}
	}
	return err
}

// database measures the keys of one database.
func (e examiner) database(ctx context.Context, db int) error {
	c := e.shard.Client(db)
	defer c.Close()
	for cursor, more := uint64(0), true; more; more = cursor != 0 {
		names, next, err := c.Scan(ctx, cursor, "", pageKeys).Result()
		if err != nil {
			return err
		}
		cursor = next
		names = slices.DeleteFunc(names, func(name string) bool { return !e.Selects([]byte(name)) })
		pipe := c.Pipeline()
		kinds, sizes := make([]*redis.StatusCmd, len(names)), make([]*redis.IntCmd, len(names))
		for i, name := range names {
			kinds[i], sizes[i] = pipe.Type(ctx, name), pipe.MemoryUsage(ctx, name)
		}
		if err := load.Exec(ctx, pipe); err != nil { // a key may be gone, or MEMORY forbidden
			return err
		}
		for i, name := range names {
			e.key(key{db: db, name: name, kind: kinds[i].Val(), bytes: sizes[i].Val()})
		}
	}
	return nil
}

// key is a key of the source, with the memory that it takes there.
type key struct {
	db         int
	name, kind string
	bytes      int64
}

func (k key) String() string { return fmt.Sprintf("key %.100q in database %d", k.name, k.db) }

func (e examiner) key(k key) {
	r := e.report
	switch {
	case k.kind == "none" || k.kind == "":
	case k.kind == "array":
		r.refuse(rewrite.Arrays, 1, fmt.Sprintf("%s: shoal does not have the array type", k))
	case !slices.Contains([]string{"string", "list", "set", "zset", "hash", "stream"}, k.kind):
		r.refuse(rewrite.Modules, 1, fmt.Sprintf("%s: shoal does not have the module type %s", k, k.kind))
	case len(k.name) > types.MaxKey:
		r.refuse(load.Oversized, 1, fmt.Sprintf("%s: its name is too long", k))
	default:
		r.add(e.Databases.Target(k.db), k)
		if k.bytes > int64(e.Limits.Least()) {
			r.large++
		}
	}
}
