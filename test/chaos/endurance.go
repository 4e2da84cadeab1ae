package main

import (
	"context"
	"fmt"
	"math"
	"os"
	"os/exec"
	"slices"
	"time"

	"shoal/internal/sleep"
)

const (
	strongDatabase = 1
	calmFor        = 20 * time.Second // of load without faults, at the end of each stretch
)

// enduranceFaults leaves out roll, which restarts every node, and full, which needs small disks.
var enduranceFaults = []string{"kill", "stop", "link", "cut", "slow", "lossy", "storm", "wipe", "backup"}

// endurance runs a mixed load under faults for a long time, and fails if anything keeps growing. The policy evicts
// only keys with a TTL, so the keys of the checked workloads must all stay.
func endurance(ctx context.Context, h *house) error {
	f, err := h.newFleet(ctx, 3, "--maxmemory", "24mb", "--maxmemory-policy", "volatile-lru", "--memory", "256mb")
	if err != nil {
		return err
	}
	defer f.close() //nolint:errcheck // it returns none that matters here
	if err := f.makeStrong(ctx, strongDatabase); err != nil {
		return err
	}
	d := newDriver(f, enduranceFaults, h.seed)
	d.spared = 1
	charted, calm := newLatencies(), &calming{faulty: d, latencies: newLatencies()}
	merging := newMixedLoad(f, 0, charted, calm.latencies)
	strong := newMixedLoad(f, strongDatabase, charted, calm.latencies)
	defer merging.close()
	defer strong.close()
	works := []workload{newUniqueKeys(), &growSets{}, merging, strong}
	h.say("seed %d, stretches of %v until %v have passed", h.seed, h.stretch, h.span)

	curves := slices.Concat(newCurves(), ofFirstNode(newCurves()), []*curve{calm.curve()})
	t := &tale{score: map[string]*score{}, curves: curves}
	stopSampling := f.sample(ctx, charted)
	err = f.stretches(ctx, calm, works, t)
	samples := stopSampling()
	if h.chart != "" {
		title := fmt.Sprintf("A mixed load under random faults for %v, seed %d", h.span, h.seed)
		if err := os.WriteFile(h.chart, drawChart(title, names[:len(f.nodes)], samples), 0o644); err != nil {
			return err
		}
	}
	if err != nil {
		return err
	}
	for _, name := range []string{"evicted_keys", "expired_keys"} {
		count := f.nodes[0].info(ctx, "stats")[name]
		h.say("%s of the first node: %d", name, count)
		if count == 0 {
			h.fault("%s is 0, so the run was too short or too light to test that", name)
		}
	}
	f.alarms(ctx)
	t.tell(h, works, d)
	h.judge(t.curves)
	return nil
}

func (f *fleet) makeStrong(ctx context.Context, db int) error {
	out, err := exec.CommandContext(ctx, f.shoal, "strong", "on", fmt.Sprint(db), "--at", f.nodes[0].Addr).
		CombinedOutput()
	if err != nil {
		return fmt.Errorf("shoal strong on: %w: %s", err, out)
	}
	return nil
}

// calming keeps the load running after the faults, and measures the latency of the cluster once it has recovered.
type calming struct {
	faulty
	latencies *latencies
	p99       float64 // in milliseconds, in the second half of the last calm
}

func (c *calming) drive(ctx context.Context, length time.Duration, turn int) (time.Time, error) {
	if _, err := c.faulty.drive(ctx, length, turn); err != nil {
		return time.Time{}, err
	}
	sleep.For(ctx, calmFor/2)
	c.latencies.takeP99()
	sleep.For(ctx, calmFor/2)
	c.p99 = c.latencies.takeP99()
	if math.IsNaN(c.p99) { // no request has ended
		c.p99 = float64((calmFor / 2).Milliseconds())
	}
	return time.Now(), ctx.Err()
}

// curve follows p99, which rises if the cost of a command grows with the number of past faults.
func (c *calming) curve() *curve {
	p99 := func(context.Context, *fleet, int) float64 { return c.p99 }
	return &curve{name: "ms of p99 between faults", unit: 1, slack: 5, of: firstNodeOnly(p99)}
}
