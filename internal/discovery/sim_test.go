package discovery

import (
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"shoal/ring"
)

var seeds = flag.Uint64("seeds", 500, "number of simulated runs")

func (w *world) violate(p *process, what string) {
	if w.violation == "" {
		w.violation = fmt.Sprintf("%s (%s at %d ms)", what, p.self.Name, w.now)
	}
}

// listed reports whether the newest agreed map of the process's cluster lists it.
func (w *world) listed(p *process) bool { return w.latest[lineage(p.dir.ring)].Knows(p.self.ID) }

// checkAction holds every conflict against what the simulation knows to be true.
func (w *world) checkAction(p *process, a Action) {
	m := p.dir.ring
	w.seen[fmt.Sprintf("%s, alone=%t", [...]string{"continued", "refused", "stopped", "erased"}[a],
		len(m.Members) == 1)]++
	if a == Erase && p.dir.held != (Contents{}) {
		w.violate(p, fmt.Sprintf("data erased: %+v", p.dir.held))
	}
	if a == Continue || len(m.Members) == 1 {
		return
	}
	// A member of a larger cluster gives up only if it is empty and no majority has kept its data directories.
	lost := 0
	for _, x := range m.Members {
		if w.lost[x.ID] {
			lost++
		}
	}
	if a != Erase || 2*lost < len(m.Members) && !w.swapped {
		w.violate(p, fmt.Sprintf("live member displaced: action %d with %d of %d lost", a, lost, len(m.Members)))
	}
}

func (w *world) checkRemoved(p *process) {
	w.seen["removed"]++
	if w.listed(p) {
		w.violate(p, "live member displaced: stopped as removed")
	}
}

// checkDuplicate requires that the other process really ran beside this one, and that an original which is connected
// to its cluster does not yield to its copy.
func (w *world) checkDuplicate(p *process, otherBoot uint64) {
	w.seen["duplicate"]++
	overlapped := slices.ContainsFunc(w.processes, func(q *process) bool {
		return q != p && q.self.ID == p.self.ID && q.boot == otherBoot && (q.ended == 0 || q.ended > p.started)
	})
	if !overlapped || p.boot < otherBoot && len(p.links) > 0 {
		w.violate(p, "live member displaced: stopped as a duplicate")
	}
}

func TestNoDataIsErasedAndNoLiveMemberIsDisplaced(t *testing.T) {
	seen := map[string]int{}
	for seed := range *seeds {
		if v := newWorld(seed, bug{}, seen).run(); v != "" {
			t.Fatalf("seed %d: %s", seed, v)
		}
	}
	t.Log(seen)
	for _, outcome := range []string{
		"erased, alone=true", "erased, alone=false", "continued, alone=false", "refused, alone=true",
		"stopped, alone=true", "removed", "duplicate", "remembered", "followed a forced map",
	} {
		if seen[outcome] == 0 {
			t.Errorf("no run reached the outcome %q", outcome)
		}
	}
}

func TestARunDependsOnlyOnItsSeed(t *testing.T) {
	first, second := map[string]int{}, map[string]int{}
	for seed := range uint64(20) {
		newWorld(seed, bug{}, first).run()
		newWorld(seed, bug{}, second).run()
	}
	if !maps.Equal(first, second) {
		t.Errorf("%v, then %v", first, second)
	}
}

func TestPlantedBugsAreFound(t *testing.T) {
	for _, c := range []struct {
		name, want string
		bug        bug
	}{
		{"hints are not data", "data erased", bug{contents: func(c *Contents) { c.Hints = 0 }}},
		{"tombstones are not data", "data erased", bug{contents: func(c *Contents) { c.Tombstones = 0 }}},
		{"silence counts as a non-member", "live member displaced", bug{reply: func(r *Reply) {
			if r.Silent {
				*r = Reply{From: r.From, Node: 2}
			}
		}}},
		{"an outdated map can expel", "stopped as removed", bug{probe: func(p *Probe) { p.Epoch = 0 }}},
		{"the original yields to its copy", "as a duplicate", bug{local: func(l *Local) { l.Connected = false }}},
	} {
		t.Run(c.name, func(t *testing.T) {
			for seed := range uint64(3000) {
				if v := newWorld(seed, c.bug, map[string]int{}).run(); strings.Contains(v, c.want) {
					t.Logf("seed %d: %s", seed, v)
					return
				}
			}
			t.Error("no seed found the bug")
		})
	}
}

// A one-node cluster yields to the cluster at its --join address, but not if it has gained a member during the probe.
func TestOnlyANodeThatIsStillAloneYields(t *testing.T) {
	own, other := &ring.Map{Cluster: ring.ClusterID{1}}, &ring.Map{Cluster: ring.ClusterID{2}}
	for _, alone := range []bool{true, false} {
		f := NewProber(ring.Member{ID: 1}, 1, true).Finish(0, Probe{Cluster: own.Cluster, Members: 1},
			[]Reply{{Node: 2, Map: other}}, Local{Map: own, Alone: alone})
		if (f.Conflict != nil) != alone {
			t.Errorf("alone is %t: conflict %v", alone, f.Conflict)
		}
	}
}

// The simulation has no RING LEAVE.
func TestARefusalConfirmsALeave(t *testing.T) {
	p := NewProber(ring.Member{ID: 1}, 1, false)
	f := p.Finish(0, Probe{For: ring.Member{ID: 2}}, []Reply{{Refusal: "no member"}}, Local{Left: true})
	if !f.KnowsLeft || f.Refusal != "" {
		t.Errorf("%+v", f)
	}
}
