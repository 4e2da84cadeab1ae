package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"shoal/internal/sleep"
	"shoal/test/apps"
)

// calmBetween is how long the applications run undisturbed between two faults, after the cluster has recovered.
const calmBetween = 1500 * time.Millisecond

// appFault is a fault that can be undone.
type appFault struct {
	name       string
	out        []int // nodes that it stops or isolates
	begin, end func() error
	brief      bool // it ends as soon as it has begun, instead of lasting for --hold
}

// appFaultKind is a value of --fault.
type appFaultKind struct {
	nodes    int
	harmless bool // the applications must see no anomaly
	// cycle returns the faults that are injected in turn, given the owners of the keys in order of preference.
	cycle func(f *fleet, owners []int) []appFault
}

var appFaultKinds = map[string]appFaultKind{
	"link":    {3, true, linkCuts},
	"restart": {3, true, gracefulRestarts},
	"kill":    {3, false, coordinatorKills},
	"isolate": {3, false, coordinatorCutOff},
	"split":   {4, false, coordinatorCutOff},
}

// appsUnderFaults runs the applications of package apps under --count faults of one kind.
func appsUnderFaults(ctx context.Context, h *house) error {
	kind, ok := appFaultKinds[h.appFault]
	if !ok {
		return fmt.Errorf("there is no fault %q: choose from %s",
			h.appFault, strings.Join(slices.Sorted(maps.Keys(appFaultKinds)), ", "))
	}
	if h.rate < 1 || h.faultCount < 1 {
		return errors.New("--rate and --count must be at least 1")
	}
	f, err := h.newFleet(ctx, kind.nodes)
	if err != nil {
		return err
	}
	defer f.close() //nolint:errcheck // it returns none that matters here
	config := apps.Config{Apps: h.chosenApps(apps.Names), Nodes: f.appNodes(), Rate: h.rate, Dir: h.dir}
	owners, err := apps.Owners(ctx, config.Nodes)
	if err != nil {
		return err
	}
	running, err := apps.Start(ctx, config)
	if err != nil {
		return err
	}
	defer running.Close()
	h.say("the owners of the keys, in order of preference: %s", f.namesOf(owners))
	cycle := slices.DeleteFunc(kind.cycle(f, owners), func(a appFault) bool {
		return !strings.Contains(a.name, h.only)
	})
	if len(cycle) == 0 {
		return fmt.Errorf("no fault of kind %s has %q in its name", h.appFault, h.only)
	}
	faults, err := f.injectInTurn(ctx, cycle)
	if err != nil {
		return err
	}
	report, err := running.Finish(ctx, faults)
	if kind.harmless && report.Anomalies() > 0 {
		report.Explain(h.out)
		h.fault("%d anomalies that no error explains", report.Anomalies())
	}
	f.alarms(ctx)
	return errors.Join(err, report.Table(h.out))
}

// chosenApps returns the applications of --apps, or else all.
func (h *house) chosenApps(all []string) []string {
	if h.appList == "" {
		return all
	}
	return strings.Split(h.appList, ",")
}

func (f *fleet) appNodes() (nodes []apps.Node) {
	for _, n := range f.nodes {
		nodes = append(nodes, apps.Node{Name: n.Name, Addr: n.Addr})
	}
	return nodes
}

// injectInTurn injects --count faults, and lets the cluster recover from each.
func (f *fleet) injectInTurn(ctx context.Context, cycle []appFault) (faults []apps.Fault, _ error) {
	random := rand.New(rand.NewPCG(f.seed, 0))
	sleep.For(ctx, calmBetween)
	for i := range f.faultCount {
		next := cycle[i%len(cycle)]
		fault := apps.Fault{Name: next.name, Out: next.out, From: time.Now()}
		if err := next.begin(); err != nil {
			return nil, err
		}
		if !next.brief {
			sleep.For(ctx, f.hold+time.Duration(random.Int64N(int64(time.Second))))
		}
		fault.To = time.Now()
		if err := next.end(); err != nil {
			return nil, err
		}
		recovery, err := f.together(ctx, time.Minute)
		if err != nil {
			return nil, fmt.Errorf("after fault %d (%s): %w", i+1, next.name, err)
		}
		fault.Recovered = time.Now()
		faults = append(faults, fault)
		f.say("fault %d: %s; began at %s, lasted %.1f s, recovered in %.1f s", i+1, next.name,
			fault.From.Format("15:04:05.000"), fault.To.Sub(fault.From).Seconds(), recovery.Seconds())
		sleep.For(ctx, calmBetween)
	}
	return faults, ctx.Err()
}

