//go:build unix

package apps

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
)

// Limits of what Explain prints.
const (
	findingsPerFault = 2 // of each application
	callsPerFinding  = 8
)

// Fault is one fault that was injected while the applications ran.
type Fault struct {
	Name      string
	From      time.Time
	To        time.Time // when the link was restored or the node was started again
	Recovered time.Time // when all nodes saw each other and were in sync
	Out       []int     // nodes that were stopped or isolated, and so could not serve their clients
}

// Report is the result of a run.
type Report struct {
	nodes  []Node
	faults []Fault
	rows   []row
}

type row struct {
	app     string
	verdict verdict
	calls   []call
}

// Anomalies returns the number of results that no error excuses.
func (r *Report) Anomalies() (n int) {
	for _, row := range r.rows {
		n += len(row.verdict.findings)
	}
	return n
}

// AnomaliesAt returns how many of them have calls only during or after faults of these names. A job that a network
// partition has doubled may run again much later.
func (r *Report) AnomaliesAt(faults ...string) (n int) {
	elsewhere := func(c call) bool { return !slices.Contains(faults, r.faults[r.faultBefore(c.to)].Name) }
	for _, row := range r.rows {
		for _, f := range row.verdict.findings {
			if !slices.ContainsFunc(f.calls, elsewhere) {
				n++
			}
		}
	}
	return n
}

// Stranded returns how many jobs were held or dropped, by application and by the name of the fault.
func (r *Report) Stranded() map[string]int {
	counts := map[string]int{}
	for _, row := range r.rows {
		for _, c := range row.verdict.stranded {
			// The job may have been added shortly before the fault began.
			counts[row.app+", "+r.faults[r.faultBefore(c.to.Add(time.Second))].Name]++
		}
	}
	return counts
}

// Table prints a line for each application. The first six of these columns are the anomalies:
//
//   - lost: acknowledged jobs that never ran, apart from those that are held.
//   - run twice: jobs that ran, or are still stored, more often than their own failed calls explain.
//   - number twice: numbers from INCR, including BullMQ's job IDs, that two jobs were given.
//   - wrong totals: wrong sums of all accounts, read in a MULTI. A lasting one counts when it appears and as the final
//     total.
//   - stale: replies of the counter that are older than one that was given before their call began.
//   - refused but applied: jobs and increments that exist although their error promised that nothing was written.
//   - excused: jobs that a failed call explains, by the rules of the package comment.
//   - longest gap: the longest time without an acknowledged job or transfer through a node that was neither stopped nor
//     isolated. It includes the clients' own pauses, so measure it with one application and a high rate.
//   - errors: failed calls by error prefix. "no reply" means that the connection broke or timed out, and "abandoned"
//     that an RQ worker ended at an error between claiming a job and running it.
func (r *Report) Table(out io.Writer) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "application\tacknowledged\tlost\trun twice\tnumber twice\twrong totals\tstale\t"+
		"refused but applied\texcused: held\texcused: dropped\texcused: rerun\tlongest gap\terrors")
	for _, row := range r.rows {
		v := row.verdict
		fmt.Fprintf(w, "%s\t%d\t%d\t%d\t%d\t%d\t%d\t%d\t%d\t%d\t%d\t%d ms\t%s\n", row.app, v.acknowledged,
			v.count(lost), v.count(duplicated), v.count(sameNumber), v.count(wrongTotal), v.count(stale),
			v.count(refusedApplied), v.held, v.dropped, v.repeated,
			longestGap(row.calls, r.faults).Milliseconds(), errorCounts(row.calls))
	}
	return w.Flush()
}

// longestGap returns the longest time between two acknowledged writes of producers through one node, from the first
// fault on. It leaves out the time in which a fault took that node out.
func longestGap(calls []call, faults []Fault) (longest time.Duration) {
	last := map[int]time.Time{}
	for _, c := range calls {
		if c.err != nil || c.op != opAdd && c.op != opIncr && c.op != opTransfer {
			continue
		}
		since, ok := last[c.node]
		last[c.node] = c.to
		if ok && len(faults) > 0 && c.to.After(faults[0].From) && !slices.ContainsFunc(faults, func(f Fault) bool {
			return slices.Contains(f.Out, c.node) && since.Before(f.Recovered) && c.to.After(f.From)
		}) {
			longest = max(longest, c.to.Sub(since))
		}
	}
	return longest
}

func errorCounts(calls []call) string {
	counts := map[string]int{}
	for _, c := range calls {
		if c.err != nil {
			counts[errorPrefix(c.err)]++
		} else if c.op == opAbandon {
			counts["abandoned"]++
		}
	}
	var parts []string
	for _, prefix := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprint(counts[prefix], " ", prefix))
	}
	return strings.Join(parts, ", ")
}

// Explain prints, for each fault and application, the number of anomalies and the calls of the first ones.
func (r *Report) Explain(out io.Writer) {
	for _, row := range r.rows {
		byFault := map[int][]finding{}
		for _, f := range row.verdict.findings {
			i := r.faultBefore(f.calls[len(f.calls)-1].to)
			byFault[i] = append(byFault[i], f)
		}
		for _, i := range slices.Sorted(maps.Keys(byFault)) {
			findings := byFault[i]
			fmt.Fprintf(out, "%s: %d anomalies at fault %d (%s)\n", row.app, len(findings), i+1, r.faults[i].Name)
			for _, f := range findings[:min(len(findings), findingsPerFault)] {
				fmt.Fprintf(out, "  %s\n", f.text)
				for _, c := range f.calls[:min(len(f.calls), callsPerFinding)] {
					fmt.Fprintf(out, "    %s\n", r.describe(c))
				}
			}
		}
	}
}

// faultBefore returns the index of the last fault that began before t, or else of the first.
func (r *Report) faultBefore(t time.Time) int {
	next, _ := slices.BinarySearchFunc(r.faults, t, func(f Fault, t time.Time) int { return f.From.Compare(t) })
	return max(next-1, 0)
}

func (r *Report) describe(c call) string {
	i := r.faultBefore(c.to)
	result := "ok"
	switch {
	case c.err != nil:
		result = c.err.Error()
	case c.op == opAudit:
		result = fmt.Sprint(c.balances)
	case c.op == opIncr || c.op == opGet:
		result = fmt.Sprint(c.value)
	case c.number != "":
		result = "number " + c.number
	}
	return fmt.Sprintf("%s %-6s through %s, %+.3f s from the start of fault %d, %+.3f s from its end, took %d ms: %s",
		c.to.Format("15:04:05.000"), c.op, r.nodes[c.node].Name, c.to.Sub(r.faults[i].From).Seconds(), i+1,
		c.to.Sub(r.faults[i].To).Seconds(), c.to.Sub(c.from).Milliseconds(), result)
}
