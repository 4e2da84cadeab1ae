package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"shoal/internal/sleep"
	"shoal/test/apps/sites"
)

const (
	nodesPerSite  = 3
	siteRoundTrip = 80 * time.Millisecond
	siteCalm      = 4 * time.Second // the mean time between a recovery and the next fault
	siteDownTime  = 3 * time.Second // of a killed node, at least
	siteCutTime   = 8 * time.Second // at least
	siteLongCut   = 45 * time.Second
	siteRecovery  = 2 * time.Minute
)

var siteNames = []string{"eu", "us"} // of two equal sites, the first by name is home

func siteOf(node int) string { return siteNames[node/nodesPerSite] }

func (h *house) siteNode(i int, flags ...string) *node {
	name := fmt.Sprint(siteOf(i), i+1)
	return h.node(i, name, slices.Concat(flags, []string{"--site", siteOf(i)})...)
}

// acrossSites changes both directions of every link between the sites.
func (f *fleet) acrossSites(change func(from, to int)) {
	for from := range f.nodes {
		for to := range f.nodes {
			if siteOf(from) != siteOf(to) {
				change(from, to)
			}
		}
	}
}

func (f *fleet) delaySites() {
	f.acrossSites(func(from, to int) { f.net.Lanes[from][to].Slow(siteRoundTrip / 2) })
}

// siteRun injects the faults of sites, and remembers them.
type siteRun struct {
	*fleet
	random *rand.Rand
	made   sites.Faults
}

// sitesUnderFaults runs the applications of package sites for --for.
func sitesUnderFaults(ctx context.Context, h *house) error {
	h.twoSites = true
	f, err := h.newFleet(ctx, nodesPerSite*len(siteNames))
	if err != nil {
		return err
	}
	defer f.close() //nolint:errcheck // it returns none that matters here
	r := &siteRun{fleet: f, random: rand.New(rand.NewPCG(h.seed, 0))}
	if err := r.setRules(ctx); err != nil {
		return err
	}
	config := sites.Config{Dir: h.dir, Seed: h.seed}
	for i, n := range f.nodes {
		config.Nodes = append(config.Nodes, sites.Node{Site: siteOf(i), Addr: n.Addr})
	}
	running, err := sites.Start(ctx, config)
	if err != nil {
		return err
	}
	defer running.Close()
	h.say("seed %d: applications run in %s, %v apart", h.seed, strings.Join(siteNames, " and "), siteRoundTrip)
	if err := r.inject(ctx, running); err != nil {
		return err
	}
	if err := running.Stop(); err != nil {
		return err
	}
	if took, err := f.until(ctx, siteRecovery, func() string { return r.siteDifference(ctx) }); err != nil {
		h.fault("the sites do not hold equal data: %v", err)
	} else {
		h.say("after %d cuts and %d kills, all replicas were equal in %.1f s",
			len(r.made.Cuts), len(r.made.Kills), took.Seconds())
	}
	report, err := running.Judge(ctx, r.made)
	report.Print(h.out)
	if report.Violations() > 0 {
		h.fault("%d violations", report.Violations())
	}
	f.alarms(ctx)
	return err
}

