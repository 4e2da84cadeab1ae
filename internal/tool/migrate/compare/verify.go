package compare

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/redis/go-redis/v9"
	"golang.org/x/sync/errgroup"

	"shoal/internal/tool/migrate/load"
	"shoal/internal/tool/migrate/rewrite"
	"shoal/internal/tool/remote"
	"shoal/internal/types"
	"shoal/ring"
)

const (
	batchKeys = 256
	workers   = 4 // batches in progress
)

// Options describes a comparison.
type Options struct {
	load.Options // the target, the mapping of databases, and what the import has left out

	Source []Shard
	// Also lists target databases that are searched for extra keys even if the source's database is empty.
	Also []int
	// Deliveries includes the delivery counts of pending entries, and EntriesRead the number of entries that a group
	// has read. Redis does not send all changes of these to its replicas.
	Deliveries, EntriesRead bool
	// Compared, if set, is called with the number of the source's keys that have been compared so far.
	Compared func(keys int64)
}

// Shard is a server of the source.
type Shard struct {
	remote.Options
	Owns func(key []byte) bool // nil: it has all keys
}

func (s *Shard) owns(key string) bool { return s.Owns == nil || s.Owns([]byte(key)) }

// Key names a key by its database in the target.
type Key struct {
	DB   int
	Name string
}

// Difference is the first difference that was found in a key.
type Difference struct {
	Key
	Reason string
}

func (d Difference) String() string {
	return fmt.Sprintf("key %.100q in database %d: %s", d.Name, d.DB, d.Reason)
}

