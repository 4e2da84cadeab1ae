package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/sleep"
)

const (
	lifeClients = 50
	lifeKeys    = 100_000
	triesAfter  = 100 * time.Millisecond // again: a process that was killed does not lose all its sockets at once
	givesUp     = 20 * time.Second       // for a client to find somebody who answers
)

// wholeLife is that of a cluster under constant load: one node, three, five, four, one that is replaced, three. In the
// middle of each move kill -9 hits who takes and who gives, one after the other; but not the only node, without which
// nobody could be answered, nor a second owner while a lost disk is replaced.
func wholeLife(ctx context.Context, h *house) error {
	g := &grower{house: h, flags: []string{"--strict"}}
	a := h.node(0, "a", g.flags...)
	if err := errors.Join(a.Start(), g.settles(ctx, a)); err != nil {
		return err
	}
	load := newPlot(h.some(lifeKeys), a)
	defer load.stop()
	if err := load.run(ctx, lifeClients, h.pause); err != nil {
		return err
	}
	sleep.For(ctx, time.Second)

	// stage goes on with clients at those who stay, and ends when all is settled with the nodes that are there then.
	stage := func(what string, stay, after []*node, do func() error) error {
		from, before := time.Now(), load.counts()
		load.through(stay...) // clients of cluster mode are told who goes; these are not
		if err := errors.Join(do(), g.settles(ctx, after...)); err != nil {
			return fmt.Errorf("%s: %w", what, err)
		}
		load.through(after...)
		now := load.counts()
		h.say("%s: settled after %.1f s; %d operations meanwhile, %d of them tried more than twice, the "+
			"slowest took %v",
			what, time.Since(from).Seconds(), now.done-before.done, now.late-before.late, load.slowest())
		if now.late > before.late {
			h.fault("%s: %d operations failed with clients that try twice: %q",
				what, now.late-before.late, load.failures())
		}
		return nil
	}
	b, c, d, e := g.joins(1, "b", a), g.joins(2, "c", a), g.joins(3, "d", a), g.joins(4, "e", a)
	again := g.joins(5, "d", b) // by then a is gone
	type nodes = []*node
	err := stage("one becomes three, and a newcomer is killed", nodes{a}, nodes{a, b, c}, func() error {
		return errors.Join(b.Start(), c.Start(), g.hit(ctx, a, b))
	})
	if err == nil {
		err = stage("three become five, and a giver and a taker are killed",
			nodes{a, b, c}, nodes{a, b, c, d, e}, func() error {
				return errors.Join(d.Start(), e.Start(), g.hit(ctx, c, b, d))
			})
	}
	if err == nil {
		err = stage("five become four, and a taker and who leaves are killed",
			nodes{b, c, d, e}, nodes{b, c, d, e}, func() error {
				return errors.Join(g.types(ctx, b, "LEAVE", "a"), g.hit(ctx, b, c, a))
			})
	}
	if err == nil {
		err = stage("a disk is lost, and the node that takes the place is killed",
			nodes{b, c, e}, nodes{b, c, again, e}, func() error {
				d.Kill()
				sleep.For(ctx, 3*time.Second)
				return errors.Join(os.RemoveAll(filepath.Join(h.home("d"), "d")), again.Start(), g.hit(ctx, b, again))
			})
	}
	if err == nil {
		err = stage("four become three, and a taker and who leaves are killed",
			nodes{b, c, again}, nodes{b, c, again}, func() error {
				return errors.Join(g.types(ctx, c, "LEAVE", "e"), g.hit(ctx, c, b, e))
			})
	}
	if err != nil {
		return err
	}
	load.judge(ctx, h, b, c, again)
	return ctx.Err()
}

// grower changes a cluster.
type grower struct {
	*house
	flags []string
}

// joins makes a node that is to join at another.
func (g *grower) joins(i int, name string, at *node) *node {
	return g.node(i, name, append([]string{"--join", at.Peer}, g.flags...)...)
}

func (g *grower) types(ctx context.Context, at *node, words ...any) error {
	return at.client.Do(ctx, append([]any{"RING"}, words...)...).Err()
}

