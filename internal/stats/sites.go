package stats

import (
	"fmt"
	"slices"

	"shoal/resp"
)

// SitesSection is the section that exists only in a cluster with sites.
const SitesSection = "sites"

// SitesStatus is the sites as this node sees them. It is the zero value in a cluster without sites.
type SitesStatus struct {
	Own    string
	Home   string // the site that acts as home
	Others []SiteStatus

	SentHome, RefusedHome []PrefixCount

	LogKeptBytes, LogMaxBytes int64 // see engine.Stats
}

// SiteStatus is another site. Its JSON is a wire format.
type SiteStatus struct {
	Name          string `json:"name"`
	Connected     bool   `json:"connected"`
	LagMs         int64  `json:"lag_ms"`
	Behind        int    `json:"partitions_behind"`
	SentBytes     uint64 `json:"sent_bytes"`
	ReceivedBytes uint64 `json:"received_bytes"`
}

// HasSites reports whether the node is in a cluster with sites.
func (s *Status) HasSites() bool { return s.Sites.Own != "" }

// siteMetrics is SitesSection of the table.
var siteMetrics = []metric{
	{SitesSection, "sites_copies_crossed", counter, "Copies of writes that this node has sent to other sites.",
		func(s *Status) any { return s.Coord.CopiesCrossed }},
	{SitesSection, "sites_copies_left_out", counter, "Copies left to incremental sync, because the link was full.",
		func(s *Status) any { return s.Coord.CopiesLeftOut }},
	{SitesSection, "sites_sent_home", counter, "Operations that this node has sent to the home site.",
		func(s *Status) any { return s.Coord.SentHome }},
	{SitesSection, "sites_refused_home", counter, "Operations refused because the home site could not be reached.",
		func(s *Status) any { return s.Coord.RefusedHome }},
	{SitesSection, "sites_log_kept_bytes", size, "Log entries that count toward `--log-max`, at the last checkpoint.",
		func(s *Status) any { return s.Sites.LogKeptBytes }},
	{SitesSection, "sites_log_max_bytes", size, "The limit `--log-max`. Beyond it, an absent site needs a full sync.",
		func(s *Status) any { return s.Sites.LogMaxBytes }},

	{SitesSection, "site_*.own", boolean, "1 for this node's site.",
		func(s *Status) any { return markSite(s, s.Sites.Own) }},
	{SitesSection, "site_*.home", boolean, "1 for the site that acts as the home site.",
		func(s *Status) any { return markSite(s, s.Sites.Home) }},
	{SitesSection, "site_*.connected", boolean, "1 if this node is connected to a member of the other site.",
		eachOtherSite(func(x *SiteStatus) any { return x.Connected })},
	{SitesSection, "site_*.lag_seconds", seconds,
		"Age of the moment up to which the partitions that this node coordinates have all writes of the site.",
		eachOtherSite(func(x *SiteStatus) any { return float64(x.LagMs) / 1000 })},
	{SitesSection, "site_*.partitions_behind", gauge, "Those that lack more of its writes than the ones in flight.",
		eachOtherSite(func(x *SiteStatus) any { return x.Behind })},
	{SitesSection, "site_*.sent_bytes", sizeCounter, "Frames sent to the members of the other site.",
		eachOtherSite(func(x *SiteStatus) any { return x.SentBytes })},
	{SitesSection, "site_*.received_bytes", sizeCounter, "Frames received from the members of the other site.",
		eachOtherSite(func(x *SiteStatus) any { return x.ReceivedBytes })},
}

func eachOtherSite(read func(*SiteStatus) any) func(*Status) any {
	return func(s *Status) any { return each(s.Sites.Others, read, siteName) }
}

func siteName(x *SiteStatus) string { return x.Name }

// markSite returns a series of all sites, in which one has the value 1.
func markSite(s *Status, marked string) series {
	all := append([]SiteStatus{{Name: s.Sites.Own}}, s.Sites.Others...)
	return each(all, func(x *SiteStatus) any { return x.Name == marked }, siteName)
}

// sitesInfo returns SitesSection of INFO.
func sitesInfo(st *Status, since *Baseline) []resp.InfoField {
	if !st.HasSites() {
		return nil
	}
	return slices.Concat(
		[]resp.InfoField{{Name: "sites_own", Value: st.Sites.Own}, {Name: "sites_home", Value: st.Sites.Home}},
		infoOf(SitesSection, st, since),
		prefixFields("sites_sent_home_top", st.Sites.SentHome),
		prefixFields("sites_refused_home_top", st.Sites.RefusedHome))
}

func prefixFields(name string, top []PrefixCount) (fields []resp.InfoField) {
	for i, x := range top {
		value := fmt.Sprintf("count=%d,prefix=%s", x.Count, x.Prefix)
		fields = append(fields, resp.InfoField{Name: fmt.Sprint(name, i+1), Value: value})
	}
	return fields
}

// sitesDocument returns what SitesSection of /status.json has besides its metrics.
func sitesDocument(s *SitesStatus) map[string]any {
	return map[string]any{
		"sites_own": s.Own, "sites_home": s.Home,
		"sites_sent_home_top": s.SentHome, "sites_refused_home_top": s.RefusedHome,
	}
}
