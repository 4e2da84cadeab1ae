package admin

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"shoal/internal/member"
	"shoal/ring"
)

// force is RING FORCE. When a majority of the members is permanently lost, no ring map can be agreed on. The operator
// names the lost members, and the rest continue as a new cluster: see ring.Map.Forced. The output says what that costs.
func (o *Operator) force(m *ring.Map, lost []string, planOnly bool) (string, error) {
	lost, vouched := cutSwitchedOff(lost, 1) // release 0.3.0 has no such option, so it cannot be required
	gone, unproven, err := o.lostMembers(m, lost)
	if err != nil {
		return "", err
	}
	next, err := m.Forced(gone)
	if err != nil {
		return "", plain(err)
	}
	none, few := m.Losses(gone, o.lowestW(m))
	text := fmt.Sprintf("remaining nodes: %s\npartitions that start empty because no replica is left: %d of %d\n"+
		"partitions that may lack recent writes: %d\n", Names(next.Members), none, m.Q, few)
	text += forcedSitesText(m, next)
	if dbs := o.survey(m).needingRecovery(); dbs != nil {
		text += fmt.Sprintf("strong databases without a majority there, which need shoal strong recover: %s\n",
			joinNumbers(dbs, ", "))
	}
	text += "if the removed nodes are only unreachable, they continue as a second cluster\n"
	if len(unproven) > 0 && !vouched {
		text += fmt.Sprintf("warning: no answer from %s, which may only be behind a network partition: check that "+
			"each machine is off for good. RING FORCE does not wait for that check, and %s only omits this warning\n",
			strings.Join(unproven, ", "), switchedOffForms)
	}
	if planOnly {
		return text, nil
	}
	if err := o.Peers.SendForced(next); err != nil {
		return "", err
	}
	return text, o.Restarter.FollowForced(next)
}

// needingRecovery returns the strong databases that have no majority once the silent members are gone. A leader does
// not count, because it takes a moment to notice their loss.
func (s *survey) needingRecovery() (dbs []int) {
	for _, db := range s.ring.RaftDatabases().List() {
		if !s.group(db).canElect() {
			dbs = append(dbs, db)
		}
	}
	return dbs
}

// lowestW returns the fewest copies with which any site acknowledges a write.
func (o *Operator) lowestW(m *ring.Map) int {
	if !m.HasSites() {
		_, w := o.Quorums()
		return w
	}
	lowest := ring.MaxN
	for _, site := range m.Sites().List {
		_, w := o.Configured().under(m, member.QuorumN(m, site.ID))
		lowest = min(lowest, w)
	}
	return lowest
}

// forcedSitesText says which sites a forced map has lost, and which one becomes home.
func forcedSitesText(m, next *ring.Map) (text string) {
	before, after := m.Sites(), next.Sites()
	for _, site := range before.InOrder() {
		if site.Replicas > 0 && len(next.MembersOf(site.ID)) == 0 {
			text += fmt.Sprintf("the site %s is removed, and its writes that had not crossed are lost\n", site.Name)
		}
	}
	if after.Home != before.Home {
		text += homeLostText(after.ByID(after.Home).Name) + "\n"
	}
	return text
}

// lostMembers resolves the names given to RING FORCE, and checks that these are exactly the unreachable members and at
// least half of all. unproven names those whose addresses are silent, which is no evidence that they have stopped.
func (o *Operator) lostMembers(m *ring.Map, lost []string) (gone []ring.NodeID, unproven []string, err error) {
	var probed sync.WaitGroup
	var mu sync.Mutex
	var alive []string
	for _, name := range lost {
		x, err := named(m, name)
		if err != nil {
			return nil, nil, err
		}
		if slices.Contains(gone, x.ID) {
			continue
		}
		gone = append(gone, x.ID)
		probed.Go(func() {
			doubt := o.Membership.Gone(x)
			live := o.Membership.Live(x.ID)
			mu.Lock()
			defer mu.Unlock()
			if isRefusal(doubt) || live {
				alive = append(alive, x.Name)
			} else if doubt != nil {
				unproven = append(unproven, x.Name)
			}
		})
	}
	probed.Wait()
	slices.Sort(alive)
	slices.Sort(unproven)
	var silent []string
	for _, x := range m.Members {
		if !slices.Contains(gone, x.ID) && !o.Membership.Live(x.ID) {
			silent = append(silent, x.Name)
		}
	}
	switch {
	case len(alive) > 0:
		return nil, nil, fmt.Errorf("RING FORCE is for lost nodes, but these are alive: %s", strings.Join(alive, ", "))
	case len(silent) > 0:
		return nil, nil, fmt.Errorf("%s cannot be reached either: start it, or name it as lost too",
			strings.Join(silent, ", "))
	case 2*len(gone) < len(m.Members) && isWholeSite(m, gone):
		return nil, nil, fmt.Errorf("a majority of the nodes remains, so RING FORCE is not needed: run SITE REMOVE %s "+
			"with %s", m.SiteName(gone[0]), switchedOffForms)
	case 2*len(gone) < len(m.Members):
		return nil, nil, fmt.Errorf("a majority of the nodes remains, so RING FORCE is not needed: run RING FORGET "+
			"%s. For a machine that is off, add %s", strings.Join(lost, ", then "), switchedOffForms)
	}
	return gone, unproven, nil
}

// isWholeSite reports whether some distinct members are exactly those of one site.
func isWholeSite(m *ring.Map, list []ring.NodeID) bool {
	site := m.SiteOf(list[0])
	return len(m.InSite(site, list)) == len(list) && len(m.MembersOf(site)) == len(list)
}
