package sim

import "testing"

// The worlds of the default clients and of every workload hold while an operator keeps changing the preferred node.
func TestSeedsWithPreferences(t *testing.T) {
	if *oneSeed >= 0 || *with != "" {
		t.Skip("-seed and -with apply to TestSeeds")
	}
	run := func(name string, base uint64, count int) {
		t.Run(name, func(t *testing.T) {
			total := runSeeds(t, preferenceSeeds+base+*fromSeed, count, func(uint64) bool { return true })
			if count >= 20 && total.preferences == 0 && !t.Failed() {
				t.Error("no node was ever preferred")
			}
		})
	}
	if *onlyWorkload == "" {
		run("default", 0, *seeds/10)
	}
	for name, count := range selectedWorkloads(max(2, *seeds/workloadShare/5)) {
		run(name, seedBase(name), count)
	}
}
