package executor

import (
	"fmt"
	"slices"

	"shoal/ring"
)

// takeover is Set.Takeover for one executor.
func (x *Executor) takeover() string {
	if site := x.service.takeover.Load(); site != nil {
		return *site
	}
	return ""
}

func (x *Executor) setTakeover(site string) (err error) {
	x.tick(func(now int64) {
		switch m := x.member.Map(); {
		case m == nil:
		case site != "" && x.reachesHome(m):
			sites := m.Sites()
			err = fmt.Errorf("the home site %s can be reached, so locks would have two holders: to move it, run "+
				"SITE HOME %s. If too few of its nodes are left, stop those first", sites.ByID(sites.Home).Name, site)
		default:
			err = x.member.SetTakeover(now, site)
			x.noteTakeover()
		}
	})
	return err
}

// reachesHome reports whether this node is in the home site, or has a route to a member of it that is not known to be
// alone there. The lock is held.
func (x *Executor) reachesHome(m *ring.Map) bool {
	return slices.ContainsFunc(m.MembersOf(m.Sites().Home), func(peer ring.Member) bool {
		return peer.ID == x.self.ID || x.board.topics.Via(peer.ID) != 0 && !x.member.IsAloneAtHome(peer.ID)
	})
}

// directWithin is the time, in ms, that a member of the home site has to connect and to say that it is alone, after a
// route to it has appeared.
const directWithin = 2000

// followTakeover ends a takeover once any route to the home site lasts. The lock is held.
func (x *Executor) followTakeover(now int64) {
	switch s := &x.service; {
	case x.member.Coord.Takeover() == "" || !x.reachesHome(x.member.Map()):
		s.homeReachedAt = 0
	case s.homeReachedAt == 0:
		s.homeReachedAt = now
	case now >= s.homeReachedAt+directWithin:
		_ = x.member.SetTakeover(now, "") // ending one cannot fail
	}
	x.noteTakeover()
}

// noteTakeover publishes and logs the beginning or end of a takeover. The lock is held.
func (x *Executor) noteTakeover() {
	was := x.takeover()
	if x.member.Coord.Takeover() == was {
		return
	}
	site, sites := x.member.Coord.Takeover(), x.member.Map().Sites()
	x.service.takeover.Store(&site)
	home := sites.ByID(sites.Home).Name
	if site == "" {
		x.nodeLog.Warn("the takeover has ended", "site", was, "home", home)
		return
	}
	x.nodeLog.Warn("a takeover begins: another site acts as home until the home site can be reached. If that is only "+
		"cut off, a lock can have a holder on each side", "site", site, "home", home)
}
