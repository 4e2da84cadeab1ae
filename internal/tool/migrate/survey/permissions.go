package survey

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/redis/go-redis/v9"

	"shoal/internal/tool/migrate/load"
	"shoal/internal/tool/migrate/rewrite"
	"shoal/internal/tool/migrate/scan"
)

// need says what an import uses a command for.
type need int

const (
	always    need = iota
	replicate      // without it, the import follows by SCAN
	track          // for following by SCAN; without it, that needs keyspace events
	freeze
	measure
)

// probe is a call that changes nothing. K stands for a key that does not exist.
type probe struct {
	command, arguments string
	need               need
}

var probes = []probe{
	{"SCAN", "0 COUNT 1", always}, {"TYPE", "K", always}, {"EXISTS", "K", always}, {"DUMP", "K", always},
	{"GETRANGE", "K 0 0", always}, {"LLEN", "K", always}, {"LRANGE", "K 0 0", always}, {"SCARD", "K", always},
	{"SSCAN", "K 0", always}, {"ZCARD", "K", always}, {"ZRANGE", "K 0 0", always}, {"HLEN", "K", always},
	{"HSCAN", "K 0", always}, {"XINFO STREAM", "K", always}, {"XINFO GROUPS", "K", always},
	{"XINFO CONSUMERS", "K g", always}, {"XRANGE", "K - +", always}, {"XPENDING", "K g", always},
	{"REPLCONF", "capa eof", replicate}, {"CLIENT ID", "", track}, {"CLIENT TRACKING", "OFF", track},
	{"CONFIG GET", "min-replicas-to-write", freeze}, {"CONFIG SET", "no-such-setting 0", freeze},
	{"MEMORY USAGE", "K", measure},
}

// newerProbes are for Redis 7.0 and later. An earlier one would answer this PSYNC with a snapshot.
var newerProbes = []probe{{"PEXPIRETIME", "K", always}, {"PSYNC", "? no-offset", replicate}}

// permissions finds the commands of an import that the server forbids or lacks.
func (e examiner) permissions(ctx context.Context, c *redis.Client) error {
	newer, err := load.HasCommand(ctx, c, "PEXPIRETIME")
	if err != nil {
		return err
	}
	all := append([]probe{}, probes...)
	if newer {
		all = append(all, newerProbes...)
	}
	if newer && !e.Skip.Has(rewrite.Functions) {
		all = append(all, probe{"FUNCTION LIST", "", always})
	}
	for _, p := range all {
		var args []any
		for word := range strings.FieldsSeq(p.command + " " + p.arguments) {
			if word == "K" {
				word = rewrite.Prefix + "probe"
			}
			args = append(args, word)
		}
		switch err := c.Do(ctx, args...).Err(); {
		case redis.HasErrorPrefix(err, "NOPERM"), redis.HasErrorPrefix(err, "unknown "):
			e.report.forbidden[p.command] = p.need
		case err != nil && !isReply(err):
			return fmt.Errorf("%s: %w", p.command, err)
		}
	}
	if e.report.forbiddenFor(replicate) == "" || e.report.unwatchable != nil {
		return nil
	}
	e.report.unwatchable, err = scan.Probe(ctx, e.shard.Options, c)
	return err
}

func isReply(err error) bool { return errors.As(err, new(redis.Error)) }
