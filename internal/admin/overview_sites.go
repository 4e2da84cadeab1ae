package admin

import (
	"slices"

	"shoal/internal/stats"
)

// siteOverview is one site in the reply of RING OVERVIEW.
type siteOverview struct {
	Name      string   `json:"name"`
	Home      bool     `json:"home"`
	Nodes     []string `json:"nodes"`
	Reporting int      `json:"reporting"` // how many of them have answered
	// Others is what those say about the other sites: the largest lag, and the sums of the bytes and partitions.
	Others []stats.SiteStatus `json:"others"`
}

// siteOverviews describes the sites, the home site first. Without sites it returns nil.
func (s *survey) siteOverviews() (list []siteOverview) {
	if !s.ring.HasSites() {
		return nil
	}
	sites := s.ring.Sites()
	for _, site := range sites.InOrder() {
		v := siteOverview{Name: site.Name, Home: site.ID == sites.Home, Others: []stats.SiteStatus{}}
		for _, x := range byName(s.ring.MembersOf(site.ID)) {
			v.Nodes = append(v.Nodes, x.Name)
			if h := s.of[x.ID]; h != nil && h.Vitals != nil {
				v.add(h.Vitals.OtherSites)
			}
		}
		list = append(list, v)
	}
	return list
}

// add adds what one member says about the other sites.
func (v *siteOverview) add(others []stats.SiteStatus) {
	v.Reporting++
	for _, x := range others {
		i := slices.IndexFunc(v.Others, func(known stats.SiteStatus) bool { return known.Name == x.Name })
		if i < 0 {
			v.Others = append(v.Others, x)
			continue
		}
		sum := &v.Others[i]
		sum.Connected = sum.Connected || x.Connected
		sum.LagMs = max(sum.LagMs, x.LagMs)
		sum.Behind += x.Behind
		sum.SentBytes += x.SentBytes
		sum.ReceivedBytes += x.ReceivedBytes
	}
}
