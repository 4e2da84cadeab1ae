package load

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"
)

// These functions query a running source, for the packages that read it with ordinary commands.

// Source returns the source database of a target database.
func (d Databases) Source(target int) int {
	for source, mapped := range d {
		if mapped == target {
			return source
		}
	}
	return target
}

// Least returns the size below which no key is refused.
func (l Limits) Least() int { return min(l.argument(), l.key()) }

// Keyspace returns the number of keys in each database of a server that has any.
func Keyspace(ctx context.Context, c *redis.Client) (map[int]int64, error) {
	text, err := c.Info(ctx, "keyspace").Result()
	sizes := map[int]int64{}
	for line := range strings.Lines(text) {
		db, keys := 0, int64(0)
		if _, err := fmt.Sscanf(line, "db%d:keys=%d", &db, &keys); err == nil && keys > 0 {
			sizes[db] = keys
		}
	}
	return sizes, err
}

// Libraries returns the code of a server's function libraries by name. Redis before 7.0 has none.
func Libraries(ctx context.Context, c *redis.Client) (map[string]string, error) {
	list, err := c.FunctionList(ctx, redis.FunctionListQuery{WithCode: true}).Result()
	if err != nil && !redis.HasErrorPrefix(err, "unknown command") {
		return nil, fmt.Errorf("cannot list the function libraries, which --skip functions leaves out: %w", err)
	}
	codes := map[string]string{}
	for _, library := range list {
		codes[library.Name] = library.Code
	}
	return codes, nil
}

// Exec runs a pipeline, and leaves the errors of single commands to the caller. It fails if the commands have not run:
// after a refused login or SELECT they have neither a reply nor an error.
func Exec(ctx context.Context, pipe redis.Pipeliner) error {
	commands, err := pipe.Exec(ctx)
	hasFailed := func(c redis.Cmder) bool { return c.Err() != nil }
	if errors.As(err, new(redis.Error)) && slices.ContainsFunc(commands, hasFailed) {
		return nil
	}
	return err
}

// HasCommand reports whether a server knows a command that needs arguments. It calls it without any.
func HasCommand(ctx context.Context, c *redis.Client, name string) (bool, error) {
	err := c.Do(ctx, name).Err()
	if redis.IsAuthError(err) || err != nil && !errors.As(err, new(redis.Error)) {
		return false, err
	}
	return !redis.HasErrorPrefix(err, "unknown command"), nil
}
