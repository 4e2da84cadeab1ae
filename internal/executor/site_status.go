package executor

import (
	"cmp"

	"shoal/coord"
	"shoal/internal/stats"
	"shoal/ring"
)

// homePrefixes counts the key prefixes of the operations that needed the home site.
type homePrefixes struct{ sent, refused stats.Prefixes }

func (h *homePrefixes) count(key []byte, refused bool) {
	if refused {
		h.refused.Add(coord.PrefixOf(key))
	} else {
		h.sent.Add(coord.PrefixOf(key))
	}
}

// sitesStatus describes the sites, without the bytes that cross. The lock is held.
func (x *Executor) sitesStatus(current *ring.Map) stats.SitesStatus {
	if !current.HasSites() {
		return stats.SitesStatus{}
	}
	sites := current.Sites()
	s := stats.SitesStatus{
		Own: current.SiteName(x.self.ID), Home: cmp.Or(x.member.Coord.Takeover(), sites.ByID(sites.Home).Name),
		SentHome: x.ticks.prefixes.sent.Top(), RefusedHome: x.ticks.prefixes.refused.Top(),
	}
	for _, lag := range x.member.SiteLags(x.clock.Now()) {
		s.Others = append(s.Others, stats.SiteStatus{
			Name: lag.Site.Name, Connected: lag.Connected, LagMs: lag.Ms, Behind: lag.Behind,
		})
	}
	return s
}
