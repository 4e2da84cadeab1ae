package verify

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/sleep"
	"shoal/internal/tool/refusal"
)

// stepPause is the pause of a client between two steps. The run looks for errors, not for throughput.
const stepPause = 20 * time.Millisecond

// outcome is what a client knows about a write.
type outcome byte

const (
	unknown      outcome = iota // -UNCERTAIN or no reply: it may be applied, now or later
	acknowledged                // it must be applied
	refused                     // it must not be applied
)

func outcomeOf(err error) outcome {
	switch {
	case err == nil:
		return acknowledged
	case refusal.Is(err) || refusal.Unsent(err) || errors.Is(err, errOtherSide) || errors.Is(err, errNoMaster):
		return refused
	}
	return unknown
}

// sender sends a command to a node, at most once.
type sender func(ctx context.Context, node int, args ...any) *redis.Cmd

// client is one sequential user of a workload.
type client struct {
	do     func(args ...any) *redis.Cmd
	random *rand.Rand
}

// workload is one kind of application, with the record of its clients' replies.
type workload interface {
	// step performs and records one operation. Several clients call it at once.
	step(c client)
	// check compares the record with what a node returns. It is called after the clients have stopped.
	check(ctx context.Context, node redis.Cmdable) (result, error)
}

// load runs the clients.
type load struct {
	ctx     context.Context
	cancel  context.CancelFunc
	seeds   *rand.Rand
	nodes   int
	running sync.WaitGroup
}

func newLoad(ctx context.Context, seed uint64, nodes int) *load {
	l := &load{seeds: rand.New(rand.NewPCG(seed, seed)), nodes: nodes}
	l.ctx, l.cancel = context.WithCancel(ctx)
	return l
}

// start gives a workload one client at each node.
func (l *load) start(w workload, send sender) {
	finishing := context.WithoutCancel(l.ctx) // a step that has begun gets its replies
	for node := range l.nodes {
		c := client{
			do:     func(args ...any) *redis.Cmd { return send(finishing, node, args...) },
			random: rand.New(rand.NewPCG(l.seeds.Uint64(), 0)),
		}
		l.running.Go(func() {
			for sleep.For(l.ctx, stepPause) {
				w.step(c)
			}
		})
	}
}

func (l *load) stop() {
	l.cancel()
	l.running.Wait()
}

// record is a list that several clients add to.
type record[T any] struct {
	mu      sync.Mutex
	entries []T
}

// add appends an entry and returns its index.
func (r *record[T]) add(entry T) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.entries = append(r.entries, entry)
	return len(r.entries) - 1
}

func (r *record[T]) set(i int, entry T) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.entries[i] = entry
}
