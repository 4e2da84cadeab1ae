package admin

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"

	"shoal/internal/member"
	"shoal/ring"
)

// parseRemove parses SITE REMOVE. A map may change only one member, so each is removed in a step of its own.
func (o *Operator) parseRemove(m *ring.Map, name string, options []string) ([]change, error) {
	options, vouched := cutSwitchedOff(options, 0)
	if len(options) > 0 {
		return nil, errors.New("SITE REMOVE takes the name of one site, and optionally " + SwitchedOff)
	}
	site, err := namedSite(m, name)
	if err != nil {
		return nil, err
	}
	if _, other := m.Sites().Standby(); site.ID == m.Sites().Home && !other {
		return nil, fmt.Errorf("%s is the only site with replicas, and holds all data: add another site first", name)
	}
	if vouched {
		return o.forgettingSite(m, site)
	}
	return o.leavingSite(m, site)
}

// leavingSite takes a site's replicas, and has its members leave.
func (o *Operator) leavingSite(m *ring.Map, site ring.Site) ([]change, error) {
	s := o.survey(m)
	switch silent := s.silentIn(site.ID); {
	case len(silent) > 0 && len(s.answeringIn(site.ID)) == 0:
		return nil, fmt.Errorf("no node of the site %s answers, and it may only be behind a network partition: if "+
			"you have checked that its machines are off for good, add %s", site.Name, switchedOffForms)
	case len(silent) > 0:
		return nil, fmt.Errorf("there is no answer from %s: start or forget them first", Names(silent))
	case site.ID == m.Sites().Home:
		return nil, errIsHome(site)
	}
	var steps []change
	if site.Replicas > 0 {
		steps = append(steps, resizingSite(site, 0, s.of))
	}
	for _, x := range byName(stayingIn(m, site.ID)) {
		steps = append(steps, changingState(x.ID, ring.Leaving))
	}
	return steps, nil
}

// forgettingSite declares all members of a site lost. The last step takes its replicas, and moves the home site if it
// was that.
func (o *Operator) forgettingSite(m *ring.Map, site ring.Site) ([]change, error) {
	members := slices.DeleteFunc(byName(m.MembersOf(site.ID)), func(x ring.Member) bool { return x.State == ring.Lost })
	alive := make([]error, len(members))
	var probed sync.WaitGroup
	for i, x := range members {
		probed.Go(func() {
			if o.checkDead(x, true) != nil {
				alive[i] = fmt.Errorf("%s is alive, so the site %s is not switched off: stop its nodes, or remove it "+
					"without %s", x.Name, site.Name, switchedOffForms)
			}
		})
	}
	probed.Wait()
	if err := cmp.Or(alive...); err != nil {
		return nil, err
	}
	if err := member.CheckMajority(m, o.Membership.Live); err != nil {
		return nil, err
	}
	// Leaving members go first, because the home site cannot lose its last staying member before them.
	slices.SortStableFunc(members, func(a, b ring.Member) int { return cmp.Compare(b.State, a.State) })
	var steps []change
	for _, x := range members {
		steps = append(steps, changingState(x.ID, ring.Lost))
	}
	return steps, nil
}

// checkSiteKept refuses to remove a site's last staying member where only SITE REMOVE should: that takes the site's
// replicas, and may move the home site. A dead member outside the home site can only be forgotten.
func checkSiteKept(m *ring.Map, gone ring.Member, to ring.MemberState) error {
	site := siteOf(m, gone.ID)
	staying := stayingIn(m, site.ID)
	isLast := len(staying) == 1 && staying[0].ID == gone.ID
	switch isHome := site.ID == m.Sites().Home; {
	case !isLast || site.Replicas == 0:
	case to == ring.Leaving && isHome:
		return fmt.Errorf("%s is the last node of the home site %s: start another one there, or make another site "+
			"home with SITE HOME first", gone.Name, site.Name)
	case to == ring.Leaving:
		return fmt.Errorf("%s is the last node of the site %s: to give up its replicas, run SITE REMOVE %[2]s",
			gone.Name, site.Name)
	case isHome:
		return fmt.Errorf("%s is the last node of the home site %s: to give that site up and make another one home, "+
			"run SITE REMOVE %[2]s %s", gone.Name, site.Name, SwitchedOff)
	}
	return nil
}
