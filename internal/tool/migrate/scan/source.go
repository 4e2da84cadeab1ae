package scan

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/tool/migrate/load"
	"shoal/internal/tool/remote"
)

// unknownSize is the size assumed for each key of a server that forbids MEMORY USAGE.
const unknownSize = 128 << 10

// sourceError is a failure of the source, as opposed to one of the target.
type sourceError struct{ error }

func (e sourceError) Unwrap() error { return e.error }

func fromSource(err error) error {
	if err == nil {
		return nil
	}
	return sourceError{err}
}

// source reads one server. Its errors are of the type sourceError.
type source struct {
	options   remote.Options
	clients   map[int]*redis.Client
	deadlines bool // it has PEXPIRETIME, as from Redis 7.0 on
}

func (s *source) client(db int) *redis.Client {
	if s.clients[db] == nil {
		o := s.options.Redis(db)
		o.DialerRetries, o.ReadTimeout = 1, silence
		s.clients[db] = redis.NewClient(o)
	}
	return s.clients[db]
}

func (s *source) close() {
	for _, c := range s.clients {
		_ = c.Close() // no reply is awaited
	}
}

func (s *source) keyspace(ctx context.Context) (map[int]int64, error) {
	sizes, err := load.Keyspace(ctx, s.client(0))
	return sizes, fromSource(err)
}

// flushes returns a text that changes whenever a command replaces a whole database. Keyspace events report none of
// these, and tracking omits SWAPDB.
func (s *source) flushes(ctx context.Context) (string, error) {
	stats, err := s.client(0).Info(ctx, "commandstats").Result()
	if err != nil && !isRefusal(err) {
		return "", fromSource(err)
	}
	calls := map[string]string{}
	for line := range strings.Lines(stats) {
		name, rest, _ := strings.Cut(line, ":")
		calls[name], _, _ = strings.Cut(rest, ",")
	}
	return calls["cmdstat_flushdb"] + " " + calls["cmdstat_flushall"] + " " + calls["cmdstat_swapdb"], nil
}

// each runs some commands, given without the key, on each key. It returns the replies in that order.
func (s *source) each(ctx context.Context, db int, names []string, commands ...[]any) ([]*redis.Cmd, error) {
	pipe := s.client(db).Pipeline()
	var replies []*redis.Cmd
	for _, name := range names {
		for _, args := range commands {
			replies = append(replies, pipe.Do(ctx, append(slices.Clip(args), name)...))
		}
	}
	if err := load.Exec(ctx, pipe); err != nil {
		return nil, fromSource(err)
	}
	for _, reply := range replies {
		if err := reply.Err(); err != nil && err != redis.Nil {
			return nil, fromSource(fmt.Errorf("%s: %w", strings.ToUpper(reply.Name()), err))
		}
	}
	return replies, nil
}

// missing returns the keys that do not exist.
func (s *source) missing(ctx context.Context, db int, names []string) (missing []string, _ error) {
	replies, err := s.each(ctx, db, names, []any{"EXISTS"})
	for i, reply := range replies {
		if reply.Val() == int64(0) {
			missing = append(missing, names[i])
		}
	}
	return missing, err
}

// sizes estimates the bytes of keys.
func (s *source) sizes(ctx context.Context, db int, names []string) ([]int64, error) {
	replies, err := s.each(ctx, db, names, []any{"MEMORY", "USAGE"})
	if err != nil && !isRefusal(err) {
		return nil, err
	}
	sizes := make([]int64, len(names))
	for i := range sizes {
		sizes[i] = unknownSize
		if err == nil {
			sizes[i], _ = replies[i].Val().(int64)
		}
	}
	return sizes, nil
}

// dump is a key as the source had it.
type dump struct {
	name    string
	payload string // "": the key does not exist
	expiry  int64  // unix ms; 0: none
}

// dumps needs no transaction: a key that changes between its two reads is reported, and read again.
func (s *source) dumps(ctx context.Context, db int, names []string) ([]dump, error) {
	readTTL := "PEXPIRETIME"
	if !s.deadlines {
		readTTL = "PTTL"
	}
	replies, err := s.each(ctx, db, names, []any{"DUMP"}, []any{readTTL})
	if err != nil {
		return nil, err
	}
	dumps, now := make([]dump, len(names)), time.Now().UnixMilli()
	for i := range dumps {
		d := &dumps[i]
		d.name = names[i]
		d.payload, _ = replies[2*i].Val().(string)
		switch ttl, _ := replies[2*i+1].Val().(int64); {
		case ttl == -2: // it has expired since DUMP
			d.payload = ""
		case ttl >= 0 && s.deadlines:
			d.expiry = ttl
		case ttl >= 0:
			d.expiry = now + ttl
		}
	}
	return dumps, nil
}
