package member

import (
	"slices"

	"shoal/antientropy"
	"shoal/internal/wire"
	"shoal/ring"
)

// SiteLag is how far this member's site is behind another, in the partitions that the member coordinates. A write
// crosses to the coordinator, so the other owners may get it later, from within the site.
type SiteLag struct {
	Site      ring.Site
	Connected bool // to some member of the site
	// Ms is the age of the moment up to which they have all of that site's writes. While nothing is missing, it
	// is how long the site's last frame took, by the two wall clocks. After a restart it is at most the uptime.
	Ms     int64
	Behind int // of those partitions, how many lack more than the writes in flight
}

// siteLags follows the other sites.
type siteLags struct {
	sites     []followedSite
	checkedAt int64
	leftOut   uint64 // coord.Stats.CopiesLeftOut, as last seen
}

// followedSite is one other site. Times are the member's own, in ms.
type followedSite struct {
	id      ring.SiteID
	members []ring.NodeID
	sentAt  int64   // when the newest frame left it
	delay   int64   // how long that frame took
	upTo    []int64 // by partition: the replica has all that the site had by then; 0: no such pair of replicas
	behind  int
	oldest  int64 // the least upTo of a partition that is behind, and that this member coordinates
}

// lagEvery is the interval at which the lag is updated, and at which each member of another site is sent a frame, in
// ms.
const lagEvery = 250

// install keeps what is known of the sites that remain.
func (l *siteLags) install(r *ring.Map, self ring.NodeID) {
	was := l.sites
	l.sites = nil
	for _, site := range r.Sites().List {
		if site.ID == r.SiteOf(self) {
			continue
		}
		s := followedSite{id: site.ID, upTo: make([]int64, r.Q)}
		for _, old := range was {
			if old.id == site.ID {
				s = old
			}
		}
		s.members = nil
		for _, x := range r.MembersOf(site.ID) {
			s.members = append(s.members, x.ID)
		}
		l.sites = append(l.sites, s)
	}
}

// heard records a frame that took delay ms.
func (l *siteLags) heard(now int64, site ring.SiteID, delay int64) {
	for i := range l.sites {
		if s := &l.sites[i]; s.id == site {
			s.delay = max(0, delay)
			s.sentAt = max(s.sentAt, now-s.delay)
		}
	}
}

// update advances the moment up to which each partition is complete.
func (s *followedSite) update(now int64, syncer *antientropy.Syncer, leads func(ring.Partition) bool) {
	s.behind, s.oldest = 0, now
	for p := range s.upTo {
		switch state, ok := syncer.FarState(ring.Partition(p), s.id); {
		case !ok:
			s.upTo[p] = 0
			continue
		case state.InStep:
			s.upTo[p] = max(s.upTo[p], s.sentAt)
			continue
		case s.upTo[p] == 0:
			s.upTo[p] = now
		default:
			s.upTo[p] = max(s.upTo[p], state.Until)
		}
		if leads(ring.Partition(p)) {
			s.behind++
			s.oldest = min(s.oldest, s.upTo[p])
		}
	}
}

func (s *followedSite) lag(now int64) int64 {
	lag := s.delay
	if s.behind > 0 {
		lag = max(lag, now-s.oldest)
	}
	if silence := now - s.sentAt; silence > s.delay+3*lagEvery && s.sentAt != 0 && s.holdsData() {
		lag = max(lag, silence)
	}
	return lag
}

// holdsData reports whether the site and this member have a partition in common.
func (s *followedSite) holdsData() bool {
	return slices.ContainsFunc(s.upTo, func(upTo int64) bool { return upTo != 0 })
}

// followSites updates the lags, and gives the other sites a frame for theirs.
func (m *Member) followSites(now int64) {
	l := &m.lags
	if len(l.sites) == 0 || now < l.checkedAt+lagEvery {
		return
	}
	l.checkedAt = now
	m.followReturn(now)
	for i := range l.sites {
		l.sites[i].update(now, m.Syncer, m.Coord.Election.Leads)
		for _, peer := range l.sites[i].members {
			if m.Connected(peer) {
				m.Send(peer, wire.Message{Kind: wire.MsgDurables})
			}
		}
	}
	if leftOut := m.Coord.Stats.CopiesLeftOut; leftOut != l.leftOut {
		l.leftOut = leftOut
		m.Syncer.ReportSoon(now)
	}
}

// SiteLags returns the lag behind each other site, in the order of their IDs.
func (m *Member) SiteLags(now int64) (list []SiteLag) {
	for i := range m.lags.sites {
		s := &m.lags.sites[i]
		x := SiteLag{Site: m.Map().Sites().ByID(s.id), Ms: s.lag(now), Behind: s.behind}
		for _, peer := range s.members {
			x.Connected = x.Connected || m.Connected(peer)
		}
		list = append(list, x)
	}
	return list
}
