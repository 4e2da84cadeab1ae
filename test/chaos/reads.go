package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

// leaseFaults are those by which a node might go on answering alone when it must not. repair sets no clock, since its
// registers are judged by when they expire.
var leaseFaults = []string{"stop", "link", "clock"}

// reads looks for stale reads under --strict, while so much is read that nodes hold leases.
func reads(ctx context.Context, h *house) error {
	if h.count != 3 && h.count != 5 {
		return fmt.Errorf("--nodes %d: want 3 or 5", h.count)
	}
	f, err := h.newFleet(ctx, h.count, "--strict")
	if err != nil {
		return err
	}
	defer f.close() //nolint:errcheck // it returns none that matters here
	for _, n := range f.nodes {
		if err := n.client.ConfigSet(ctx, "enable-debug-command", "local").Err(); err != nil {
			return err
		}
	}
	d, writers := newDriver(f, leaseFaults, h.seed), f.count*writersPerNode
	g := newGauges(writers)
	works := []workload{newSequences(f.hasty, names, writers, true), g, gaugeReaders{g}}
	t := &tale{score: map[string]*score{}, curves: newCurves()}
	if err := f.stretches(ctx, d, works, t); err != nil {
		return err
	}
	f.alarms(ctx)
	t.tell(h, works, d)
	leased, _ := f.sum(ctx, "operations_leased")
	h.say("%d gauges were read and judged; %d operations asked nobody", g.judged, leased)
	if leased == 0 {
		f.fault("no node has held a lease: the run shows nothing")
	}
	return nil
}

// setClock has a node's wall clock jump to so much ahead of the machine's.
func (f *fleet) setClock(ctx context.Context, i int, ahead time.Duration) error {
	return f.nodes[i].client.Do(ctx, "DEBUG", "CLOCK-OFFSET", ahead.Milliseconds()).Err()
}

const gaugesPerWriter = 4

// gauges are keys that one writer each sets to ever higher numbers, and that are read through all nodes meanwhile. No
// read may show less than was acknowledged when it was sent. Sequential clients cannot show that alone: they wait at a
// node that stands still, and write nothing behind its back.
type gauges struct {
	mu     sync.Mutex
	all    []gauge
	made   int
	judged int
	stale  findings
}

type gauge struct {
	key   string
	value int // the highest that was acknowledged
}

func newGauges(writers int) *gauges {
	g := &gauges{}
	for range writers * gaugesPerWriter {
		g.all = append(g.all, g.fresh())
	}
	return g
}

func (g *gauges) fresh() gauge {
	g.made++
	return gauge{key: fmt.Sprint("gauge:", g.made)}
}

func (*gauges) name() string { return "gauges" }

func (g *gauges) act(ctx context.Context, c *redis.Client, writer int, r *rand.Rand) outcome {
	x := &g.all[writer*gaugesPerWriter+r.IntN(gaugesPerWriter)] // only this writer changes it
	o := outcomeOf(c.Set(ctx, x.key, x.value+1, 0).Err())
	g.mu.Lock()
	defer g.mu.Unlock()
	switch o {
	case acknowledged:
		x.value++
	case unknown: // the write may be applied at any later time
		*x = g.fresh()
	}
	return o
}

// read reads all gauges through one node.
func (g *gauges) read(ctx context.Context, c *redis.Client) (o outcome) {
	g.mu.Lock()
	before := append([]gauge(nil), g.all...)
	g.mu.Unlock()
	p, sent := c.Pipeline(), time.Now()
	for _, x := range before {
		p.Get(ctx, x.key)
	}
	answers, _ := p.Exec(ctx) // each answer has its own error
	g.mu.Lock()
	defer g.mu.Unlock()
	o = refused
	for i, answer := range answers {
		got, err := answer.(*redis.StringCmd).Int()
		if err != nil && !errors.Is(err, redis.Nil) {
			continue
		}
		o, g.judged = acknowledged, g.judged+1
		if got < before[i].value {
			g.stale.add("%s read %d at %s, though %d was acknowledged before %s",
				before[i].key, got, c.Options().Addr, before[i].value, sent.Format("15:04:05.000"))
		}
	}
	return o
}

func (g *gauges) check(ctx context.Context, n *node) []string {
	g.read(ctx, n.client)
	stale := g.stale.list()
	g.stale = findings{}
	return stale
}

func (*gauges) settle() {}

func (*gauges) tidy(context.Context, *redis.Client) []string { return nil }

// gaugeReaders are the clients that read the gauges.
type gaugeReaders struct{ *gauges }

func (gaugeReaders) name() string { return "readers" }

func (g gaugeReaders) act(ctx context.Context, c *redis.Client, _ int, _ *rand.Rand) outcome {
	return g.read(ctx, c)
}
