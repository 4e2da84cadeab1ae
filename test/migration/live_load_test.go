package migration

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

const loadKeys = 50 // of each kind

// application writes to a source in ways that show a command that is applied twice or not at all, and a key that
// expires in the target although the source has renewed it.
type application struct {
	client    redis.UniversalClient
	crossSlot bool
	stop      func()

	mu       sync.Mutex // held during a round
	renewing bool
}

func startApplication(t *testing.T, client redis.UniversalClient, crossSlot bool) *application {
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	a := &application{client: client, crossSlot: crossSlot, renewing: true}
	a.stop = func() { cancel(); running.Wait() }
	t.Cleanup(a.stop)
	running.Go(func() {
		random := rand.New(rand.NewPCG(1, 2))
		for round := 0; ctx.Err() == nil; round++ {
			a.round(ctx, round, random)
			time.Sleep(10 * time.Millisecond)
		}
	})
	return a
}

func (a *application) round(ctx context.Context, n int, random *rand.Rand) {
	a.mu.Lock()
	defer a.mu.Unlock()
	key := func(kind string) string { return fmt.Sprint(kind, ":", random.IntN(loadKeys)) }
	p := a.client.Pipeline()
	for range 3 {
		p.Incr(ctx, key("counter"))
	}
	p.RPush(ctx, key("list"), n)
	account := "{" + key("account") + "}"
	p.Eval(ctx, `redis.call('RPUSH', KEYS[2], redis.call('INCRBY', KEYS[1], ARGV[1]))`,
		[]string{account, account + ":log"}, n)
	p.Set(ctx, key("brief"), n, 300*time.Millisecond)
	for i := range 5 {
		session := fmt.Sprint("session:", (5*n+i)%loadKeys)
		p.HIncrBy(ctx, session, "hits", 1)
		if a.renewing {
			p.PExpire(ctx, session, time.Second)
		}
	}
	if a.crossSlot && n%50 == 0 {
		score := key("scores")
		p.RPopLPush(ctx, key("list"), key("list"))
		p.Rename(ctx, key("counter"), key("counter"))
		p.ZIncrBy(ctx, "gains", 1, key("player"))
		p.ZUnionStore(ctx, score, &redis.ZStore{Keys: []string{score, "gains"}})
	}
	_, _ = p.Exec(ctx) // the source may be frozen or restarting, and RENAME may find no key
}

// keepSessions removes the sessions' TTLs, so that they can be compared at leisure.
func (a *application) keepSessions(t *testing.T) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.renewing = false
	for i := range loadKeys {
		must(t, a.client.Persist(t.Context(), fmt.Sprint("session:", i)).Err())
	}
}

// requireEqual compares the application's lasting keys, without the help of the code under test.
func (a *application) requireEqual(t *testing.T, target *redis.Client) {
	t.Helper()
	for i := range loadKeys {
		for _, read := range [][]any{
			{"GET", "counter:%d"}, {"LRANGE", "list:%d", 0, -1}, {"GET", "{account:%d}"},
			{"LRANGE", "{account:%d}:log", 0, -1}, {"HGET", "session:%d", "hits"}, {"ZSCORE", "scores:%d", "player:1"},
		} {
			read[1] = fmt.Sprintf(read[1].(string), i)
			want := fmt.Sprint(a.client.Do(t.Context(), read...).Result())
			if got := fmt.Sprint(target.Do(t.Context(), read...).Result()); got != want {
				t.Fatalf("%v: the target has %.300s, the source %.300s", read, got, want)
			}
		}
	}
}
