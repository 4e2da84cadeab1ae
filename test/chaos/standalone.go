package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/sleep"
	"shoal/test/apps"
)

// leadershipSettles is the time within which a database's first owner takes over from another leader.
const leadershipSettles = 8 * time.Second

// standaloneRun is a cluster behind one address, with faults that are aimed at the leader of one database.
type standaloneRun struct {
	*fleet
	balancer *balancer
	probes   []*redis.Client // by node; they measure when writes resume
	database int
	spared   int // the node of all clients under --spare, or -1
	random   *rand.Rand

	faults      []apps.Fault
	outages     map[string][]time.Duration // by the name of the fault
	connections []int64                    // through the balancer, before each fault
	loads       []float64                  // the machine's load average, at the same moments
}

// standaloneUnderFaults runs applications that were written for a single Redis on a --standalone cluster.
func standaloneUnderFaults(ctx context.Context, h *house) error {
	if h.rate < 1 || h.spare && h.merging {
		return errors.New("--rate must be at least 1, and --spare excludes --merging")
	}
	r := &standaloneRun{random: rand.New(rand.NewPCG(h.seed, 0)), outages: map[string][]time.Duration{},
		spared: -1}
	flags := []string{"--standalone"}
	if h.merging {
		flags, r.database = nil, apps.TargetDatabase
	}
	var err error
	if r.fleet, err = h.newFleet(ctx, ownersOf, flags...); err != nil {
		return err
	}
	defer r.close() //nolint:errcheck // it returns none that matters here
	if h.spare {
		sleep.For(ctx, leadershipSettles) // the spared node must not be the one that prefers to lead
	}
	leader, err := r.awaitLeader(ctx)
	if err != nil {
		return err
	}
	config := apps.Config{Apps: h.chosenApps(apps.PlainNames), Rate: h.rate, Dir: h.dir, Plain: true,
		Database: r.database}
	addr, targets := fmt.Sprintf("127.0.0.1:%d", h.port+balancerAt), []string(nil)
	for _, n := range r.nodes {
		probe := redis.NewClient(&redis.Options{
			Addr: n.Addr, DB: r.database, MaxRetries: -1, DialerRetries: 1, ContextTimeoutEnabled: true,
		})
		defer probe.Close()
		targets, r.probes = append(targets, n.Addr), append(r.probes, probe)
		config.Nodes = append(config.Nodes, apps.Node{Name: "the balancer", Addr: addr})
	}
	if h.spare {
		r.spared = (leader + 1) % len(r.nodes)
		targets = targets[r.spared:][:1]
	}
	if r.balancer, err = newBalancer(ctx, addr, targets); err != nil {
		return err
	}
	defer r.balancer.close()
	running, err := apps.Start(ctx, config)
	if err != nil {
		return err
	}
	defer running.Close()
	h.say("seed %d: %s use database %d at %s", h.seed, strings.Join(config.Apps, ", "), r.database, addr)
	// If a node does not recover, the others may still allow a verdict on what has happened so far.
	aborted := r.injectFaults(ctx)
	if len(r.faults) == 0 || ctx.Err() != nil {
		return aborted
	}
	report, err := running.Finish(ctx, r.faults)
	report.Explain(h.out)
	switch {
	case h.merging && report.Anomalies() == 0:
		h.fault("the checks found no anomaly in a merging database")
	case !h.merging && report.Anomalies() > 0:
		h.fault("%d anomalies that no error explains", report.Anomalies())
	}
	stranded := report.Stranded()
	for _, cause := range slices.Sorted(maps.Keys(stranded)) {
		h.say("%s: %d jobs were held or dropped", cause, stranded[cause])
	}
	if h.spare && len(stranded) > 0 {
		h.fault("jobs were held or dropped although their clients' node had no fault")
	}
	r.tellOutages()
	return errors.Join(aborted, err, report.Table(h.out))
}

// injectFaults injects faults for --for, each after the cluster has recovered from the one before.
func (r *standaloneRun) injectFaults(ctx context.Context) error {
	kinds := slices.DeleteFunc(slices.Clone(leaderFaults), func(f leaderFault) bool {
		return !strings.Contains(f.name, r.only) || r.spare && f.name == allKilled
	})
	if len(kinds) == 0 {
		return fmt.Errorf("no fault has %q in its name", r.only)
	}
	for end := time.Now().Add(r.span); len(r.faults) == 0 || time.Now().Before(end); {
		turn := len(r.faults) % len(kinds)
		if turn == 0 {
			r.random.Shuffle(len(kinds), func(i, j int) { kinds[i], kinds[j] = kinds[j], kinds[i] })
		}
		if err := r.inject(ctx, kinds[turn]); err != nil {
			return fmt.Errorf("fault %d (%s): %w", len(r.faults)+1, kinds[turn].name, err)
		}
	}
	sleep.For(ctx, calmBetween)
	return ctx.Err()
}

