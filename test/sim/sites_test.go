package sim

import "testing"

// The worlds of the default clients and of every workload hold in several sites.
func TestSeedsWithSites(t *testing.T) {
	if *oneSeed >= 0 || *with != "" {
		t.Skip("-seed and -with apply to TestSeeds")
	}
	run := func(name string, base uint64, count int) (total Stats) {
		t.Run(name, func(t *testing.T) {
			total = runSeeds(t, siteSeeds+base+*fromSeed, count, func(uint64) bool { return true })
		})
		return total
	}
	if count := *seeds / 10; *onlyWorkload == "" {
		total := run("default", 0, count)
		if count >= 100 && min(total.siteCuts, total.homeMoves, total.crossed, total.sentHome) == 0 && !t.Failed() {
			t.Error("the sites were not exercised")
		}
	}
	for name, count := range selectedWorkloads(max(2, *seeds/workloadShare/10)) {
		run(name, seedBase(name), count)
	}
}

func TestSeedsWithCongestedSites(t *testing.T) {
	if *oneSeed >= 0 || *with != "" {
		t.Skip("-seed and -with apply to TestSeeds")
	}
	run := func(name string, base uint64, count int) (total Stats) {
		t.Run(name, func(t *testing.T) {
			total = runSeeds(t, congestedSeeds+base+*fromSeed, count, func(uint64) bool { return true })
		})
		return total
	}
	if count := *seeds / 40; *onlyWorkload == "" {
		if total := run("default", 0, count); count >= 20 && total.sentHome == 0 && !t.Failed() {
			t.Error("no command was sent home")
		}
	}
	for name, count := range selectedWorkloads(max(1, *seeds/workloadShare/20)) {
		run(name, seedBase(name), count)
	}
}

func TestRareWorldsWithSites(t *testing.T) {
	for what, seed := range map[string]uint64{
		"a forced map leaves a write in another site only":                  siteSeeds + 8406743,
		"the sites differ only in a TTL change of a value that has ended":   siteSeeds + 8512175,
		"a context has seen the removal of a value, but not its TTL change": siteSeeds + 8523148,
		"a counter starts again between two owners' collections":            siteSeeds + 8520112,
		"the moves after a forced map are cancelled":                        siteSeeds + 8518857,
		"two sites begin one counter, and a deletion misses an increment":   siteSeeds + 8602498,
		"a home command fetches one row of a transaction that was missed":   siteSeeds + 8703262,
		"a cancelled count is examined before the clock has been checked":   siteSeeds + 8729376,
		"a coordinator with a full disk misses a key that comes and goes":   siteSeeds + seedBase("absences") + 8807046,
		"a hint outlasts the collection of an element that had lapsed":      siteSeeds + seedBase("expiries") + 9000352,
		"a long log crosses in answers of eight entries":                    siteSeeds + seedBase("renames") + 9100575,
		"a count expires with a string whose value has been shed":           siteSeeds + seedBase("expiries") + 9100396,
		"the syncs are sorted while a request waits to be sent":             siteSeeds + 9206113,
		"a repair omits an element whose TTL another owner has missed":      siteSeeds + seedBase("expiries") + 9300021,
		"a forced map leaves a site only an owner with a skewed clock":      siteSeeds + 9316744,
		"a replaced SET finds a sibling from another site":                  siteSeeds + 9318374,
		"an uncertain renewal by SET meets a later one by PEXPIRE":          siteSeeds + seedBase("renewals") + 9400196,
		"a first owner with a full disk passes on another site's write":     siteSeeds + 9606191,
		"another site refuses a sync between two full syncs in this one":    siteSeeds + 9718691,

		"a blocked client waits for the next exchange of clocks": congestedSeeds + seedBase("blocking") + 70139,
		"a read goes home from an owner that has missed a write": congestedSeeds + 18456,
	} {
		t.Run(what, func(t *testing.T) { report(t, seed, 60) })
	}
}
