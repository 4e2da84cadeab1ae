package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"shoal/internal/sleep"
	"shoal/internal/tool/harness"
)

const (
	faultsAtOnce = 2
	wholeWithin  = 30 * time.Second // for a loss to wait until every node is whole
)

// driver makes faults, of the kinds that it was given, chosen by the seed. What a seed fixes is the order of choices,
// not the moments: these are real processes.
//
// All but the last two lose nothing, and may come at once. wipe and backup lose what one node had: one of them a
// stretch, once every node is whole, so that W-1 of the copies of a write stay.
type driver struct {
	*fleet
	kinds []string
	r     *rand.Rand
	count map[string]int
	moved map[int]bool // nodes that got another address in this stretch
	// spared is the number of nodes, from the first, that no fault takes. Their links to other nodes still fail.
	spared int

	mu     sync.Mutex
	busy   map[int]bool // nodes that a fault has
	kept   *keptCopy
	last   time.Time // when the latest fault ended
	errors []error
	wg     sync.WaitGroup
}

var faultKinds = []string{
	"kill", "stop", "link", "cut", "slow", "lossy", "storm", "roll", "move", "full", "wipe", "backup",
}

// readKinds checks a list of kinds of faults.
func readKinds(list string) ([]string, error) {
	kinds := strings.FieldsFunc(list, func(r rune) bool { return r == ',' })
	for _, k := range kinds {
		if !slices.Contains(faultKinds, k) {
			return nil, fmt.Errorf("no fault is called %q; there are %s", k, strings.Join(faultKinds, ", "))
		}
	}
	return kinds, nil
}

func newDriver(f *fleet, kinds []string, seed uint64) *driver {
	return &driver{
		fleet: f, kinds: kinds, r: rand.New(rand.NewPCG(seed, 0x5eed)), count: map[string]int{}, busy: map[int]bool{},
	}
}

// drive makes faults for a while and returns when the last is over, and since when: all nodes run, all lanes are open.
func (d *driver) drive(ctx context.Context, length time.Duration, turn int) (healed time.Time, err error) {
	end := time.Now().Add(length)
	d.moved = map[int]bool{}
	var gentle, losses []string
	for _, k := range d.kinds {
		if k == "wipe" || k == "backup" {
			losses = append(losses, k)
		} else {
			gentle = append(gentle, k)
		}
	}
	if len(losses) > 0 {
		d.lose(ctx, losses[turn%len(losses)])
	}
	for ctx.Err() == nil && time.Now().Before(end) {
		if len(gentle) > 0 && d.running() < faultsAtOnce {
			d.begin(ctx, gentle[d.r.IntN(len(gentle))])
		}
		sleep.For(ctx, time.Duration(100+d.r.IntN(1200))*time.Millisecond)
	}
	d.wg.Wait()
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.errors) > 0 {
		return d.last, d.errors[0]
	}
	return d.last, ctx.Err()
}

func (d *driver) running() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return len(d.busy)
}

// take reserves a node that no fault has; false when there is none.
func (d *driver) take() (i int, ok bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.busy) == len(d.nodes)-d.spared {
		return 0, false
	}
	for i = d.r.IntN(len(d.nodes)); d.busy[i] || i < d.spared; {
		i = (i + 1) % len(d.nodes)
	}
	d.busy[i] = true
	return i, true
}

func (d *driver) give(i int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.busy, i)
	d.last = time.Now()
}

func (d *driver) failed(err error) {
	if err != nil {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.errors = append(d.errors, err)
	}
}