func (r *standaloneRun) inject(ctx context.Context, kind leaderFault) error {
	sleep.For(ctx, calmBetween)
	leader, err := r.awaitLeader(ctx)
	if err != nil {
		return err
	}
	follower := (leader + 1 + r.random.IntN(len(r.nodes)-1)) % len(r.nodes)
	for follower == r.spared || follower == leader {
		follower = (follower + 1) % len(r.nodes)
	}
	next := kind.aim(r.fleet, leader, follower)
	r.connections, r.loads = append(r.connections, r.balancer.open.Load()), append(r.loads, loadAverage())
	for _, probe := range r.probes {
		_ = probe.Ping(ctx) // connects it, so that the measurement does not include that
	}
	fault := apps.Fault{Name: kind.name, From: time.Now()}
	if err := next.begin(); err != nil {
		return err
	}
	held, release := context.WithTimeout(ctx, r.hold+time.Duration(r.random.Int64N(int64(time.Second))))
	defer release()
	note := ""
	if len(next.out) < len(r.nodes) {
		outage := r.awaitWrites(held, next.out).Sub(fault.From)
		r.outages[kind.name] = append(r.outages[kind.name], outage)
		note = fmt.Sprintf(", writes resumed after %s", ms(outage))
		if held.Err() != nil && ctx.Err() == nil && !r.merging {
			r.fault("%s: a node of the majority acknowledged no write while the fault lasted", kind.name)
		}
	}
	<-held.Done()
	fault.To = time.Now()
	if err := next.end(); err != nil {
		return err
	}
	if _, err := r.awaitLeader(ctx); err != nil {
		return err
	}
	fault.Recovered = time.Now()
	r.faults = append(r.faults, fault)
	r.say("fault %d: %s (leader %s, follower %s); began at %s%s, recovered %.1f s after its end", len(r.faults),
		kind.name, r.nodes[leader].Name, r.nodes[follower].Name, fault.From.Format("15:04:05.000"), note,
		fault.Recovered.Sub(fault.To).Seconds())
	return nil
}

// awaitLeader waits until all replicas are in sync, and returns the leader, or the preferred coordinator of a merging
// database.
func (r *standaloneRun) awaitLeader(ctx context.Context) (leader int, err error) {
	if _, err := r.together(ctx, time.Minute); err != nil {
		return 0, err
	}
	if r.merging {
		owners, err := apps.Owners(ctx, r.appNodes())
		if err != nil {
			return 0, err
		}
		return owners[0], nil
	}
	_, err = r.until(ctx, time.Minute, func() string {
		if leader = settledLeader(ctx, r.nodes); leader < 0 {
			return errNoLeader.Error()
		}
		if leader == r.spared {
			return "the clients' node has not handed the leadership back"
		}
		return ""
	})
	return leader, err
}

// awaitWrites writes through each node but those that are out, until it succeeds. It returns the time at which the last
// node acknowledged, or at which ctx ended.
func (r *standaloneRun) awaitWrites(ctx context.Context, out []int) time.Time {
	var all sync.WaitGroup
	for i, c := range r.probes {
		if slices.Contains(out, i) {
			continue
		}
		all.Go(func() {
			for c.Set(ctx, "probe", i, 0).Err() != nil && ctx.Err() == nil {
				sleep.For(ctx, 5*time.Millisecond)
			}
		})
	}
	all.Wait()
	return time.Now()
}

// tellOutages prints how long writes paused. The median must meet the target. The maximum is only printed, because it
// depends on what else the machine runs.
func (r *standaloneRun) tellOutages() {
	r.say("%d faults; before each, %d to %d connections, and a load average of %.1f to %.1f", len(r.faults),
		slices.Min(r.connections), slices.Max(r.connections), slices.Min(r.loads), slices.Max(r.loads))
	for _, name := range slices.Sorted(maps.Keys(r.outages)) {
		s := summary(r.outages[name])
		r.say("%s, %d times: writes resumed after %s (median), %s (maximum)", name, s.Count, ms(s.P50), ms(s.Worst))
		if target, ok := outageTargets[name]; ok && !r.merging {
			r.measured(name+", median", s.P50.Seconds(), target.Seconds(), "s")
		}
	}
}

// loadAverage returns that of the last minute, or 0 if it cannot be read.
func loadAverage() (load float64) {
	text, _ := os.ReadFile("/proc/loadavg")
	_, _ = fmt.Sscan(string(text), &load)
	return load
}
