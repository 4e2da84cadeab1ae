package verify

import (
	"errors"
	"slices"
	"strings"
	"testing"
)

// passingReport has a Redis that lost writes, which must not affect the verdict.
func passingReport() *report {
	return &report{
		faults: faultCounts{3, 1, 1},
		shoal: []result{
			{workload: "unique SETs", outcomes: [3]int{7, 12005, 340}, checked: "lost"},
			{workload: "queue jobs", outcomes: [3]int{0, minAcknowledged, 0}, checked: "lost",
				anomaly: "jobs that were delivered more than once", anomalies: 4},
		},
		redis: &comparison{"Redis 7.4.1", checkWrites(slices.Repeat([]outcome{acknowledged}, 5), nil)},
	}
}

func printed(r *report) string {
	var b strings.Builder
	r.print(&b)
	return b.String()
}

func TestReportTable(t *testing.T) {
	const want = `
After 3 network partitions, 1 kill and 1 lost disk:

                               acknowledged  refused  unknown  result
shoal          unique SETs           12,005      340        7  0 lost
shoal          queue jobs               200        0        0  0 lost
Redis 7.4.1    unique SETs                5        0        0  5 lost

Anomalies that shoal's guarantees permit during such faults:
  jobs that were delivered more than once: 4

Redis 7.4.1 ran as a cluster of 3 masters and 3 replicas.`
	r := passingReport()
	got := printed(r)
	if !strings.HasPrefix(got, want) || !strings.Contains(got, "\nPASSED") || r.err() != nil {
		t.Errorf("verdict %v after:%s", r.err(), got)
	}
	for _, setting := range redisSettings {
		if !strings.Contains(got, setting) {
			t.Errorf("the report does not state %q", setting)
		}
	}
}

func TestFailedAndInconclusiveRuns(t *testing.T) {
	for _, c := range []struct {
		change       func(r *report)
		says, prints string
		inconclusive bool
	}{
		{func(r *report) { r.shoal[1].violations.add(2, "job:7 is lost") }, "2 violations", "job:7 is lost", false},
		{func(r *report) { r.crashes = []string{"n1 logged: panic"} }, "1 violation ", "n1 logged: panic", false},
		{func(r *report) { r.faults = faultCounts{}; r.crashes = []string{"x"} }, "1 violation ", "", false},
		{func(r *report) { r.faults[faultPartition] = 0 }, "had 0 network partitions", "", true},
		{func(r *report) { r.faults[faultKill] = 0 }, "0 kills", "", true},
		{func(r *report) { r.faults[faultDiskLoss] = 0 }, "0 lost disks", "", true},
		{func(r *report) { r.shoal[1].outcomes[acknowledged]-- }, "only 199 queue jobs", "", true},
	} {
		r := passingReport()
		c.change(r)
		err, got := r.err(), printed(r)
		if err == nil || !strings.Contains(err.Error(), c.says) || errors.Is(err, errInconclusive) != c.inconclusive {
			t.Errorf("verdict %v, want one with %q", err, c.says)
		}
		if strings.Contains(got, "PASSED") || !strings.Contains(got, c.prints) {
			t.Errorf("want %q and no pass in:%s", c.prints, got)
		}
	}
}

func TestASeedFixesTheFaults(t *testing.T) {
	first := func(seed uint64) [3]fault { return [3]fault{nthFault(seed, 0), nthFault(seed, 1), nthFault(seed, 2)} }
	faults, again := first(1), first(1)
	if faults != again || faults == first(2) {
		t.Errorf("seed 1 gave %v and then %v, and seed 2 gave %v", faults, again, first(2))
	}
	for kind := range faultKinds {
		if !slices.ContainsFunc(faults[:], func(f fault) bool { return f.kind == kind }) {
			t.Errorf("the first faults lack kind %d: %v", kind, faults)
		}
	}
}

func TestAnAnomalyFailsAStrongDatabase(t *testing.T) {
	r := passingReport()
	r.strong = true
	for i := range r.shoal {
		r.shoal[i].forbidAnomalies()
	}
	got := printed(r)
	if r.err() == nil || !strings.Contains(got, "0 lost, 4 wrong") || strings.Contains(got, "permit") {
		t.Errorf("verdict %v after:%s", r.err(), got)
	}
}