// All compares all keys of the source with the target, and looks for keys that only the target has. It returns how many
// keys the source listed. report is not called concurrently, and may be called twice for a key.
func All(ctx context.Context, o Options, report func(Difference)) (compared int64, err error) {
	return run(ctx, o, report, func(r *comparison) error {
		targets := slices.Clone(o.Also)
		for i, shard := range r.shards {
			sizes, err := load.Keyspace(r.ctx, shard.client(0))
			if err != nil {
				return shard.failed(err)
			}
			for _, db := range slices.Sorted(maps.Keys(sizes)) {
				if target := o.Databases.Target(db); target < ring.Databases {
					targets = append(targets, target)
					err = r.scan(shard, db, func(names []string) error {
						r.start(i, target, names, compareKey, true)
						return r.refuseStrays(i, names)
					})
				} else if !o.Skip.Has(rewrite.ExtraDatabases) {
					err = fmt.Errorf("database %d of the source has keys, and is mapped to no database", db)
				}
				if err != nil {
					return err
				}
			}
		}
		slices.Sort(targets)
		for _, db := range slices.Compact(targets) {
			err := r.scan(r.target, db, func(names []string) error {
				r.distribute(db, names, compareIfExtra)
				return nil
			})
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// Keys compares some keys, which need not exist on either side.
func Keys(ctx context.Context, o Options, keys []Key, report func(Difference)) error {
	byDB := map[int][]string{}
	for _, k := range keys {
		byDB[k.DB] = append(byDB[k.DB], k.Name)
	}
	_, err := run(ctx, o, report, func(r *comparison) error {
		for db, names := range byDB {
			r.distribute(db, names, compareKey)
		}
		return nil
	})
	return err
}

// Libraries describes the function libraries of the source that the target lacks or has with other code. The target may
// have more, because libraries belong to no database.
func Libraries(ctx context.Context, o Options) (differences []string, err error) {
	if o.Skip.Has(rewrite.Functions) {
		return nil, nil
	}
	_, err = run(ctx, o, nil, func(r *comparison) error {
		have, err := load.Libraries(r.ctx, r.target.client(0))
		if err != nil {
			return r.target.failed(err)
		}
		for _, shard := range r.shards {
			want, err := load.Libraries(r.ctx, shard.client(0))
			if err != nil {
				return shard.failed(err)
			}
			for name, code := range want {
				if got, ok := have[name]; !ok {
					differences = append(differences, fmt.Sprintf("the target lacks the function library %q", name))
				} else if got != code {
					differences = append(differences, fmt.Sprintf("the function library %q has other code", name))
				}
			}
		}
		return nil
	})
	slices.Sort(differences)
	return slices.Compact(differences), err
}

// comparison is one call of All, Keys or Libraries.
type comparison struct {
	Options
	ctx     context.Context
	batches *errgroup.Group
	shards  []*server
	target  *server

	mu       sync.Mutex
	report   func(Difference)
	compared int64
}

// run connects to all servers, and waits for the batches that list starts.
func run(ctx context.Context, o Options, report func(Difference), list func(*comparison) error) (int64, error) {
	r := &comparison{Options: o, report: report, target: newServer("the target", o.Target)}
	for _, shard := range o.Source {
		r.shards = append(r.shards, newServer("the source", shard.Options))
	}
	for _, s := range append(slices.Clone(r.shards), r.target) {
		defer s.close()
		if err := s.probe(ctx); err != nil {
			return 0, err
		}
	}
	r.batches, r.ctx = errgroup.WithContext(ctx)
	r.batches.SetLimit(workers + 1)
	r.batches.Go(func() error { return list(r) })
	err := r.batches.Wait()
	return r.compared, err
}

func (r *comparison) scan(s *server, db int, page func(names []string) error) error {
	for cursor, first := uint64(0), true; first || cursor != 0; first = false {
		names, next, err := s.client(db).Scan(r.ctx, cursor, "", 4*batchKeys).Result()
		if err != nil {
			return s.failed(err)
		}
		if err := page(names); err != nil {
			return err
		}
		cursor = next
	}
	return nil
}

// refuseStrays fails if a shard has a key of another's slot. Clients reach such a key while its slot is half moved, but
// the owner of the slot does not list it.
func (r *comparison) refuseStrays(shard int, names []string) error {
	for _, name := range names {
		if !r.Source[shard].owns(name) && r.Selects([]byte(name)) {
			return r.shards[shard].failed(fmt.Errorf("it has the key %.100q of slot %d, which another shard serves: "+
				"finish the move of that slot with redis-cli --cluster fix, and import again", name,
				ring.SlotOf([]byte(name))))
		}
	}
	return nil
}

// distribute compares each key with the shard that owns it.
func (r *comparison) distribute(db int, names []string, compare func(*pair) string) {
	for i := range r.shards {
		r.start(i, db, names, compare, false)
	}
}

// start compares those keys of a target database that a shard owns. It waits while all workers are busy.
func (r *comparison) start(shard, db int, names []string, compare func(*pair) string, counted bool) {
	names = slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return types.IsImportKey(name) || !r.Source[shard].owns(name) || !r.Selects([]byte(name))
	})
	b := batch{
		options: &r.Options, source: r.shards[shard], target: r.target, sourceDB: r.Databases.Source(db), targetDB: db,
	}
	for some := range slices.Chunk(names, batchKeys) {
		r.batches.Go(func() error {
			differences, err := b.compareTwice(r.ctx, some, compare)
			r.mu.Lock()
			defer r.mu.Unlock()
			for _, d := range differences {
				r.report(d)
			}
			if counted {
				r.compared += int64(len(some))
				if r.Compared != nil {
					r.Compared(r.compared)
				}
			}
			return err
		})
	}
}

// retries is how often a read is repeated, about a second apart, while a server cannot be reached.
const retries = 20

// server is one side of a comparison. It is safe for concurrent use after probe.
type server struct {
	role      string
	options   remote.Options
	deadlines bool // it has PEXPIRETIME, as from Redis 7.0 on
	fieldTTLs bool

	mu      sync.Mutex
	clients map[int]*redis.Client
}

func newServer(role string, o remote.Options) *server {
	return &server{role: role, options: o, clients: map[int]*redis.Client{}}
}

func (s *server) client(db int) *redis.Client {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.clients[db] == nil {
		o := s.options.Redis(db)
		o.MaxRetries, o.DialerRetries = retries, 1
		s.clients[db] = remote.NewClient(o)
	}
	return s.clients[db]
}

func (s *server) close() {
	for _, c := range s.clients {
		_ = c.Close() // no reply is awaited
	}
}

func (s *server) failed(err error) error {
	return fmt.Errorf("%s at %s: %w", s.role, s.options.Addr, err)
}

// probe finds out which commands the server has.
func (s *server) probe(ctx context.Context) (err error) {
	if s.deadlines, err = load.HasCommand(ctx, s.client(0), "PEXPIRETIME"); err == nil {
		s.fieldTTLs, err = load.HasCommand(ctx, s.client(0), "HPEXPIRETIME")
	}
	if err != nil {
		return s.failed(err)
	}
	return nil
}