func (f *fleet) namesOf(nodes []int) string {
	var list []string
	for _, i := range nodes {
		list = append(list, f.nodes[i].Name)
	}
	return strings.Join(list, " ")
}

// direction is the way from one node to another.
type direction struct{ from, to int }

// cutOf returns a fault that applies cut to some directions, and mend at its end.
func cutOf(name string, cut, mend func(from, to int), directions ...direction) appFault {
	each := func(change func(from, to int)) func() error {
		return func() error {
			for _, d := range directions {
				change(d.from, d.to)
			}
			return nil
		}
	}
	return appFault{name: name, begin: each(cut), end: each(mend)}
}

// linkCuts combines five pairs of owners, three of which are the first two, with six ways to cut their link.
func linkCuts(f *fleet, owners []int) (cycle []appFault) {
	pairs := [][2]int{{0, 1}, {0, 1}, {0, 2}, {0, 1}, {1, 2}}
	const ways = 6
	for i := range len(pairs) * ways {
		pair := pairs[i%len(pairs)]
		there, back := direction{owners[pair[0]], owners[pair[1]]}, direction{owners[pair[1]], owners[pair[0]]}
		directions, arrow := [][]direction{{there, back}, {there}, {back}}[i%3], []string{"<->", "->", "<-"}[i%3]
		how, cut, mend := "drop", f.net.Cut, f.net.Heal
		if i%2 == 1 {
			how, cut, mend = "reset", f.net.Reject, f.net.Admit
		}
		name := fmt.Sprintf("%s owner %d %s %d", how, pair[0]+1, arrow, pair[1]+1)
		cycle = append(cycle, cutOf(name, cut, mend, directions...))
	}
	return cycle
}

// gracefulRestarts restarts the preferred coordinator three times in five. Two in three restarts are immediate.
func gracefulRestarts(f *fleet, owners []int) (cycle []appFault) {
	for i, rank := range slices.Repeat([]int{0, 0, 1, 0, 2}, 3) {
		node, brief := owners[rank], i%3 != 1
		name := fmt.Sprintf("stop owner %d", rank+1)
		if brief {
			name = fmt.Sprintf("restart owner %d", rank+1)
		}
		cycle = append(cycle, appFault{name: name, out: []int{node}, brief: brief,
			begin: func() error { return f.end(node) }, end: func() error { return f.start(node) }})
	}
	return cycle
}

func coordinatorKills(f *fleet, owners []int) []appFault {
	node := owners[0]
	return []appFault{{name: "kill -9 owner 1", out: []int{node},
		begin: func() error { f.kill(node); return nil }, end: func() error { return f.start(node) }}}
}

// coordinatorCutOff separates the preferred coordinator from the other owners. The nodes that are not owners stay with
// it, so with four nodes both sides can write.
func coordinatorCutOff(f *fleet, owners []int) []appFault {
	var directions []direction
	for node := range f.nodes {
		if !slices.Contains(owners[1:], node) {
			for _, other := range owners[1:] {
				directions = append(directions, direction{node, other}, direction{other, node})
			}
		}
	}
	fault := cutOf("partition between owner 1 and the other owners", f.net.Cut, f.net.Heal, directions...)
	if len(f.nodes) == len(owners) {
		fault.out = owners[:1]
	}
	return []appFault{fault}
}