// begin starts one fault that loses nothing and ends by itself.
func (d *driver) begin(ctx context.Context, kind string) {
	i, ok := d.take()
	if !ok {
		return
	}
	length := time.Duration(300+d.r.IntN(4000)) * time.Millisecond
	// Nodes that all move before any has told another where it lives cannot find each other: one stays.
	if kind == "move" && !d.moved[i] && len(d.moved) == len(d.nodes)-1 {
		kind = "kill"
	}
	d.count[kind]++
	switch kind {
	case "kill":
		d.say("kill -9 of %s for %v", d.nodes[i].Name, length)
		d.wg.Go(func() {
			defer d.give(i)
			d.kill(i)
			sleep.For(ctx, length)
			d.failed(d.start(i))
		})
	case "stop":
		d.say("SIGSTOP of %s for %v", d.nodes[i].Name, length)
		d.wg.Go(func() {
			defer d.give(i)
			d.stop(i)
			sleep.For(ctx, length)
			d.cont(i)
		})
	case "clock":
		jumps := []time.Duration{200 * time.Millisecond, 450 * time.Millisecond, 3 * time.Second, 10 * time.Minute}
		ahead := jumps[d.r.IntN(len(jumps))] * time.Duration(1-2*d.r.IntN(2))
		d.say("the clock of %s is off by %v for %v", d.nodes[i].Name, ahead, length)
		d.wg.Go(func() {
			defer d.give(i)
			d.failed(d.setClock(ctx, i, ahead))
			sleep.For(ctx, length)
			d.failed(d.setClock(ctx, i, 0))
		})
	case "slow", "lossy":
		lanes, what := d.chooseSpoilt(i)
		delay, loss := time.Duration(10+d.r.IntN(400))*time.Millisecond, 0.02+0.3*d.r.Float64()
		if kind == "slow" {
			loss = 0
			d.say("what goes %s takes %v for %v", what, delay, length)
		} else {
			delay = 0
			d.say("%.0f %% of what goes %s gets lost for %v", 100*loss, what, length)
		}
		d.wg.Go(func() {
			defer d.give(i)
			for _, l := range lanes {
				l.Slow(delay)
				l.Lossy(loss)
			}
			sleep.For(ctx, length)
			for _, l := range lanes {
				l.Slow(0)
				l.Lossy(0)
			}
		})
	case "link", "cut":
		lanes, what := d.chooseCut(i)
		if kind == "link" {
			lanes, what = d.chooseLink(i)
			length *= 2 // long enough for both ends to go on without each other
		}
		d.say("cut %s for %v", what, length)
		d.wg.Go(func() {
			defer d.give(i)
			for _, l := range lanes {
				d.net.Cut(l[0], l[1])
			}
			sleep.For(ctx, length)
			for _, l := range lanes {
				d.net.Heal(l[0], l[1])
			}
		})
	case "storm":
		times, seed := 3+d.r.IntN(6), d.r.Uint64()
		d.say("%s is killed and started %d times in a row", d.nodes[i].Name, times)
		d.wg.Go(func() {
			defer d.give(i)
			d.failed(d.storm(ctx, i, times, rand.New(rand.NewPCG(seed, 0))))
		})
	case "roll":
		gently := d.r.IntN(2) == 0
		d.say("all nodes are restarted in turn, with SIGTERM: %v", gently)
		d.give(i)
		d.wg.Go(func() { d.failed(d.roll(ctx, i, gently)) })
	case "move":
		d.moved[i] = true
		d.wg.Go(func() {
			defer d.give(i)
			d.failed(d.moveOne(ctx, i, length/4))
		})
	case "full":
		left := int64(d.r.IntN(100)) << 20
		d.say("the disk of %s has %d MiB left for %v", d.nodes[i].Name, left>>20, 2*length)
		d.wg.Go(func() {
			defer d.give(i)
			d.failed(d.fillDisk(i, left))
			sleep.For(ctx, 2*length)
			d.failed(d.clearDisk(i))
		})
	}
}

// chooseSpoilt chooses what a node sends to all, or what it sends to one and hears from it.
func (d *driver) chooseSpoilt(i int) (lanes []*harness.Lane, what string) {
	if d.r.IntN(2) == 0 {
		return d.net.Lanes[i], "from " + d.nodes[i].Name + " to all"
	}
	j := d.another(i)
	return []*harness.Lane{d.net.Lanes[i][j], d.net.Lanes[j][i]},
		"between " + d.nodes[i].Name + " and " + d.nodes[j].Name
}

func (d *driver) another(i int) int { return (i + 1 + d.r.IntN(len(d.nodes)-1)) % len(d.nodes) }

// chooseLink chooses the link between a node and another, or one direction of it. Everybody else goes on hearing both.
func (d *driver) chooseLink(i int) (lanes [][2]int, what string) {
	j := d.another(i)
	if d.r.IntN(3) == 0 {
		return [][2]int{{i, j}}, "from " + d.nodes[i].Name + " to " + d.nodes[j].Name
	}
	return [][2]int{{i, j}, {j, i}},
		"between " + d.nodes[i].Name + " and " + d.nodes[j].Name
}

