package admin

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"shoal/internal/member"
	"shoal/ring"
)

// Quorums are a member's settings of R and W.
type Quorums struct {
	R ring.Quorum `json:"R"`
	W ring.Quorum `json:"W"`
}

// under returns R and W for partitions with n owners.
func (q Quorums) under(m *ring.Map, n int) (r, w int) {
	return m.Resolve(q.R).Of(n), m.Resolve(q.W).Of(n)
}

// spare returns how many of n owners may fail, with a quorum left.
func (q Quorums) spare(m *ring.Map, n int) int {
	r, w := q.under(m, n)
	return n - max(r, w)
}

// parseReplicas parses the arguments of RING REPLICAS.
func (o *Operator) parseReplicas(m *ring.Map, args []string) (change, error) {
	switch {
	case len(args) == 3 && strings.EqualFold(args[1], "site"):
		return o.parseSiteReplicas(m, args[2], args[0])
	case len(args) != 1:
		return change{}, errors.New("RING REPLICAS takes the number of replicas, and optionally SITE and a name")
	case m.HasSites():
		return change{}, fmt.Errorf("each of the sites %s has its own number of replicas: add --site NAME (in a "+
			"Redis client: SITE NAME)", member.SiteNames(m))
	}
	n, err := parseCount(args[0], 1)
	if err != nil {
		return change{}, err
	}
	if n == m.N {
		return change{}, fmt.Errorf("the cluster has N=%d already; RING COMMIT resumes moves that were cancelled", n)
	}
	reports, site := o.Peers.Reports(m), m.Sites().Home
	return change{
		plan: func(m *ring.Map, away func(ring.NodeID) bool) (*ring.Map, error) {
			next, err := m.PlanReplicas(n, away)
			if errors.Is(err, ring.ErrResizeLevel) {
				return nil, errLevel("changing N needs", m)
			}
			if err != nil {
				return nil, err
			}
			return next, checkResize(m, next, site, reports)
		},
		done: func(m *ring.Map) bool { return m.N == n },
	}, nil
}

// parseCount parses a number of replicas.
func parseCount(text string, least int) (int, error) {
	n, err := strconv.Atoi(text)
	if err != nil || n < least || n > ring.MaxN {
		return 0, fmt.Errorf("the number of replicas %q is not from %d to %d", text, least, ring.MaxN)
	}
	return n, nil
}

// errLevel refuses something that needs feature level 4. The subject includes its verb.
func errLevel(subject string, m *ring.Map) error {
	return fmt.Errorf("%s feature level %d, and the cluster is at level %d: upgrade all nodes, and start them "+
		"without --feature-level", subject, ring.Level4, m.Level())
}

// checkResize checks that a site has enough members for its replicas in the next map, and that their quorums suit them.
func checkResize(m, next *ring.Map, id ring.SiteID, reports map[ring.NodeID]*Report) error {
	was, site := m.Sites().ByID(id), next.Sites().ByID(id)
	for _, x := range byName(m.MembersOf(id)) {
		if x.State == ring.Lost {
			continue
		}
		if h := reports[x.ID]; h == nil || h.Epoch == 0 {
			return fmt.Errorf("%s does not answer, so its R and W are unknown: start it, or forget it first", x.Name)
		}
		if why := unsuited(reports[x.ID].Quorums, m, next, id); why != "" {
			return fmt.Errorf("on %s, %s: run RING CONFIG SET r majority w majority, or set other numbers, and "+
				"change the nodes' flags or files too", x.Name, why)
		}
	}
	switch n, staying := site.Replicas, len(stayingIn(m, id)); {
	case n <= was.Replicas || staying >= n:
		return nil
	case m.HasSites():
		return fmt.Errorf("%d replicas need %[1]d nodes, and the site %s has %d: start the others with --site %[2]s "+
			"--staged first, or give it fewer replicas", n, site.Name, staying)
	default:
		return fmt.Errorf("%d replicas need %[1]d nodes, and the cluster has %d: start the others with --staged first",
			n, staying)
	}
}

