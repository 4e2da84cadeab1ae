package verify

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
)

// minAcknowledged is how many operations of each workload must succeed for a run to mean something.
const minAcknowledged = 200

const redisNote = `
%s ran as a cluster of %d masters and %d replicas. Each network partition cut off
one master from its replica. It had no kills and no disk loss, and its clients did not use WAIT.
Its settings were the defaults, except:
  %s
`

const sentinelNote = `
%s ran on %d machines, as a master, %d replicas and %d Sentinels with a quorum of %d.
It had the same faults and the same client library as shoal, and its clients did not use WAIT.
A master that had lost its disk restarted only after the failover.
Its settings were the defaults, except:
  %s
`

var errInconclusive = errors.New("the run proves nothing")

// report is everything that a run found.
type report struct {
	faults  faultCounts
	strong  bool // the database is strong, so the results' anomalies are among their violations
	shoal   []result
	crashes []string
	redis   *comparison // nil without --against
	pauses  []pauses    // with --sentinel: of shoal, and then of Redis

	sites      bool  // the faults hit whole sites
	divergence error // how the sites still differed when they should have converged
}

// comparison is the result of the unique writes on Redis.
type comparison struct {
	server string
	result
}

func (r *report) violations() int {
	n := len(r.crashes)
	if r.divergence != nil {
		n++
	}
	for _, result := range r.shoal {
		n += result.violations.count
	}
	return n
}

// faultsText describes the faults that took effect.
func (r *report) faultsText() string {
	if !r.sites {
		return r.faults.String()
	}
	return fmt.Sprintf("%s between the sites, %s and %s",
		count(r.faults[faultPartition], "network partition", "network partitions"),
		count(r.faults[faultKill], "killed site", "killed sites"),
		count(r.faults[faultDiskLoss], "lost site", "lost sites"))
}

// err is the verdict: nil if shoal passed.
func (r *report) err() error {
	if violations := r.violations(); violations > 0 {
		return fmt.Errorf("FAILED with %s of the guarantees", count(violations, "violation", "violations"))
	}
	if min(r.faults[faultPartition], r.faults[faultKill], r.faults[faultDiskLoss]) == 0 {
		return fmt.Errorf("%w: it needs a fault of each kind, and had %v; use a longer --duration",
			errInconclusive, r.faultsText())
	}
	for _, result := range r.shoal {
		if n := result.outcomes[acknowledged]; n < minAcknowledged {
			return fmt.Errorf("%w: only %d %s were acknowledged, and it needs %d; use a longer --duration or a "+
				"less busy machine", errInconclusive, n, result.workload, minAcknowledged)
		}
	}
	return nil
}

func (r *report) print(w io.Writer) {
	const columns = "%-14s %-15s %12s %8s %8s  %s\n"
	row := func(system string, r result) {
		fmt.Fprintf(w, columns, system, r.workload, thousands(r.outcomes[acknowledged]), thousands(r.outcomes[refused]),
			thousands(r.outcomes[unknown]), r.summary())
	}
	fmt.Fprintf(w, "\nAfter %v:\n\n", r.faultsText())
	fmt.Fprintf(w, columns, "", "", "acknowledged", "refused", "unknown", "result")
	for _, result := range r.shoal {
		row("shoal", result)
	}
	if r.redis != nil {
		row(r.redis.server, r.redis.result)
	}
	r.printPauses(w)

	if r.strong {
		fmt.Fprintln(w, "\nAnomalies that a strong database must not show:")
	} else {
		fmt.Fprintln(w, "\nAnomalies that shoal's guarantees permit during such faults:")
	}
	violations := r.crashes
	if r.divergence != nil {
		violations = append(violations, "the sites did not converge: "+r.divergence.Error())
	}
	for _, result := range r.shoal {
		if result.anomaly != "" {
			fmt.Fprintf(w, "  %s: %s\n", result.anomaly, thousands(result.anomalies))
		}
		violations = append(violations, result.violations.examples...)
	}
	if r.redis != nil && r.pauses != nil {
		fmt.Fprintf(w, sentinelNote, r.redis.server, machineCount, machineCount-1, machineCount, sentinelQuorum,
			strings.Join(slices.Concat(watchedSettings, sentinelSettings), "\n  "))
	} else if r.redis != nil {
		fmt.Fprintf(w, redisNote, r.redis.server, masterCount, nodeCount-masterCount,
			strings.Join(redisSettings, "\n  "))
	}
	if len(violations) > 0 {
		fmt.Fprintf(w, "\nExamples of shoal's violations:\n  %s\n", strings.Join(violations, "\n  "))
	}
	switch {
	case r.err() != nil:
	case r.sites:
		fmt.Fprintln(w, "\nPASSED: no local command failed in a running site, no lock had two holders, the sites "+
			"converged, and\nshoal kept every acknowledged write but the lost site's last local ones, which count "+
			"as unknown.")
	default:
		fmt.Fprintln(w, "\nPASSED: shoal kept every acknowledged write, and no lock had two holders.")
	}
}

func (r *report) printPauses(w io.Writer) {
	if r.pauses == nil {
		return
	}
	const columns = "%-14s %17s %7s %10s\n"
	fmt.Fprint(w, "\nThe longest pause of the unique SETs, for clients beside the other two machines:\n\n")
	fmt.Fprintf(w, columns, "", "network partition", "kill", "lost disk")
	for i, p := range r.pauses {
		system := "shoal"
		if i > 0 {
			system = r.redis.server
		}
		seconds := func(kind faultKind) string {
			if r.faults[kind] == 0 {
				return "-"
			}
			return fmt.Sprintf("%.2f s", p[kind].Seconds())
		}
		fmt.Fprintf(w, columns, system, seconds(faultPartition), seconds(faultKill), seconds(faultDiskLoss))
	}
}

func (r result) summary() string {
	text := thousands(r.violations.count-r.violations.wrong) + " " + r.checked
	if r.violations.wrong > 0 {
		text += ", " + thousands(r.violations.wrong) + " wrong"
	}
	return text
}

func (c faultCounts) String() string {
	return fmt.Sprintf("%s, %s and %s", count(c[faultPartition], "network partition", "network partitions"),
		count(c[faultKill], "kill", "kills"), count(c[faultDiskLoss], "lost disk", "lost disks"))
}

func count(n int, one, several string) string {
	if n == 1 {
		return "1 " + one
	}
	return thousands(n) + " " + several
}

func thousands(n int) string {
	if n < 1000 {
		return strconv.Itoa(n)
	}
	return fmt.Sprintf("%s,%03d", thousands(n/1000), n%1000)
}
