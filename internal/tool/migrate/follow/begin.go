package follow

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"

	"shoal/internal/tool/migrate/apply"
	"shoal/internal/tool/migrate/compare"
	"shoal/internal/tool/migrate/load"
	"shoal/internal/tool/migrate/psync"
	"shoal/internal/tool/remote"
	"shoal/ring"
)

// begin records a new import.
func begin(ctx context.Context, o Options, s *store) error {
	src := &source{options: o.Source, clients: map[string]*redis.Client{}}
	defer src.close()
	shards, err := src.resolve(ctx)
	if err != nil {
		return err
	}
	id := strings.ToLower(rand.Text()[:10])
	target := &apply.Target{Options: o.Target, Name: "live-" + id + "-mode", Waiting: o.Waiting}
	defer target.Close()
	if err := load.RequireOwnKeys(ctx, target, id); err != nil {
		return err
	}
	for _, shard := range shards {
		// Each database is checked again when it is claimed, but by then the source has sent its snapshot.
		sizes, err := load.Keyspace(ctx, src.client(shard.Addr))
		if err != nil {
			return fmt.Errorf("the source at %s: %w", shard.Addr, err)
		}
		for _, db := range slices.Sorted(maps.Keys(sizes)) {
			if into := o.Databases.Target(db); into < ring.Databases && len(o.Match) == 0 {
				if err := requireUnused(ctx, target, into); err != nil {
					return err
				}
			}
		}
	}
	return s.update(func(s *state) {
		*s = state{
			Format: firstFormat, ID: id, Source: o.Source.Addr, Mapping: o.Databases.String(), Phase: following,
			Match: o.Match, Unslotted: o.Layout.Unslotted, Master: src.masterName, Named: true,
		}
		if len(s.Match) > 0 || s.Unslotted {
			s.Format = secondFormat
		}
		for _, shard := range shards {
			s.Streams = append(s.Streams, streamState{shard: shard})
		}
	})
}

// Shards returns the servers that hold the data of a source.
func Shards(ctx context.Context, at remote.Options) ([]compare.Shard, error) {
	src := &source{options: at, clients: map[string]*redis.Client{}}
	defer src.close()
	var err error
	src.shards, err = src.resolve(ctx)
	return src.servers(), err
}

// resolve returns the shards that the user means by an address: those of its Redis Cluster, the master of a Sentinel,
// or the server itself.
func (s *source) resolve(ctx context.Context) ([]shard, error) {
	addr := s.options.Addr
	server, err := s.info(ctx, addr, "server")
	if err == nil && server["shoal_version"] == "" && isSentinel(server) {
		var m master
		if m, err = s.askSentinel(ctx); err == nil {
			addr, s.masterName = m.addr, m.name
			server, err = s.info(ctx, addr, "server")
		}
	}
	switch {
	case redis.IsAuthError(err):
		return nil, psync.ErrCredentials
	case err != nil:
		return nil, err
	case server["shoal_version"] != "":
		return nil, errors.New("the source is a shoal cluster: use shoal backup and shoal restore")
	}
	return s.discover(ctx, addr)
}