// hit waits until a witness says that keys are being copied. Then it kills each of the victims and starts it again, the
// next when the last has caught up.
func (g *grower) hit(ctx context.Context, witness *node, victims ...*node) error {
	progress := func() map[string]int64 {
		text, _ := witness.client.Do(ctx, "RING", "PROGRESS").Text() // no answer shows no progress
		return numbers(text)
	}
	for x := progress(); ctx.Err() == nil &&
		(x["keys_per_second"] == 0 || x["partitions"]+x["fills"] == 0); x = progress() {
		sleep.For(ctx, lookEvery)
	}
	for i, n := range victims {
		for i > 0 && ctx.Err() == nil && (victims[i-1].client.Ping(ctx).Err() != nil || !victims[i-1].whole(ctx)) {
			sleep.For(ctx, lookEvery)
		}
		if i > 0 {
			sleep.For(ctx, impatience) // go-redis takes an address for dead for another second
		}
		x := progress()
		if x["settled"] == 1 || !n.Running() {
			return fmt.Errorf("the move was over before %s could be killed: it needs more --keys", n.Name)
		}
		n.Kill()
		g.say("kill -9 of %s, with %d partitions to move, %d to fill and %d former copies",
			n.Name, x["partitions"], x["fills"], x["former"])
		sleep.For(ctx, 300*time.Millisecond)
		if err := n.Start(); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// settles waits until these nodes, and no others, are the cluster, and no partition is to move. Former copies may still
// be compared.
func (g *grower) settles(ctx context.Context, nodes ...*node) error {
	what := ""
	for end := time.Now().Add(movedWithin); time.Now().Before(end) && ctx.Err() == nil; sleep.For(ctx, lookEvery) {
		what = ""
		for _, n := range nodes {
			text, err := n.client.Do(ctx, "RING", "PROGRESS").Text()
			moving := !strings.Contains(text, "\npartitions:0\n") || !strings.Contains(text, "\nfills:0\n") ||
				!strings.Contains(text, "\nleaving:0\n")
			if live := n.field(ctx, "ring", "ring_live"); err != nil || moving || live != len(nodes) ||
				n.field(ctx, "ring", "ring_members") != live || !n.whole(ctx) {
				what = fmt.Sprintf("%s: %d live, %s %v", n.Name, live, strings.Join(strings.Fields(text), " "), err)
			}
		}
		if what == "" {
			return nil
		}
	}
	return fmt.Errorf("not settled after %v: %s", movedWithin, what)
}

// plot is a load of which each key has one client, so that what it last wrote is what anybody must read.
type plot struct {
	keys    []string // what each must hold
	clients atomic.Pointer[[]*redis.Client]
	wg      sync.WaitGroup
	stopped atomic.Bool

	done, late atomic.Int64
	longest    atomic.Int64 // ns, since it was asked for

	mu     sync.Mutex
	wrong  findings
	failed findings // twice
}

type tallies struct{ done, late int64 }

func newPlot(keys int, nodes ...*node) *plot {
	p := &plot{keys: make([]string, keys)}
	p.through(nodes...)
	return p
}

func (p *plot) through(nodes ...*node) {
	var list []*redis.Client
	for _, n := range nodes {
		list = append(list, impatient(n.Addr))
	}
	p.clients.Store(&list)
}

func (p *plot) counts() tallies { return tallies{p.done.Load(), p.late.Load()} }
func (p *plot) slowest() time.Duration {
	return time.Duration(p.longest.Swap(0)).Round(time.Millisecond)
}

// failures lists the second tries that have failed since it was last called.
func (p *plot) failures() (list []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	list, p.failed = p.failed.list(), findings{}
	return list
}

func (p *plot) stop() {
	p.stopped.Store(true)
	p.wg.Wait()
}

// judge ends the load, says what went wrong, and reads every key through each of the nodes.
func (p *plot) judge(ctx context.Context, h *house, nodes ...*node) {
	p.stop()
	for _, wrong := range append(p.wrong.list(), p.failures()...) {
		h.fault("%s", wrong)
	}
	for _, n := range nodes {
		if bad := p.check(ctx, n); bad > 0 {
			h.fault("through %s %d keys are wrong", n.Name, bad)
		}
	}
	h.say("%d operations, %d keys written, each read through every node", p.counts().done, len(p.keys))
}

// run writes all keys, and begins so many clients, each with keys of its own.
func (p *plot) run(ctx context.Context, clients int, pause time.Duration) error {
	for batch := range slices.Chunk(upTo(len(p.keys)), pipelineOf) {
		pipe := (*p.clients.Load())[0].Pipeline()
		for _, k := range batch {
			p.keys[k] = fmt.Sprint("first-", k)
			pipe.Set(ctx, fmt.Sprint("plot:", k), p.keys[k], 0)
		}
		if _, err := pipe.Exec(ctx); err != nil {
			return err
		}
	}
	for i := range clients {
		p.wg.Go(func() {
			r := rand.New(rand.NewPCG(uint64(i), 7))
			for turn := 0; !p.stopped.Load(); turn++ {
				k := r.IntN(len(p.keys)/clients)*clients + i
				p.step(r, k, fmt.Sprint(i, "-", turn))
				time.Sleep(pause)
			}
		})
	}
	return nil
}

// step writes a key, or reads it.
func (p *plot) step(r *rand.Rand, k int, value string) {
	key, want, got := fmt.Sprint("plot:", k), p.keys[k], p.keys[k]
	var err error
	switch x := r.IntN(10); {
	case x < 5:
		err = p.try(r, func(c *redis.Client) error { return c.Set(context.Background(), key, value, 0).Err() })
		p.keys[k] = value
	case x < 6:
		err = p.try(r, func(c *redis.Client) error {
			seen, values, err := vget(context.Background(), c, key)
			if err != nil {
				return err
			}
			// a try before this one may have written
			if !slices.Contains(values, want) && !slices.Contains(values, value) {
				got = fmt.Sprint(values)
			}
			return c.Do(context.Background(), "VSET", key, seen, value).Err()
		})
		p.keys[k] = value
	default:
		err = p.try(r, func(c *redis.Client) (err error) {
			got, err = c.Get(context.Background(), key).Result()
			if errors.Is(err, redis.Nil) {
				got, err = "", nil
			}
			return err
		})
	}
	p.done.Add(1)
	if err != nil || got != want {
		p.mu.Lock()
		p.wrong.add("%s holds %q instead of %q: %v", key, got, want, err)
		p.mu.Unlock()
	}
}

// try asks until it succeeds, the next node when one does not serve. Who tries twice must not have failed.
func (p *plot) try(r *rand.Rand, do func(*redis.Client) error) (err error) {
	from, at := time.Now(), r.IntN(1<<20)
	for n := 1; time.Since(from) < givesUp; n++ {
		list := *p.clients.Load()
		if err = do(list[at%len(list)]); err == nil {
			if n > 2 {
				p.late.Add(1)
			}
			p.longest.Store(max(p.longest.Load(), int64(time.Since(from))))
			return nil
		}
		if _, answered := errors.AsType[redis.Error](err); !answered || strings.HasPrefix(err.Error(), "LOADING") {
			at++
		}
		if n == 2 {
			p.mu.Lock()
			p.failed.add("at %s a second try failed: %v", time.Now().Format("15:04:05.000"), err)
			p.mu.Unlock()
		}
		time.Sleep(triesAfter)
	}
	return err
}

// check reads every key through a node.
func (p *plot) check(ctx context.Context, n *node) (bad int) {
	for from := 0; from < len(p.keys); from += 1000 {
		pipe := n.client.Pipeline()
		var got []*redis.StringCmd
		for k := from; k < min(from+1000, len(p.keys)); k++ {
			got = append(got, pipe.Get(ctx, fmt.Sprint("plot:", k)))
		}
		_, _ = pipe.Exec(ctx) // each says its own
		for i, g := range got {
			if value, err := g.Result(); value != p.keys[from+i] || err != nil && !errors.Is(err, redis.Nil) {
				bad++
			}
		}
	}
	return bad
}
