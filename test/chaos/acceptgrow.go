package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/sleep"
)

const (
	growKeys     = 1_000_000
	grownWithin  = 60 * time.Second
	leastFilling = 12_500 // rows a second
	steadyFor    = 8 * time.Second
)

// growIdle gives a fourth node its share of three others' keys while no client asks, as an operator would, and holds
// what the operator is shown against what happens.
func growIdle(ctx context.Context, h *house) error {
	f, err := h.newStagedFleet(ctx, 3, 1)
	if err != nil {
		return err
	}
	defer f.close() //nolint:errcheck // it returns none that matters here
	s, err := stock(ctx, h.some(growKeys), f.nodes[:3]...)
	if err != nil {
		return err
	}
	newcomer := f.nodes[3]
	if err := h.operate(ctx, f.nodes[0], nil, "plan"); err != nil {
		return err
	}
	before, from := f.net.Carried(), time.Now()
	var bars []bar
	copied := make(chan time.Time, 1)
	go func() { copied <- newcomer.filledAt(ctx) }()
	err = h.operate(ctx, f.nodes[0], func(line string) {
		if b, ok := readBar(line); ok {
			b.had = newcomer.field(ctx, "repair", "repair_filled_rows")
			bars = append(bars, b)
		}
	}, "commit", "--wait")
	if err != nil {
		return err
	}
	h.measured("settled after", time.Since(from).Seconds(), grownWithin.Seconds(), "s")
	end, carried := <-copied, float64(f.net.Carried()-before)
	keys := float64(newcomer.field(ctx, "repair", "replica_keys"))
	rate := keys / end.Sub(from).Seconds()
	h.say("%.0f rows were copied, %.0f a second", keys, rate)
	if rate < leastFilling {
		h.fault("fewer than %d rows a second", leastFilling)
	}
	// The least is a quarter of all copies, each once, with its key and its version.
	each := float64(newcomer.field(ctx, "memory", "used_memory_dataset")) / keys
	copies := float64(len(s.tried)) * ownersOf / 4
	h.say("nodes sent each other %.1f MB in all; a quarter of all copies is %.1f MB, of which %.1f MB are keys "+
		"and values",
		carried/1e6, copies*each/1e6, copies*float64(len(s.key(0))+valueSize)/1e6)
	h.measured("bytes moved", carried/(copies*each), 1.2, "times the least")
	h.judgeBars(bars, keys, end.Sub(from), end)
	if _, err := f.equal(ctx, equalWithin); err != nil {
		return err
	}
	f.answers(ctx, s, "afterwards", 3)
	f.alarms(ctx)
	return ctx.Err()
}

// stock writes so many keys through the nodes.
func stock(ctx context.Context, keys int, nodes ...*node) (*shelf, error) {
	var clients []*redis.Client
	for _, n := range nodes {
		clients = append(clients, n.client)
	}
	s := newShelf(keys, valueSize)
	return s, s.fill(ctx, clients, upTo(keys))
}

// operate runs `shoal ring` and shows its lines as they come, to see as well unless that is nil.
func (h *house) operate(ctx context.Context, at *node, see func(line string), words ...string) error {
	cmd := exec.CommandContext(ctx, h.shoal, append([]string{"ring", "--at", at.Addr}, words...)...)
	out, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	cmd.Stderr = cmd.Stdout
	if err := cmd.Start(); err != nil {
		return err
	}
	for lines := bufio.NewScanner(out); lines.Scan(); {
		h.say("| %s", lines.Text())
		if see != nil {
			see(lines.Text())
		}
	}
	return cmd.Wait()
}

// filledAt waits until a node has been filled with rows and fills nothing any more.
func (n *node) filledAt(ctx context.Context) time.Time {
	for ; ctx.Err() == nil; sleep.For(ctx, 5*lookEvery) {
		if x := n.info(ctx, "repair"); x["repair_filled_rows"] > 0 && x["repair_filling"] == 0 {
			break
		}
	}
	return time.Now()
}

// bar is what a progress bar said, and how many rows the newcomer had then.
type bar struct {
	percent float64
	ends    time.Time
	had     int
}

var barLine = regexp.MustCompile(`\] +(\d+)% .*, (\w+) left$`)