// setRules gives the cluster the rules of the applications, and waits until every node has them.
func (r *siteRun) setRules(ctx context.Context) error {
	for prefix, rule := range sites.Rules {
		if err := r.nodes[0].client.Do(ctx, "SITE", "RULE", prefix, rule).Err(); err != nil {
			return fmt.Errorf("the rule for %s: %w", prefix, err)
		}
		_, err := r.until(ctx, time.Minute, func() string {
			for _, n := range r.nodes {
				if status, _ := n.client.Do(ctx, "SITE", "STATUS").Text(); !strings.Contains(status, prefix) {
					return n.Name + " lacks the rule for " + prefix
				}
			}
			return ""
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// siteFault is a fault that has ended when its function returns.
type siteFault struct {
	name   string
	inject func(context.Context) error
}

func (r *siteRun) cycle() []siteFault {
	wait := func(least time.Duration) func(context.Context) error {
		return func(ctx context.Context) error {
			sleep.For(ctx, least+r.upTo(siteCutTime))
			return nil
		}
	}
	kill := func(site int) func(context.Context) error {
		return func(ctx context.Context) error { return r.killOne(ctx, site) }
	}
	drop := func(meanwhile ...func(context.Context) error) func(context.Context) error {
		return func(ctx context.Context) error { return r.cut(ctx, r.net.Cut, r.net.Heal, meanwhile...) }
	}
	reset := func(ctx context.Context) error { return r.cut(ctx, r.net.Reject, r.net.Admit, wait(siteCutTime)) }
	return []siteFault{
		{"the link drops everything", drop(wait(siteCutTime))},
		{"kill at home", kill(0)},
		{"the link resets connections", reset},
		{"kill away from home", kill(1)},
		{"a cut with a kill at home", drop(wait(0), kill(0), wait(siteDownTime))},
		{"a cut with a kill away from home", drop(wait(0), kill(1), wait(siteDownTime))},
		{"a long cut", drop(wait(siteLongCut))},
	}
}

func (r *siteRun) upTo(most time.Duration) time.Duration {
	return time.Duration(r.random.Int64N(int64(most)))
}

// inject injects the faults in turn until --for is over, and lets the cluster recover from each.
func (r *siteRun) inject(ctx context.Context, running *sites.Run) error {
	cycle := slices.DeleteFunc(r.cycle(), func(f siteFault) bool { return !strings.Contains(f.name, r.only) })
	if len(cycle) == 0 {
		return fmt.Errorf("no fault has %q in its name", r.only)
	}
	end := time.Now().Add(r.span)
	for i := 0; sleep.For(ctx, siteCalm/2+r.upTo(siteCalm)) && time.Now().Before(end); i++ {
		next := cycle[i%len(cycle)]
		r.say("fault %d: %s", i+1, next.name)
		if err := errors.Join(next.inject(ctx), running.Err()); err != nil {
			return fmt.Errorf("in fault %d (%s): %w", i+1, next.name, err)
		}
		recovery, err := r.together(ctx, siteRecovery)
		if err != nil {
			return fmt.Errorf("after fault %d (%s): %w", i+1, next.name, err)
		}
		r.say("    recovered in %.1f s", recovery.Seconds())
	}
	return ctx.Err()
}

// cut separates the sites during some steps.
func (r *siteRun) cut(ctx context.Context, begin, end func(from, to int), steps ...func(context.Context) error) error {
	r.acrossSites(begin)
	defer r.acrossSites(end)
	from := time.Now()
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return err
		}
	}
	r.made.Cuts = append(r.made.Cuts, sites.Span{From: from, To: time.Now()})
	live := r.nodes[0].field(ctx, "ring", "ring_live")
	r.say("    cut from %s for %.1f s; %s saw %d nodes",
		from.Format("15:04:05.000"), time.Since(from).Seconds(), r.nodes[0].Name, live)
	return nil
}

// killOne kills a random node of a site, starts it again, and waits until it has caught up.
func (r *siteRun) killOne(ctx context.Context, site int) error {
	k := sites.Kill{Node: site*nodesPerSite + r.random.IntN(nodesPerSite)}
	n := r.nodes[k.Node]
	k.Dying.From = time.Now()
	r.kill(k.Node)
	k.Dying.To = time.Now()
	sleep.For(ctx, siteDownTime+r.upTo(siteDownTime))
	if err := r.start(k.Node); err != nil {
		return err
	}
	took, err := r.until(ctx, siteRecovery, func() string {
		if n.client.Ping(ctx).Err() != nil || !n.whole(ctx) {
			return n.Name + " is not ready"
		}
		return ""
	})
	k.Ready = time.Now()
	r.made.Kills = append(r.made.Kills, k)
	r.say("    %s killed at %s, ready %.1f s after its start",
		n.Name, k.Dying.From.Format("15:04:05.000"), took.Seconds())
	return err
}

// siteDifference says how the replicas differ, or "". Every node has a replica of every partition.
func (r *siteRun) siteDifference(ctx context.Context) string {
	sleep.For(ctx, time.Second) // to look must not be most of the work
	var all []map[int64]digest
	for _, n := range r.nodes {
		d, err := n.digests(ctx)
		if err != nil {
			return fmt.Sprintf("%s: %v", n.Name, err)
		}
		all = append(all, d)
	}
	partitions := r.nodes[0].field(ctx, "ring", "ring_partitions")
	if partitions < 1 {
		return "there are no partitions"
	}
	if differ := unequal(all, slices.Repeat([][]int{r.up()}, partitions)); len(differ) > 0 {
		return fmt.Sprintf("the replicas of %d partitions differ, the first is %d", len(differ), differ[0])
	}
	return ""
}
