package sim

import "testing"

// The worlds of the default clients and of every workload hold while an operator keeps changing N.
func TestSeedsWithResizes(t *testing.T) {
	if *oneSeed >= 0 || *with != "" {
		t.Skip("-seed and -with apply to TestSeeds")
	}
	run := func(name string, base uint64, count int) (total Stats) {
		t.Run(name, func(t *testing.T) {
			total = runSeeds(t, resizeSeeds+base+*fromSeed, count, func(seed uint64) bool {
				return configureSeed(seed, newRandom(seed)).resizes
			})
		})
		return total
	}
	if count := *seeds / 20; *onlyWorkload == "" {
		if total := run("default", 0, count); count >= 20 && total.resizes == 0 && !t.Failed() {
			t.Error("N was never changed")
		}
	}
	for name, count := range selectedWorkloads(max(2, *seeds/workloadShare/10)) {
		run(name, seedBase(name), count)
	}
}
