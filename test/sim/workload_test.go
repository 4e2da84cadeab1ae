package sim

import (
	"flag"
	"iter"
	"slices"
	"testing"

	"shoal/internal/types"
)

var onlyWorkload = flag.String("workload", "", "run -seeds seeds of this workload only")

// workloadShare is the ratio of -seeds to the number of seeds that each workload gets.
const workloadShare = 50

func TestSeedsOfWorkloads(t *testing.T) {
	if *oneSeed >= 0 || *with != "" {
		t.Skip("-seed and -with apply to TestSeeds")
	}
	// Each workload must exercise its feature.
	exercised := map[string]func(*Stats) int{
		"commands":    func(s *Stats) int { return s.acked },
		"scripts":     func(s *Stats) int { return min(s.scripts, s.locks) },
		"blocking":    func(s *Stats) int { return s.blocked },
		"scan":        func(s *Stats) int { return s.scans },
		"combining":   func(s *Stats) int { return s.combined },
		"watch":       func(s *Stats) int { return s.commits },
		"crossslot":   func(s *Stats) int { return s.moved },
		"jobs":        func(s *Stats) int { return s.scripts },
		"transfers":   func(s *Stats) int { return s.commits },
		"queue":       func(s *Stats) int { return s.moved },
		"longscripts": func(s *Stats) int { return s.scripts },
		"renames":     func(s *Stats) int { return s.scripts },
		"ledger":      func(s *Stats) int { return s.scripts },
		"patching":    func(s *Stats) int { return s.patches },
		"swaps":       func(s *Stats) int { return s.commits },
		"scriptlock":  func(s *Stats) int { return s.locks },
		"fields":      func(s *Stats) int { return s.reclaimed },
		"renewals":    func(s *Stats) int { return s.locks },
		"absences":    func(s *Stats) int { return s.commits },
		"evictions":   func(s *Stats) int { return s.evicted },
		"expiries":    func(s *Stats) int { return s.shed },
	}
	if *onlyWorkload != "" && exercised[*onlyWorkload] == nil {
		t.Fatalf("-workload %s: no such workload", *onlyWorkload)
	}
	for name, count := range selectedWorkloads(max(4, *seeds/workloadShare)) {
		t.Run(name, func(t *testing.T) {
			total := runSeeds(t, seedBase(name)+*fromSeed, count, func(uint64) bool { return true })
			if count >= 20 && exercised[name](&total) == 0 && !t.Failed() {
				t.Error("the workload never exercised its feature")
			}
		})
	}
}

// selectedWorkloads yields the name of each workload to run, and its number of seeds: all workloads with the given
// number, or only that of -workload with all of -seeds.
func selectedWorkloads(each int) iter.Seq2[string, int] {
	return func(yield func(string, int) bool) {
		for _, k := range workloadKinds {
			if *onlyWorkload == k.name {
				yield(k.name, *seeds)
				return
			}
			if *onlyWorkload == "" && !yield(k.name, each) {
				return
			}
		}
	}
}

// A command that only ever returns errors, or a write command that never writes, is not tested by the simulator.
func TestEveryCommandSucceeds(t *testing.T) {
	missing := map[string][]string{} // by group
	for _, cmd := range types.Commands {
		// KEEP needs a reply of CONFLICTS GET, which the test of merge policies gives it.
		if !slices.Contains(resolvedByServer, cmd.Name) && cmd.Name != "conflicts|keep" {
			missing[cmd.Help.Group] = append(missing[cmd.Help.Group], cmd.Name)
		}
	}
	for i := range uint64(400 * len(dataTypes)) {
		seed := seedBase("commands") + i
		group := dataTypes[seed%uint64(len(dataTypes))].group
		if len(missing[group]) == 0 {
			continue
		}
		w := newWorld(seed, nil)
		w.run()
		if w.broken != nil {
			t.Fatal(w.broken)
		}
		missing[group] = slices.DeleteFunc(missing[group], func(name string) bool {
			return slices.Contains(w.succeeded, types.Named(name).Command())
		})
	}
	for group, names := range missing {
		if len(names) > 0 {
			t.Errorf("these %s commands never succeed: %v; see arguments and dataTypes", group, names)
		}
	}
}
