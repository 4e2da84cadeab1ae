package executor

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"shoal/internal/member"
	"shoal/internal/strong"
	"shoal/internal/wire"
	"shoal/ring"
)

// Refusal says why the node refuses operations or is about to; "" if it does not.
func (s *Set) Refusal() string {
	x := s.first()
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.service.closed || x.member.Coord.Election.Resigned() {
		return "the node is stopping"
	}
	return x.service.refusal
}

// Backlog says what a node with a ring map waits for before it is ready for the first time; "" if nothing. uptime is in
// ms.
func (s *Set) Backlog(uptime int64) (why string) {
	var all member.Backlog
	var behindSites string
	for _, x := range s.all {
		x.locked(func() {
			b := x.member.Backlog(x.clock.Now())
			all.Replicas += b.Replicas
			all.Behind += b.Behind
			all.Awaited = max(all.Awaited, b.Awaited)
			if uptime < sitesPatience && x.member.BehindSites(x.clock.Now()) {
				behindSites = `the writes of other sites are still arriving: see "shoal site status"`
			}
		})
	}
	x, statuses := s.first(), s.StrongStatuses()
	var mayLag bool // a full disk or a slow link between sites must not stop a rollout
	x.locked(func() {
		m := x.member.Map()
		syncing := describeBacklog(all, x.opts.NameOf, x.member.Roster.CheckMajority(m), uptime)
		if syncing != "" && x.member.Disks.Own() > wire.SpaceAmple {
			syncing += "; this node's disk is full: delete data, or enlarge the disk"
		}
		why = cmp.Or(syncing, x.missingQuorum(), x.missingLink(uptime),
			describeStrongBacklog(m, x.self.ID, statuses, uptime), behindSites)
		mayLag = x.member.Disks.Own() > wire.SpaceAmple || m.HasSites() && uptime >= sitesPatience
	})
	if why == "" && !mayLag && !s.followersCatchUp(statuses) {
		return `a replica of a strong database is still catching up: see "shoal strong status" for its lag, and ` +
			`"shoal ring status" for broken links`
	}
	return why
}

// followerLag is how far a replica of a strong database may be behind its leader when the node becomes ready.
const followerLag = 500 * time.Millisecond

// followersCatchUp reports whether the node's followers apply all acknowledged writes within followerLag.
func (s *Set) followersCatchUp(statuses []strong.Status) bool {
	var followed ring.DatabaseSet
	for _, st := range statuses {
		if st.Role == strong.Follower && st.Leader != 0 && s.Map().Modes()[st.DB].Mode == ring.Strong {
			followed |= ring.OneDatabase(st.DB)
		}
	}
	if followed == 0 {
		return true
	}
	ctx, cancel := context.WithTimeout(context.Background(), followerLag)
	defer cancel()
	applied := make(chan error, 1)
	go func() { applied <- s.Snapshots().AwaitStrong(ctx, followed) }() // asking the leader may take a whole deadline
	select {
	case err := <-applied:
		return err == nil
	case <-ctx.Done():
		return false
	}
}

// LacksSite is antientropy.Syncer.LacksSite, for all executors.
func (s *Set) LacksSite() (lacks bool) {
	for _, x := range s.all {
		x.locked(func() { lacks = lacks || x.member.Syncer.LacksSite() })
	}
	return lacks
}

// sitesPatience is for how many ms after its start a node is not ready while it lacks writes of other sites. A site
// that was down would serve what it had back then. Without the limit, a slow link would stop every rollout.
const sitesPatience = 60_000

// linkPatience is for how many ms after its start a node is not ready while it reaches a member of its site only
// through another. It outlasts the 30 s for which the DNS of Kubernetes gives the old address of a pod.
const linkPatience = 45_000

