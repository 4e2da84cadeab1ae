//go:build unix

package apps

import (
	"fmt"
	"maps"
	"slices"
	"time"
)

// claimReach is how far an uncertain claim may be from the time in which its job was waiting. It covers a request that
// a cut link delivers late.
const claimReach = 6 * time.Second

// verdict is what went wrong in one application.
type verdict struct {
	acknowledged int // jobs, increments or transfers
	held         int // jobs that an uncertain claim left in the processing list
	dropped      int // jobs that an uncertain claim removed from a queue that has no processing list
	repeated     int // jobs that ran again because of an error of their own
	findings     []finding
	stranded     []call // the last one of each held or dropped job
}

// anomaly is a kind of result that no error excuses.
type anomaly int

const (
	lost anomaly = iota
	duplicated
	sameNumber
	wrongTotal
	stale          // a reply is older than one that was given before its call began
	refusedApplied // a write took effect although its error promised the opposite
)

// finding is one anomaly, with the calls that show it.
type finding struct {
	anomaly anomaly
	text    string
	calls   []call
}

func (v *verdict) report(a anomaly, calls []call, format string, args ...any) {
	v.findings = append(v.findings, finding{a, fmt.Sprintf(format, args...), calls})
}

func (v *verdict) count(a anomaly) (n int) {
	for _, f := range v.findings {
		if f.anomaly == a {
			n++
		}
	}
	return n
}

// queueOutcome is all that is known about a job queue after its clients have stopped.
type queueOutcome struct {
	calls []call // in the order in which they ended
	left  []int  // jobs that are still stored, once for each copy
	// likeBullMQ says that finishing a job also claims the next one, and that an unfinished job is queued again.
	likeBullMQ bool
	pops       bool // a claim removes the only copy of its job
}

// judge applies the rules in the package comment.
func (q queueOutcome) judge() verdict {
	var v verdict
	var claims claimLog
	byJob, left, numbered := map[int][]call{}, map[int]int{}, map[string]call{}
	for _, job := range q.left {
		left[job]++
	}
	for _, c := range q.calls {
		if c.uncertain() && (c.op == opClaim || c.op == opFinish && q.likeBullMQ) {
			claims.uncertain = append(claims.uncertain, c)
		} else if c.op == opClaim && c.err == nil {
			claims.delivered = append(claims.delivered, c)
		}
		if c.job != noJob {
			byJob[c.job] = append(byJob[c.job], c)
		} else if c.op == opClaim && c.err == nil {
			v.report(duplicated, []call{c}, "number %s was delivered without a payload", c.number)
		}
		if c.op == opAdd && c.err == nil && c.number != "" {
			if first, taken := numbered[c.number]; taken {
				v.report(sameNumber, []call{first, c}, "jobs %d and %d both got number %s", first.job, c.job, c.number)
			}
			numbered[c.number] = c
		}
	}
	for _, job := range slices.Sorted(maps.Keys(byJob)) {
		q.judgeJob(&v, job, byJob[job], left[job], &claims)
	}
	return v
}

func (q queueOutcome) judgeJob(v *verdict, job int, calls []call, left int, claims *claimLog) {
	acknowledged, abandoned, runs, allowed := false, false, 0, 0
	for _, c := range calls {
		switch {
		case c.op == opAdd && c.err == nil:
			acknowledged = true
			allowed++
		case c.op == opAdd && c.uncertain(), c.op == opFinish && c.err != nil && q.likeBullMQ:
			allowed++
		case c.op == opClaim && c.err == nil:
			runs++
		case c.op == opAbandon:
			abandoned = true
		}
	}
	if acknowledged {
		v.acknowledged++
	}
	neverRan := acknowledged && runs == 0
	switch {
	case allowed == 0 && runs+left > 0:
		v.report(refusedApplied, calls, "job %d exists, although every attempt to add it was refused", job)
	case runs > allowed:
		v.report(duplicated, calls, "job %d ran %d times, and its calls explain %d", job, runs, allowed)
	case neverRan && q.pops && claims.take(job, calls[0].from):
		v.dropped, v.stranded = v.dropped+1, append(v.stranded, calls[len(calls)-1])
	case neverRan && left == 0:
		v.report(lost, calls, "job %d was acknowledged, never ran and is not stored", job)
	case !neverRan && runs+left <= allowed:
		if runs > 1 {
			v.repeated++
		}
	case abandoned || claims.take(job, calls[0].from):
		v.held, v.stranded = v.held+1, append(v.stranded, calls[len(calls)-1])
	case neverRan:
		v.report(lost, calls, "job %d is stored but was never delivered, and no uncertain claim explains it", job)
	default:
		v.report(duplicated, calls, "job %d ran %d times and still has %d stored copies", job, runs, left)
	}
}

// claimLog is the claims of one queue, in the order in which they ended.
type claimLog struct {
	delivered []call
	uncertain []call // those that do not yet account for a job
}

// take uses up the earliest uncertain claim that can have taken a job. The job was waiting from when it was added
// until a later job was delivered.
func (l *claimLog) take(job int, added time.Time) bool {
	next := slices.IndexFunc(l.delivered, func(c call) bool { return c.job > job })
	i := slices.IndexFunc(l.uncertain, func(c call) bool {
		return added.Before(c.to.Add(claimReach)) && (next < 0 || c.from.Before(l.delivered[next].to.Add(claimReach)))
	})
	if i >= 0 {
		l.uncertain = slices.Delete(l.uncertain, i, i+1)
	}
	return i >= 0
}

// judgeTransfers reports each audit whose total is wrong. Money that was created or destroyed stays so, and counts once
// rather than in every later audit. The last call is the audit after all clients have stopped.
func judgeTransfers(calls []call, total int) verdict {
	var v verdict
	latest := map[int]int{} // the total of the latest audit through each node
	for i, c := range calls {
		switch {
		case c.err != nil:
		case c.op == opTransfer:
			v.acknowledged++
		case c.op == opAudit:
			sum := 0
			for _, balance := range c.balances {
				sum += balance
			}
			if sum != total && i == len(calls)-1 {
				v.report(wrongTotal, []call{c}, "the final total is %d instead of %d", sum, total)
			} else if sum != total && !slices.Contains(slices.Collect(maps.Values(latest)), sum) {
				v.report(wrongTotal, []call{c}, "an audit saw a total of %d instead of %d", sum, total)
			}
			latest[c.node] = sum
		}
	}
	return v
}
