package verify

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"
)

const maxExamples = 3

// result is the verdict on one workload.
type result struct {
	workload   string
	outcomes   [3]int // by outcome
	checked    string // what the table calls a broken guarantee
	violations violations
	anomaly    string // something that the guarantees permit; empty if there can be none
	anomalies  int
}

// forbidAnomalies turns the anomalies into violations, as they are in a strong database.
func (r *result) forbidAnomalies() {
	if r.anomalies > 0 {
		r.violations.addWrong(r.anomalies, "%s: %d", r.anomaly, r.anomalies)
	}
}

// violations counts the operations that broke a guarantee, and describes the first few.
type violations struct {
	count    int
	wrong    int // of count: data that no permitted write explains
	examples []string
}

func (v *violations) add(operations int, format string, args ...any) {
	v.count += operations
	if len(v.examples) < maxExamples {
		v.examples = append(v.examples, fmt.Sprintf(format, args...))
	}
}

func (v *violations) addWrong(operations int, format string, args ...any) {
	v.wrong += operations
	v.add(operations, format, args...)
}

// checkWrites requires the value of every acknowledged SET, and that of no refused one.
func checkWrites(sets []outcome, values map[int]string) result {
	r := result{workload: "unique SETs", checked: "lost"}
	for i, o := range sets {
		r.outcomes[o]++
		switch value, exists := values[i]; {
		case !exists && o == acknowledged:
			r.violations.add(1, "%s is lost, although its SET was acknowledged", writeKey(i))
		case exists && o == refused:
			r.violations.addWrong(1, "%s exists, although its SET was refused", writeKey(i))
		case exists && value != writeValue(i):
			r.violations.addWrong(1, "%s has the value %q, which nobody wrote", writeKey(i), value)
		}
	}
	return r
}

// increment is one INCR.
type increment struct {
	counter int
	outcome outcome
	reply   int64
}

// checkCounters requires each counter to include every acknowledged increment once, and beyond those only increments
// whose outcome is unknown.
func checkCounters(increments []increment, values map[int]string) result {
	r := result{workload: "counter INCRs", checked: "lost", anomaly: "INCR replies that repeated a number"}
	var outcomes [counterCount][3]int
	seen := map[increment]bool{}
	for _, inc := range increments {
		r.outcomes[inc.outcome]++
		outcomes[inc.counter][inc.outcome]++
		if inc.outcome == acknowledged && seen[inc] {
			r.anomalies++
		}
		seen[inc] = true
	}
	for i, o := range outcomes {
		least, most := o[acknowledged], o[acknowledged]+o[unknown]
		switch value, err := strconv.Atoi(cmp.Or(values[i], "0")); {
		case err != nil:
			r.violations.addWrong(1, "%s is %q, which is not a number", counterKey(i), values[i])
		case value < least:
			r.violations.add(least-value, "%s is %d after %d acknowledged increments", counterKey(i), value, least)
		case value > most:
			r.violations.addWrong(value-most, "%s is %d after at most %d increments", counterKey(i), value, most)
		}
	}
	return r
}

// lockAttempt is a SET NX that did not find the lock taken.
type lockAttempt struct {
	lock     int
	outcome  outcome
	asked    time.Time // before the command was sent
	granted  time.Time // after the reply arrived
	released time.Time // before the release was sent
}

// heldUntil is the last moment at which the client certainly had the lock. The TTL starts no earlier than the request.
func (a lockAttempt) heldUntil() time.Time {
	if expiry := a.asked.Add(lockTTL); expiry.Before(a.released) {
		return expiry
	}
	return a.released
}

// checkLocks requires that no client was granted a lock while another certainly held it.
func checkLocks(attempts []lockAttempt) result {
	r := result{workload: "locks (SET NX)", checked: "held twice"}
	var heldUntil [lockCount]time.Time
	byGrant := func(a, b lockAttempt) int { return a.granted.Compare(b.granted) }
	for _, a := range slices.SortedFunc(slices.Values(attempts), byGrant) {
		r.outcomes[a.outcome]++
		if a.outcome != acknowledged || !a.granted.Before(a.heldUntil()) { // a late reply is about an expired lock
			continue
		}
		if a.granted.Before(heldUntil[a.lock]) {
			r.violations.add(1, "%s had two holders at %s", lockKey(a.lock), a.granted.Format("15:04:05.000"))
		}
		if a.heldUntil().After(heldUntil[a.lock]) {
			heldUntil[a.lock] = a.heldUntil()
		}
	}
	return r
}

// checkQueues requires every acknowledged job to have been delivered or to be left in a list, and no refused job.
func checkQueues(pushes []outcome, delivered, left []string) result {
	r := result{workload: "queue jobs", checked: "lost", anomaly: "jobs that were delivered more than once"}
	deliveries := map[string]int{} // has every job that was seen
	for _, job := range left {
		deliveries[job] = 0
	}
	for _, job := range delivered {
		deliveries[job]++
		if deliveries[job] == 2 {
			r.anomalies++
		}
	}
	for i, o := range pushes {
		r.outcomes[o]++
		switch _, seen := deliveries[jobName(i)]; {
		case !seen && o == acknowledged:
			r.violations.add(1, "%s is lost: its LPUSH was acknowledged, and no worker received it", jobName(i))
		case seen && o == refused:
			r.violations.addWrong(1, "%s was in a queue, although its LPUSH was refused", jobName(i))
		}
		delete(deliveries, jobName(i))
	}
	for _, job := range slices.Sorted(maps.Keys(deliveries)) {
		r.violations.addWrong(1, "%q was in a queue, although nobody pushed it", job)
	}
	return r
}