// chooseCut chooses lanes around a node: one direction of all, or a side.
func (d *driver) chooseCut(i int) (lanes [][2]int, what string) {
	others := d.r.Perm(len(d.nodes))
	others = slices.DeleteFunc(others, func(j int) bool { return j == i })
	name := func(j int) string { return d.nodes[j].Name }
	both := func(a, b int) { lanes = append(lanes, [2]int{a, b}, [2]int{b, a}) }
	switch d.r.IntN(4) {
	case 0:
		for _, j := range others {
			lanes = append(lanes, [2]int{i, j})
		}
		return lanes, "from " + name(i) + " to all"
	case 1:
		for _, j := range others {
			lanes = append(lanes, [2]int{j, i})
		}
		return lanes, "from all to " + name(i)
	}
	side := others[:(len(d.nodes)-2)/2] // with i the smaller side: 1 of 3, 2 of 5
	what = name(i)
	for _, j := range side {
		what += " and " + name(j)
	}
	for _, j := range others[len(side):] {
		both(i, j)
		for _, k := range side {
			both(k, j)
		}
	}
	return lanes, what + " from the rest"
}

// lose begins the loss of a stretch.
func (d *driver) lose(ctx context.Context, kind string) {
	if kind == "backup" && d.kept != nil {
		d.restoreOld(ctx)
		return
	}
	i, ok := d.take()
	if !ok {
		return
	}
	early := time.Duration(1000+d.r.IntN(3000)) * time.Millisecond
	keep := d.r.IntN(2) == 0
	d.wg.Go(func() {
		defer d.give(i)
		if kind == "wipe" {
			sleep.For(ctx, early)
			d.failed(d.wipeOne(ctx, i))
			return
		}
		d.failed(d.copyOne(i))
		if keep {
			d.mu.Lock()
			d.kept = &keptCopy{i, time.Now()}
			d.mu.Unlock()
			return
		}
		sleep.For(ctx, early)
		d.failed(d.restoreOne(ctx, i, early))
	})
}

// keptCopy is of a node's folder, for a later stretch.
type keptCopy struct {
	node int
	made time.Time
}

// restoreOld puts a copy of an earlier stretch back: by now what was deleted then may have been forgotten.
func (d *driver) restoreOld(ctx context.Context) {
	d.mu.Lock()
	kept := d.kept
	d.kept = nil
	d.busy[kept.node] = true // it is early in the stretch: no other fault has it
	d.mu.Unlock()
	d.wg.Go(func() {
		defer d.give(kept.node)
		d.failed(d.restoreOne(ctx, kept.node, time.Since(kept.made)))
	})
}

// wipeOne takes a node's disk away and starts it with an empty folder.
func (d *driver) wipeOne(ctx context.Context, i int) error {
	if !d.whole(ctx) {
		return nil
	}
	d.kill(i)
	if err := d.wipe(i); err != nil {
		return err
	}
	d.mu.Lock()
	if d.kept != nil && d.kept.node == i {
		d.kept = nil // of an identity that is being replaced
	}
	d.mu.Unlock()
	d.invite(i)
	d.counted("wipe", "the folder of %s is removed", d.nodes[i].Name)
	sleep.For(ctx, 500*time.Millisecond)
	return d.start(i)
}

// copyOne copies a node's folder while it is down.
func (d *driver) copyOne(i int) error {
	d.kill(i)
	if err := d.copyFolder(i); err != nil {
		return err
	}
	d.say("the folder of %s is copied", d.nodes[i].Name)
	return d.start(i)
}

// restoreOne puts the copy of a node's folder back.
func (d *driver) restoreOne(ctx context.Context, i int, age time.Duration) error {
	if !d.whole(ctx) {
		return nil
	}
	d.kill(i)
	if err := d.putBack(i); err != nil {
		return err
	}
	d.counted("backup", "the folder of %s is put back as it was %.1f s ago", d.nodes[i].Name, age.Seconds())
	return d.start(i)
}

func (d *driver) counted(kind, format string, args ...any) {
	d.mu.Lock()
	d.count[kind]++
	d.mu.Unlock()
	d.say(format, args...)
}

// whole waits until every node is, under load and other faults; false when that does not come.
func (d *driver) whole(ctx context.Context) bool {
	for end := time.Now().Add(wholeWithin); ctx.Err() == nil && time.Now().Before(end); sleep.For(ctx, lookEvery) {
		if d.state(ctx) == "" {
			return true
		}
	}
	return false
}
