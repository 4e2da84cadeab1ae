package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/sleep"
	"shoal/test/apps"
	"shoal/test/apps/drivers"
	"shoal/test/launch"
)

const (
	masterName = "mymaster"
	// sentinelTimeout is given to the libraries that by default wait for a reply forever.
	sentinelTimeout = 2 * time.Second
	// resumeAfterKill is the longest pause of a library's writes that a kill may cause.
	resumeAfterKill = 2 * time.Second
	// pauseLength lets redis-rb wait 5 s for the paused node, and then as long for its Sentinel port.
	pauseLength = 16 * time.Second

	sentinelKill, sentinelPartition = "kill -9", "network partition"
	sentinelRestart, sentinelMove   = "rolling restart", "planned move"
)

// nodeFault is a fault of one node. Its length lets every library of chaos sentinel go on without the node.
type nodeFault struct {
	name   string
	length time.Duration
	aim    func(f *fleet, node int) appFault
}

var nodeFaults = []nodeFault{
	{sentinelKill, 5 * time.Second, func(f *fleet, node int) appFault { return f.killOf(node) }},
	{"pause", pauseLength, (*fleet).pauseOf},
	// The clients still reach the node, so only the node itself can make them leave.
	{sentinelPartition, 10 * time.Second, func(f *fleet, node int) appFault { return f.isolationOf(node, true) }},
}

// sentinelRun is a cluster whose clients find the master through the Sentinel ports.
type sentinelRun struct {
	*fleet
	sentinels []*redis.SentinelClient // by node
	faults    []apps.Fault
	loads     []float64 // the machine's load average before each fault
}

// sentinelUnderFaults runs unchanged libraries that are configured for Redis Sentinel.
func sentinelUnderFaults(ctx context.Context, h *house) (err error) {
	if h.rate < 1 {
		return errors.New("--rate must be at least 1")
	}
	flags := []string{"--standalone"}
	if h.merging {
		flags = []string{"--hide-cluster", "yes"}
	}
	h.sentinelPorts = true
	r := &sentinelRun{}
	if r.fleet, err = h.newFleet(ctx, ownersOf, flags...); err != nil {
		return err
	}
	defer r.close() //nolint:errcheck // it returns none that matters here
	config := apps.Config{Apps: h.chosenApps(apps.SentinelNames), Nodes: r.appNodes()[:1], Rate: h.rate, Dir: h.dir,
		Plain:    true,
		Sentinel: &drivers.Sentinel{Name: masterName, TimeoutMs: sentinelTimeout.Milliseconds()}}
	config.Nodes[0].Name = "Sentinel"
	if h.merging { // BullMQ's scripts need a database of one slot
		config.Database = 1
	}
	for i := range r.nodes {
		port := h.port + i + sentinelsAt
		client := redis.NewSentinelClient(&redis.Options{Addr: launch.Address(port), DialerRetries: 1})
		defer client.Close()
		r.sentinels = append(r.sentinels, client)
		config.Sentinel.Nodes = append(config.Sentinel.Nodes, drivers.Address{Host: "127.0.0.1", Port: port})
	}
	if err := r.moveMaster(ctx, 0); err != nil {
		return err
	}
	running, err := apps.Start(ctx, config)
	if err != nil {
		return err
	}
	defer running.Close()
	h.say("%s use the Sentinel ports of nodes with %s", strings.Join(config.Apps, ", "), strings.Join(flags, " "))
	aborted := r.injectFaults(ctx)
	if len(r.faults) == 0 || ctx.Err() != nil {
		return aborted
	}
	report, err := running.Finish(ctx, r.faults)
	report.Explain(h.out)
	r.judge(report)
	return errors.Join(aborted, err, report.Table(h.out), r.tellPauses(report.Pauses()))
}

// injectFaults aims each fault at each node while it is the master, and then at the other node with the most clients.
// Libraries that do not listen for a new master stay at such a node. A rolling restart follows.
func (r *sentinelRun) injectFaults(ctx context.Context) error {
	master := 0
	for _, kind := range nodeFaults {
		if !strings.Contains(kind.name, r.only) {
			continue
		}
		for turn := range len(r.nodes) + 1 {
			target := turn
			if turn == len(r.nodes) {
				target = r.busiestBeside(ctx, master)
			} else if target != master {
				master = target
				move := appFault{name: sentinelMove, end: func() error { return nil },
					begin: func() error { return r.moveMaster(ctx, master) }}
				if err := r.inject(ctx, move, 0, master, master); err != nil {
					return err
				}
			}
			fault := kind.aim(r.fleet, target)
			fault.name = kind.name
			if err := r.inject(ctx, fault, kind.length, target, master); err != nil {
				return err
			}
		}
	}
	for i := 0; i < len(r.nodes) && strings.Contains(sentinelRestart, r.only); i++ {
		restart := appFault{name: sentinelRestart,
			begin: func() error { return r.end(i) }, end: func() error { return r.start(i) }}
		if err := r.inject(ctx, restart, 0, i, master); err != nil {
			return err
		}
	}
	if len(r.faults) == 0 {
		return fmt.Errorf("no fault has %q in its name", r.only)
	}
	sleep.For(ctx, calmBetween)
	return ctx.Err()
}

