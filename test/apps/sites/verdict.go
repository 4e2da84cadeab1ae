//go:build unix

package sites

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
)

// Span is a period of time.
type Span struct{ From, To time.Time }

func (s Span) overlaps(from, to time.Time) bool { return !to.Before(s.From) && !from.After(s.To) }

// Kill is the kill -9 of a node.
type Kill struct {
	Node  int
	Dying Span // from before the signal until the process had ended
	Ready time.Time
}

// Faults are those of a run.
type Faults struct {
	Cuts  []Span // of the link between the sites
	Kills []Kill
}

// atKilledNode reports whether a call went to a node that was not ready after a kill, or on a connection from before.
func (f Faults) atKilledNode(c call) bool {
	since := c.from
	if c.broken {
		since = c.answered
	}
	return slices.ContainsFunc(f.Kills, func(k Kill) bool {
		return k.Node == c.Node && Span{k.Dying.From, k.Ready}.overlaps(since, c.to)
	})
}

// noticeKill is how long a node may go on sending to a peer that has died, before it reads the end of the connection.
const noticeKill = 100 * time.Millisecond

// uncertainAtKill reports whether a call has an unknown outcome, and a node of its site died while it was in flight.
func (f Faults) uncertainAtKill(c call, nodes []Node) bool {
	return strings.HasPrefix(c.err, "UNCERTAIN") && slices.ContainsFunc(f.Kills, func(k Kill) bool {
		return nodes[k.Node].Site == nodes[c.Node].Site && k.Dying.overlaps(c.from.Add(-noticeKill), c.to)
	})
}

// judgeLocal judges a client whose calls need no other site.
func judgeLocal(c *client, nodes []Node, faults Faults, report *Report) {
	var atKilled, uncertain, inCuts int
	var slowest time.Duration
	served := make([]bool, len(faults.Cuts))
	for _, made := range c.calls {
		cut := slices.IndexFunc(faults.Cuts, made.within)
		switch {
		case !made.failed():
			if cut >= 0 {
				served[cut] = true
				inCuts++
			}
			if !faults.atKilledNode(made) {
				slowest = max(slowest, made.to.Sub(made.from))
			}
		case faults.atKilledNode(made):
			atKilled++
		case faults.uncertainAtKill(made, nodes):
			uncertain++
		default:
			report.violate(localError, "%s: %s", c.describe(made), made.err)
		}
	}
	for i, cut := range faults.Cuts {
		if !served[i] {
			report.violate(noProgress, "%s had no reply in the cut from %s", c, clock(cut.From))
		}
	}
	report.note("sessions and limiter, %s: %d calls, %d served in cuts, slowest %v; "+
		"%d failed: %d at a killed node, %d uncertain at a kill",
		c, len(c.calls), inCuts, slowest.Round(time.Millisecond), countFailed(c.calls), atKilled, uncertain)
}

func countFailed(calls []call) (n int) {
	for _, c := range calls {
		if c.failed() {
			n++
		}
	}
	return n
}

// violation is a kind of result that fails a run.
type violation int

const (
	localError violation = iota
	wrongReply
	twoHolders
	lostJob
	wrongData
	noProgress
	violationKinds
)

var violationNames = [violationKinds]string{
	localError: "errors of sessions and the limiter that no kill explains",
	wrongReply: "wrong replies",
	twoHolders: "locks with two holders",
	lostJob:    "acknowledged jobs that never ran",
	wrongData:  "sessions and counts that are wrong afterwards",
	noProgress: "clients without progress",
}

// Report is the outcome of a run.
type Report struct {
	notes      []string
	violations [violationKinds][]string
}

func (r *Report) note(format string, args ...any) {
	r.notes = append(r.notes, fmt.Sprintf(format, args...))
}

func (r *Report) violate(kind violation, format string, args ...any) {
	r.violations[kind] = append(r.violations[kind], fmt.Sprintf(format, args...))
}

// Violations is the number of results that fail the run.
func (r *Report) Violations() int { return len(slices.Concat(r.violations[:]...)) }

// Print writes what each client did, and the first violations of each kind.
func (r *Report) Print(out io.Writer) {
	const examples = 40
	for _, line := range r.notes {
		fmt.Fprintln(out, line)
	}
	for kind, found := range r.violations {
		fmt.Fprintf(out, "%s: %d\n", violationNames[kind], len(found))
		for _, line := range found[:min(len(found), examples)] {
			fmt.Fprintln(out, "   ", line)
		}
	}
}