func readBar(line string) (b bar, ok bool) {
	m := barLine.FindStringSubmatch(line)
	if m == nil {
		return b, false
	}
	percent, err1 := strconv.ParseFloat(m[1], 64)
	left, err2 := time.ParseDuration(m[2])
	return bar{percent: percent, ends: time.Now().Add(left)}, err1 == nil && err2 == nil
}

// judgeBars holds the bars against a copying of so many keys, which took so long and ended then.
func (h *house) judgeBars(bars []bar, keys float64, took time.Duration, end time.Time) {
	if len(bars) == 0 {
		h.fault("no progress bar was shown")
		return
	}
	share, late := 0.0, time.Duration(0)
	for _, b := range bars {
		share = max(share, math.Abs(b.percent-100*float64(b.had)/keys))
		late = max(late, b.ends.Sub(end).Abs())
	}
	h.measured("the bar was off by at most", share, 5, "percent")
	h.measured("the time left was off by at most", late.Seconds(), max(2, took.Seconds()/3), "s")
}

// growBusy measures how long clients wait before a fourth node gets its share, and while it is filled.
func growBusy(ctx context.Context, h *house) error {
	nodes := []*node{h.node(0, "a"), h.node(1, "b"), h.node(2, "c")}
	if err := cluster(ctx, nodes...); err != nil {
		return err
	}
	g := &grower{house: h, flags: []string{"--staged"}}
	newcomer := g.joins(3, "d", nodes[0])
	s, err := stock(ctx, h.some(growKeys), nodes...)
	if err = errors.Join(err, newcomer.Start(), g.settles(ctx, append(nodes, newcomer)...)); err != nil {
		return err
	}
	h.waits(ctx, "warming up", s, nodes, func() { sleep.For(ctx, steadyFor/2) })
	before := h.waits(ctx, "before", s, nodes, func() { sleep.For(ctx, steadyFor) })
	from := time.Now()
	during := h.waits(ctx, "while d is filled", s, nodes, func() {
		if err = g.types(ctx, nodes[0], "COMMIT"); err == nil {
			newcomer.filledAt(ctx)
		}
	})
	h.say("%.0f rows a second were copied",
		float64(newcomer.field(ctx, "repair", "repair_filled_rows"))/time.Since(from).Seconds())
	h.measured("p99 of clients", float64(during)/float64(before), 3, "times what it was")
	return errors.Join(err, ctx.Err())
}

// waits has 50 clients set and get keys of their own for as long as while runs, and answers the 99th percentile of how
// long they waited. No operation may fail.
func (h *house) waits(ctx context.Context, what string, s *shelf, nodes []*node, while func()) time.Duration {
	running, stop := context.WithCancel(ctx)
	var wg sync.WaitGroup
	took, from := make([][]time.Duration, lifeClients), time.Now()
	for w := range took {
		wg.Go(func() {
			for c := nodes[w%len(nodes)].client; running.Err() == nil; time.Sleep(rand.N(2*h.pause + 1)) {
				began := time.Now()
				if err := s.use(ctx, c, rand.IntN(len(s.tried)/lifeClients)*lifeClients+w); err != nil {
					h.fault("%s: %v", what, err)
					return
				}
				took[w] = append(took[w], time.Since(began))
			}
		})
	}
	while()
	stop()
	wg.Wait()
	all := slices.Concat(took...)
	slices.Sort(all)
	if len(all) == 0 {
		return 0
	}
	at := func(percent int) time.Duration { return all[(len(all)-1)*percent/100].Round(10 * time.Microsecond) }
	h.say("%s: %.0f operations a second, p50 %v, p99 %v, longest %v",
		what, float64(len(all))/time.Since(from).Seconds(), at(50), at(99), at(100))
	return at(99)
}

// use sets a key, or gets it and judges the answer.
func (s *shelf) use(ctx context.Context, c *redis.Client, i int) error {
	if rand.IntN(2) == 0 {
		_, err := s.write(ctx, c, []int{i})
		return err
	}
	value, err := c.Get(ctx, s.key(i)).Result()
	if err != nil {
		return fmt.Errorf("GET %s: %w", s.key(i), err)
	}
	if what := s.wrong(i, value, true); what != "" {
		return errors.New(what)
	}
	return nil
}