// inject injects one fault, and waits until the preferred node is the master again.
func (r *sentinelRun) inject(ctx context.Context, next appFault, length time.Duration, target, master int) error {
	sleep.For(ctx, calmBetween)
	r.loads = append(r.loads, loadAverage())
	fault := apps.Fault{Name: next.name, From: time.Now()}
	err := next.begin()
	sleep.For(ctx, length)
	fault.To = time.Now()
	if err = errors.Join(err, next.end()); err == nil {
		err = r.awaitMaster(ctx, master)
	}
	if err != nil {
		return fmt.Errorf("fault %d (%s of %s): %w", len(r.faults)+1, next.name, r.nodes[target].Name, err)
	}
	fault.Recovered = time.Now()
	r.faults = append(r.faults, fault)
	r.say("fault %d: %s of %s (master %s); began at %s, recovered %.1f s after its end", len(r.faults), next.name,
		r.nodes[target].Name, r.nodes[master].Name, fault.From.Format("15:04:05.000"),
		fault.Recovered.Sub(fault.To).Seconds())
	return nil
}

func (r *sentinelRun) busiestBeside(ctx context.Context, master int) int {
	one, other := (master+1)%len(r.nodes), (master+2)%len(r.nodes)
	clients := func(i int) int { return r.nodes[i].field(ctx, "clients", "connected_clients") }
	if clients(other) > clients(one) {
		return other
	}
	return one
}

func (r *sentinelRun) moveMaster(ctx context.Context, to int) error {
	if err := r.nodes[to].client.Do(ctx, "RING", "PREFER", r.nodes[to].Name).Err(); err != nil {
		return fmt.Errorf("RING PREFER: %w", err)
	}
	return r.awaitMaster(ctx, to)
}

// awaitMaster waits until all replicas are in sync, and all Sentinel ports name this node.
func (r *sentinelRun) awaitMaster(ctx context.Context, master int) error {
	_, err := r.until(ctx, time.Minute, func() string {
		if missing := r.state(ctx); missing != "" {
			return missing
		}
		if !r.merging && settledLeader(ctx, r.nodes) != master {
			return r.nodes[master].Name + " does not lead database 0 with all replicas in sync"
		}
		for i, sentinel := range r.sentinels {
			named, err := sentinel.GetMasterAddrByName(ctx, masterName).Result()
			if err != nil || net.JoinHostPort(named[0], named[1]) != r.nodes[master].Addr {
				return fmt.Sprintf("%s names %v (%v), want %s", r.nodes[i].Name, named, err, r.nodes[master].Addr)
			}
		}
		return ""
	})
	return err
}

// judge permits no anomaly in a standalone cluster. A merging one promises none only for planned changes.
func (r *sentinelRun) judge(report *apps.Report) {
	anomalies := report.Anomalies()
	if r.merging {
		anomalies = report.AnomaliesAt(sentinelMove, sentinelRestart)
	}
	if anomalies > 0 {
		r.fault("%d anomalies that no error explains", anomalies)
	}
	for _, p := range report.Pauses() {
		began := p.Fault.From.Format("15:04:05.000")
		planned := p.Fault.Name == sentinelMove || p.Fault.Name == sentinelRestart
		switch {
		case planned && p.Length == 0:
			r.fault("%s made no progress from the %s at %s until the next fault", p.Client, p.Fault.Name, began)
		case p.Client == apps.DefaultGoRedis: // its pauses are its own, and are only reported
		case !planned && p.Stuck:
			r.fault("%s made no progress at the end of the %s at %s", p.Client, p.Fault.Name, began)
		case p.Fault.Name == sentinelKill && !p.Worker && p.Length > resumeAfterKill:
			r.fault("%s did not write for %s after the kill at %s, limit %v", p.Client, ms(p.Length), began,
				resumeAfterKill)
		}
	}
}

// tellPauses prints a line for each library, with a column for each kind of fault.
func (r *sentinelRun) tellPauses(pauses []apps.Pause) error {
	r.say("the longest pause, and the failed calls, in %d faults at a load average of %.1f to %.1f:", len(r.faults),
		slices.Min(r.loads), slices.Max(r.loads))
	var kinds []string
	for _, f := range r.faults {
		if !slices.Contains(kinds, f.Name) {
			kinds = append(kinds, f.Name)
		}
	}
	w := tabwriter.NewWriter(r.out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "library\t%s\n", strings.Join(kinds, "\t"))
	for ofClient := range slices.Chunk(pauses, len(r.faults)) {
		fmt.Fprint(w, ofClient[0].Client)
		for _, kind := range kinds {
			longest, failed := time.Duration(0), 0
			for _, p := range ofClient {
				if p.Fault.Name == kind {
					longest, failed = max(longest, p.Length), failed+p.Errors
				}
			}
			fmt.Fprintf(w, "\t%.2f s (%d)", longest.Seconds(), failed)
		}
		fmt.Fprintln(w)
	}
	return w.Flush()
}