// unsuited says which property of a member's quorums would be lost with other replicas in its site; "" if none. A site
// that gets its first replicas must keep the properties that the quorums have in the home site.
func unsuited(q Quorums, m, next *ring.Map, site ring.SiteID) string {
	was, n := member.QuorumN(m, site), next.Sites().ByID(site).Replicas
	r, w := q.under(m, was)
	nextR, nextW := q.under(next, n)
	fixed := func(q ring.Quorum) bool { return next.Resolve(q) != ring.Majority }
	switch {
	case n == 0:
	case n < m.Sites().ByID(site).Replicas && min(r, w) < 2:
		return fmt.Sprintf("R=%d and W=%d let a single replica answer, also one that has missed its removal", r, w)
	case r+w > was && nextR+nextW <= n:
		return fmt.Sprintf("R=%d and W=%d would let a read of %d replicas miss an acknowledged write", nextR, nextW, n)
	case 2*w > was && 2*nextW <= n:
		return fmt.Sprintf("W=%d would let two writes to %d replicas miss each other", nextW, n)
	case n > 2 && (fixed(q.R) && nextR == n && r < was || fixed(q.W) && nextW == n && w < was):
		return fmt.Sprintf("R=%d and W=%d would need all %d replicas, so that none may fail", nextR, nextW, n)
	}
	return ""
}

// weakQuorums returns a warning, without its first word "with", for each site whose reads and writes need not meet on a
// replica. A read through one node must meet a write through another, so the lowest R and the lowest W of the members
// that answer count. r and w are the asked node's.
func (s *survey) weakQuorums(r, w int) (warnings []string) {
	for _, site := range s.ring.Sites().InOrder() {
		copies, where := len(s.ring.InSite(site.ID, s.ring.Owners[0])), ""
		if s.ring.HasSites() {
			where = inSite(site.Name)
		}
		var reads, writes lowestQuorum
		for _, x := range s.answeringIn(site.ID) {
			itsR, itsW := s.quorumsOf(s.of[x.ID], copies, r, w)
			reads.add(x.Name, itsR)
			writes.add(x.Name, itsW)
		}
		if len(reads.nodes) > 0 && reads.value+writes.value <= copies {
			warnings = append(warnings, fmt.Sprintf("R=%s, W=%s and %d replicas%s, a read may miss an acknowledged "+
				"write", reads, writes, copies, where))
		}
	}
	return warnings
}

// quorumsOf returns a member's R and W. Its shared settings, which release 0.3.0 sends too, have them for N owners.
// That is enough until N changes or there are sites. A member that sends none is taken to have the asked node's.
func (s *survey) quorumsOf(h *Report, copies, askedR, askedW int) (r, w int) {
	if s.ring.HasSites() || s.ring.Resized() {
		return h.Quorums.under(s.ring, copies)
	}
	r, _ = strconv.Atoi(h.Settings["r"]) // a missing one is 0
	w, _ = strconv.Atoi(h.Settings["w"])
	return cmp.Or(r, askedR), cmp.Or(w, askedW)
}

// lowestQuorum finds the lowest R or W of some members.
type lowestQuorum struct {
	value int
	nodes []string // the members that have it
	seen  int
}

func (q *lowestQuorum) add(node string, value int) {
	if q.seen == 0 || value < q.value {
		q.value = value
		q.nodes = nil
	}
	if value == q.value {
		q.nodes = append(q.nodes, node)
	}
	q.seen++
}

// String names the members that have the value, unless all do.
func (q lowestQuorum) String() string {
	if len(q.nodes) == q.seen {
		return strconv.Itoa(q.value)
	}
	return fmt.Sprintf("%d (on %s)", q.value, strings.Join(q.nodes, ", "))
}

// replicasText is the line of RING PLAN about a change of N, or "".
func (v *preview) replicasText() string {
	if v.N == v.NAfter || v.Sites != nil {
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
	case v.Sites != nil: // sitesText warns of each
	case v.FailuresAfter == 0 && v.Failures > 0:
		return fmt.Sprintf("warning: each key will have %d copies and a quorum needs them all, so no failure of a "+
			"node is tolerated\n", v.CopiesAfter)
	}
	return ""
}

// addQuorums fills in what a plan means for the quorums of the node that is asked.
func (v *preview) addQuorums(q Quorums, own ring.SiteID, m, next *ring.Map) {
	v.N, v.NAfter = m.N, next.N
	v.R, v.W = q.under(m, member.QuorumN(m, own))
	v.RAfter, v.WAfter = q.under(next, member.QuorumN(next, own))
	v.Copies, v.CopiesAfter = ring.MaxN, ring.MaxN
	for p := range ring.Partition(m.Q) {
		v.Copies = min(v.Copies, len(m.OwnersOf(p)))
		v.CopiesAfter = min(v.CopiesAfter, len(next.FinalOwnersOf(p)))
	}
	v.Failures, v.FailuresAfter = q.spare(m, v.Copies), q.spare(next, v.CopiesAfter)
}
