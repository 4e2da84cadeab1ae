package sim

import "testing"

// The worlds of the default clients, of every workload and with sites hold while actors are sealed.
func TestSeedsWithSealing(t *testing.T) {
	if *oneSeed >= 0 {
		t.Skip("-seed applies to TestSeeds")
	}
	run := func(name string, base uint64, count int) {
		t.Run(name, func(t *testing.T) {
			total := runSeeds(t, sealingSeeds+base+*fromSeed, count, func(seed uint64) bool {
				return worldsWith[*with](configureSeed(seed, newRandom(seed)))
			})
			if base == 0 && count >= 100 && total.sealedWrites == 0 && !t.Failed() {
				t.Error("no row ever got a horizon")
			}
		})
	}
	if *onlyWorkload == "" {
		run("default", 0, *seeds/5)
		run("sites", siteSeeds, *seeds/50)
		run("resizes", resizeSeeds, *seeds/100)
	}
	for name, count := range selectedWorkloads(max(2, *seeds/workloadShare/5)) {
		run(name, seedBase(name), count)
	}
}

// A coordinator takes a new actor ID during a slow vote. Retiring the old one would void the proposal's dots, and its
// acknowledged write would then delete the value that it replaces.
func TestAnActorWithAnOpenProposalIsNotRetired(t *testing.T) { report(t, sealingSeeds+26925, 60) }
