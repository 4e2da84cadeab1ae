package admin

import (
	"errors"
	"fmt"
	"strconv"

	"shoal/internal/member"
	"shoal/ring"
)

// Quorums are a member's settings of R and W.
type Quorums struct {
	R ring.Quorum `json:"R"`
	W ring.Quorum `json:"W"`
}

// under returns R and W for partitions with the N owners of a map.
func (q Quorums) under(m *ring.Map) (r, w int) {
	return m.Resolve(q.R).Of(m.N), m.Resolve(q.W).Of(m.N)
}

// parseReplicas parses the argument of RING REPLICAS, and checks that every member's quorums suit the new N.
func (o *Operator) parseReplicas(m *ring.Map, args []string) (change, error) {
	if len(args) != 1 {
		return change{}, errors.New("RING REPLICAS needs the number of replicas")
	}
	n, err := strconv.Atoi(args[0])
	if err != nil || n < 1 || n > ring.MaxN {
		return change{}, fmt.Errorf("the number of replicas %q is not from 1 to %d", args[0], ring.MaxN)
	}
	if n == m.N {
		return change{}, fmt.Errorf("the cluster has N=%d already; RING COMMIT resumes moves that were cancelled", n)
	}
	reports := o.Peers.Reports(m)
	return change{
		plan: func(m *ring.Map, away func(ring.NodeID) bool) (*ring.Map, error) {
			next, err := resize(m, n, reports, away)
			if err != nil {
				return nil, member.Refusal(err.Error())
			}
			return next, nil
		},
		done: func(m *ring.Map) bool { return m.N == n },
	}, nil
}

// resize returns the map after m with n replicas, or says why there is none.
func resize(m *ring.Map, n int, reports map[ring.NodeID]*Report, away func(ring.NodeID) bool) (*ring.Map, error) {
	next, err := m.PlanReplicas(n, away)
	if err != nil {
		return nil, fmt.Errorf("changing N needs feature level %d, and the cluster is at level %d: upgrade all "+
			"nodes, and start them without --feature-level", ring.Level4, m.Level())
	}
	staying := 0
	for _, x := range byName(m.Members) {
		if x.State == ring.Lost {
			continue
		}
		if x.State == ring.Staying {
			staying++
		}
		if h := reports[x.ID]; h == nil || h.Epoch == 0 {
			return nil, fmt.Errorf("%s does not answer, so its R and W are unknown: start it, or forget it first",
				x.Name)
		}
		if why := unsuited(reports[x.ID].Quorums, m, next); why != "" {
			return nil, fmt.Errorf("on %s, %s: run RING CONFIG SET r majority w majority, or set other numbers, and "+
				"change the nodes' flags or files too", x.Name, why)
		}
	}
	if n > m.N && staying < n {
		return nil, fmt.Errorf("%d replicas need %[1]d nodes, and the cluster has %d: start the others with --staged "+
			"first", n, staying)
	}
	return next, nil
}

// unsuited says which property of a member's quorums would be lost with another N; "" if none.
func unsuited(q Quorums, m, next *ring.Map) string {
	r, w := q.under(m)
	nextR, nextW := q.under(next)
	n := next.N
	fixed := func(q ring.Quorum) bool { return next.Resolve(q) != ring.Majority }
	switch {
	case n < m.N && min(r, w) < 2:
		return fmt.Sprintf("R=%d and W=%d let a single replica answer, also one that has missed its removal", r, w)
	case r+w > m.N && nextR+nextW <= n:
		return fmt.Sprintf("R=%d and W=%d would let a read of %d replicas miss an acknowledged write", nextR, nextW, n)
	case 2*w > m.N && 2*nextW <= n:
		return fmt.Sprintf("W=%d would let two writes to %d replicas miss each other", nextW, n)
	case n > 2 && (fixed(q.R) && nextR == n && r < m.N || fixed(q.W) && nextW == n && w < m.N):
		return fmt.Sprintf("R=%d and W=%d would need all %d replicas, so that none may fail", nextR, nextW, n)
	}
	return ""
}

// weakQuorums returns a warning, without its first word "with", if reads and writes need not meet on a replica.
func weakQuorums(r, w, copies int) []string {
	if r+w > copies {
		return nil
	}
	return []string{fmt.Sprintf("R=%d, W=%d and %d replicas, a read may miss an acknowledged write", r, w, copies)}
}

// replicasText is the line of RING PLAN about a change of N, or "".
func (v *preview) replicasText() string {
	if v.N == v.NAfter {
		return ""
	}
	return fmt.Sprintf("N=%d, R=%d, W=%d; after: N=%d, R=%d, W=%d\n", v.N, v.R, v.W, v.NAfter, v.RAfter, v.WAfter)
}

// toleranceText warns of a plan after which no node may fail.
func (v *preview) toleranceText() string {
	switch {
	case v.CopiesAfter == 1 && v.Copies > 1:
		return "warning: each key will have one copy, so it is unavailable while its node is down, and " +
			"lost with its disk\n"
	case v.FailuresAfter == 0 && v.Failures > 0:
		return fmt.Sprintf("warning: each key will have %d copies and a quorum needs them all, so no failure of a "+
			"node is tolerated\n", v.CopiesAfter)
	}
	return ""
}

// addQuorums fills in what a plan means for the quorums of the node that is asked.
func (v *preview) addQuorums(q Quorums, m, next *ring.Map) {
	v.N, v.NAfter = m.N, next.N
	v.R, v.W = q.under(m)
	v.RAfter, v.WAfter = q.under(next)
	v.Copies, v.CopiesAfter = ring.MaxN, ring.MaxN
	for p := range ring.Partition(m.Q) {
		v.Copies = min(v.Copies, len(m.OwnersOf(p)))
		v.CopiesAfter = min(v.CopiesAfter, len(next.FinalOwnersOf(p)))
	}
	spare := func(m *ring.Map, copies int) int {
		return copies - max(m.Resolve(q.R).Of(copies), m.Resolve(q.W).Of(copies))
	}
	v.Failures, v.FailuresAfter = spare(m, v.Copies), spare(next, v.CopiesAfter)
}
