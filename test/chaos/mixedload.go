package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/tool/refusal"
)

// mixedLoad uses every data type in one database, the way a cache and a job queue do. Its data is bounded by TTLs, by
// trimming or by eviction, so whatever keeps growing under it is a leak. It checks only the kinds of errors.
type mixedLoad struct {
	db        int
	clients   []*redis.Client // one per node
	latencies []*latencies

	mu         sync.Mutex
	unexpected map[string]bool // error replies that no fault explains
}

func newMixedLoad(f *fleet, db int, l ...*latencies) *mixedLoad {
	m := &mixedLoad{db: db, latencies: l, unexpected: map[string]bool{}}
	for _, hasty := range f.hasty {
		m.clients = append(m.clients, redis.NewClient(&redis.Options{
			Addr: hasty.Options().Addr, DB: db, MaxRetries: -1, DialerRetries: 1,
			DialTimeout: impatience, ReadTimeout: impatience, WriteTimeout: impatience,
		}))
	}
	return m
}

func (m *mixedLoad) close() {
	for _, c := range m.clients {
		_ = c.Close()
	}
}

func (m *mixedLoad) name() string { return fmt.Sprintf("database %d", m.db) }

func (m *mixedLoad) act(ctx context.Context, _ *redis.Client, writer int, r *rand.Rand) outcome {
	p := m.clients[writer%len(m.clients)].Pipeline()
	mixedRequests[r.IntN(len(mixedRequests))](ctx, p, r)
	from := time.Now()
	replies, _ := p.Exec(ctx) // each reply has its own error
	for _, l := range m.latencies {
		l.record(time.Since(from))
	}
	result := acknowledged
	for _, reply := range replies {
		err := reply.Err()
		if err == nil || errors.Is(err, redis.Nil) || redis.HasErrorPrefix(err, "BUSYGROUP") {
			continue
		}
		result = outcomeOf(err)
		if !explainedByFaults(err) {
			m.noteUnexpected(reply.Name() + ": " + err.Error())
		}
	}
	return result
}

func explainedByFaults(err error) bool {
	reply, isReply := errors.AsType[redis.Error](err)
	if !isReply || refusal.Is(err) {
		return true
	}
	code, _, _ := strings.Cut(reply.Error(), " ")
	// The last two follow from the error of an earlier command in the pipeline, which is checked itself.
	return slices.Contains([]string{"UNCERTAIN", "OOM", "EXECABORT", "NOGROUP"}, code)
}

func (m *mixedLoad) noteUnexpected(text string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.unexpected) < findingsShown {
		m.unexpected[text] = true
	}
}

func (m *mixedLoad) check(context.Context, *node) []string {
	found := slices.Sorted(maps.Keys(m.unexpected))
	clear(m.unexpected)
	return found
}

func (*mixedLoad) settle() {}

func (*mixedLoad) tidy(context.Context, *redis.Client) []string { return nil }

const (
	shortTTL = 2 * time.Second
	longTTL  = 24 * time.Hour // such a key is evicted first
	limiter  = `local n = redis.call('incr', KEYS[1]) if n == 1 then redis.call('pexpire', KEYS[1], 2000) end return n`
)

var filler = strings.Repeat("0123456789abcdef", 512)

func freshKey(kind string, r *rand.Rand) string { return fmt.Sprintf("%s:%x", kind, r.Uint64()) }

func oneOf(kind string, count int, r *rand.Rand) string {
	return fmt.Sprintf("%s:%d", kind, r.IntN(count))
}

// mixedRequests each queue one pipeline.
var mixedRequests = []func(context.Context, redis.Pipeliner, *rand.Rand){
	func(ctx context.Context, p redis.Pipeliner, r *rand.Rand) { // cache entries that are never read
		p.Set(ctx, freshKey("page", r), filler[:1+r.IntN(len(filler))], longTTL)
	},
	func(ctx context.Context, p redis.Pipeliner, r *rand.Rand) { // cache entries that are
		p.Get(ctx, oneOf("hot", 500, r))
		p.Set(ctx, oneOf("hot", 500, r), filler[:100], longTTL)
	},
	func(ctx context.Context, p redis.Pipeliner, r *rand.Rand) {
		key := freshKey("session", r)
		p.Do(ctx, "multi")
		p.Do(ctx, "hset", key, "user", r.Int(), "state", filler[:500]) // HSet would take QUEUED for an error
		p.Do(ctx, "pexpire", key, []time.Duration{shortTTL, longTTL}[r.IntN(2)].Milliseconds())
		p.Do(ctx, "exec")
	},
	func(ctx context.Context, p redis.Pipeliner, r *rand.Rand) {
		p.Eval(ctx, limiter, []string{oneOf("rate", 1000, r)})
		p.Incr(ctx, oneOf("total", 20, r))
	},
	func(ctx context.Context, p redis.Pipeliner, r *rand.Rand) {
		key := oneOf("lock", 50, r)
		p.SetNX(ctx, key, r.Int(), shortTTL)
		p.Publish(ctx, key, "taken")
	},
	func(ctx context.Context, p redis.Pipeliner, r *rand.Rand) { // a paged hash whose fields change and expire
		field := oneOf("field", 1000, r)
		p.HSet(ctx, "profiles", field, filler[:200])
		p.HDel(ctx, "profiles", oneOf("field", 1000, r))
		p.Do(ctx, "hsetex", "presence", "px", shortTTL.Milliseconds(), "fields", 1, freshKey("user", r), 1)
	},
	func(ctx context.Context, p redis.Pipeliner, r *rand.Rand) {
		key := oneOf("queue", 4, r)
		p.LPush(ctx, key, filler[:50], filler[:50])
		p.RPop(ctx, key)
		p.LTrim(ctx, key, 0, 299)
	},
	func(ctx context.Context, p redis.Pipeliner, r *rand.Rand) {
		p.ZAdd(ctx, "recent", redis.Z{Score: float64(time.Now().UnixMilli()), Member: freshKey("item", r)})
		p.ZRemRangeByRank(ctx, "recent", 0, -1000)
		p.SAdd(ctx, "online", oneOf("user", 500, r))
		p.SRem(ctx, "online", oneOf("user", 500, r))
	},
	func(ctx context.Context, p redis.Pipeliner, r *rand.Rand) {
		p.XAdd(ctx, &redis.XAddArgs{Stream: "events", MaxLen: 500, Values: []string{"n", filler[:30]}})
		p.XGroupCreateMkStream(ctx, "events", "readers", "0")
		p.XReadGroup(ctx, &redis.XReadGroupArgs{
			Group: "readers", Consumer: oneOf("reader", 5, r), Streams: []string{"events", ">"}, NoAck: true, Block: -1,
		})
	},
}