// missingLink names such a member; "" if there is none. If the node between them were stopped next, neither might have
// a quorum. The lock is held.
func (x *Executor) missingLink(uptime int64) string {
	m := x.member.Map()
	for _, peer := range m.MembersOf(m.SiteOf(x.self.ID)) {
		if uptime < linkPatience && peer.ID != x.self.ID && x.board.topics.behindBrokenLink(peer.ID) {
			return fmt.Sprintf("%s is up, but not connected to this node yet: see the log for the cause", peer.Name)
		}
	}
	return ""
}

// startPatience is for how many ms after its start a node does not advise removing the members that it cannot reach.
// They are probably starting too.
const startPatience = 10_000

// describeBacklog says what the replicas wait for; "" if nothing. noMajority is from member.CheckMajority.
func describeBacklog(b member.Backlog, nameOf func(ring.NodeID) string, noMajority error, uptime int64) string {
	if b.Behind == 0 {
		return ""
	}
	why := fmt.Sprintf("%d of %d replicas are still syncing with the other nodes", b.Behind, b.Replicas)
	switch {
	case b.Awaited == 0:
	case uptime < startPatience:
		why += fmt.Sprintf("; %s cannot be reached yet", nameOf(b.Awaited))
	case noMajority != nil:
		why += fmt.Sprintf("; %s cannot be reached; %v", nameOf(b.Awaited), noMajority)
	default:
		why += fmt.Sprintf(`; %s cannot be reached: start it, or run "shoal ring forget %[1]s" if it is gone for good`,
			nameOf(b.Awaited))
	}
	return why
}

// describeMissingQuorum says why the node cannot reach a write quorum; "" if it can. m is the map as its site sees it,
// so only the sites that serve its partitions count: its own, once that has them all.
func describeMissingQuorum(m *ring.Map, self ring.NodeID, w int, connected func(ring.NodeID) bool) string {
	live := func(id ring.NodeID) bool { return id == self || connected(id) }
	if !m.HasSites() {
		return describeMissingMembers(m.Members, "members", min(w, m.N), live)
	}
	for _, site := range m.Sites().List {
		serves := func(owners []ring.NodeID) bool { return m.SiteOf(owners[0]) == site.ID }
		if !slices.ContainsFunc(m.Owners, serves) {
			continue
		}
		if why := describeMissingMembers(m.MembersOf(site.ID), "members of site "+site.Name, w, live); why != "" {
			return why
		}
	}
	return ""
}

func describeMissingMembers(list []ring.Member, noun string, w int, live func(ring.NodeID) bool) string {
	members, reachable := 0, 0
	for _, x := range list {
		if x.State != ring.Lost {
			members++
		}
		if live(x.ID) {
			reachable++
		}
	}
	if need := min(w, members); reachable < need {
		return fmt.Sprintf("only %d of %d %s can be reached, and a write needs %d: see the log for the cause",
			reachable, members, noun, need)
	}
	return ""
}

// leaderPatience is for how many ms after its start a node is not ready while a strong database has no leader. Without
// that limit, one database that has lost its majority would keep every restarted node away from clients.
const leaderPatience = 30_000

// describeStrongBacklog says what the strong databases wait for before this node is ready; "" if nothing. A standalone
// cluster always needs a leader for database 0. uptime is in ms.
func describeStrongBacklog(m *ring.Map, self ring.NodeID, statuses []strong.Status, uptime int64) string {
	modes := m.Modes()
	for _, s := range statuses {
		switch owner := slices.Contains(strong.Voters(m, s.DB), self); {
		case modes[s.DB].Mode != ring.Strong:
		case s.Leader == 0 && s.DB != 0 && uptime >= leaderPatience:
		case s.Leader == 0 || s.Role == strong.Leader && !s.Serving:
			return fmt.Sprintf(`strong database %d cannot take writes yet: start a majority of its replicas, and see `+
				`"shoal strong status"`, s.DB)
		case owner && s.Role != strong.Leader && s.Role != strong.Follower:
			return fmt.Sprintf(`the replica of strong database %d does not vote yet: see "shoal strong status"`, s.DB)
		}
	}
	return ""
}
