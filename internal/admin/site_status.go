package admin

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"shoal/ring"
)

// Lag is how far a member is behind another site: see member.SiteLag. Its JSON is a wire format.
type Lag struct {
	Site      ring.SiteID `json:"Site"`
	Ms        int64       `json:"Ms"`
	Connected bool        `json:"Connected"`
}

// sitesStatus is the reply of SITE STATUS. Its JSON form is public: keys may be added, but not changed.
type sitesStatus struct {
	Home       string           `json:"home"`
	Partitions int              `json:"partitions"`
	Sites      []siteStatus     `json:"sites"` // the home site first
	Rules      []ruleStatus     `json:"rules"` // in the order of precedence
	HomeMove   *homeMoveStatus  `json:"home_move,omitempty"`
	Takeovers  []takeoverStatus `json:"takeovers,omitempty"`
}

type siteStatus struct {
	Name      string      `json:"name"`
	Home      bool        `json:"home"`
	Replicas  int         `json:"replicas"`
	Members   []string    `json:"members"`   // except lost ones
	Reachable int         `json:"reachable"` // of those, how many have answered
	Filled    int         `json:"filled"`    // partitions of which it has an owner that is not lost
	NoQuorum  int         `json:"no_quorum"` // partitions of which at most half its owners answer
	Leaving   bool        `json:"leaving"`   // all its members are being removed
	Lags      []lagStatus `json:"lags"`      // behind the other sites with replicas; none if no member answers
}

type lagStatus struct {
	Site      string `json:"site"`
	Ms        int64  `json:"ms"`        // of the member that is furthest behind
	Connected bool   `json:"connected"` // some member is connected to that site
}

type ruleStatus struct {
	Prefix   string `json:"prefix"`
	Database *int   `json:"db"` // nil: all
	Place    string `json:"place"`
}

type homeMoveStatus struct {
	To     string   `json:"to"`
	Awaits []string `json:"awaits"` // the members of the home site that have yet to hand over
}

// takeoverStatus lists the members that take a site for home, and the others that answer.
type takeoverStatus struct {
	Site    string   `json:"site"`
	On      []string `json:"on"`
	Without []string `json:"not_on"`
}

// siteStatus is SITE STATUS [JSON].
func (o *Operator) siteStatus(m *ring.Map, args []string) (string, error) {
	if len(args) > 1 || len(args) == 1 && !strings.EqualFold(args[0], "json") {
		return "", errors.New("SITE STATUS takes JSON or no argument")
	}
	st := o.survey(m).sitesStatus()
	if len(args) == 0 {
		return st.text(), nil
	}
	raw, err := json.MarshalIndent(st, "", "  ")
	return string(raw) + "\n", err
}

func (s *survey) sitesStatus() *sitesStatus {
	sites := s.ring.Sites()
	st := &sitesStatus{Home: sites.ByID(sites.Home).Name, Partitions: s.ring.Q, Rules: []ruleStatus{}}
	for _, site := range sites.InOrder() {
		st.Sites = append(st.Sites, s.site(sites, site))
		if t := s.takeoverBy(site.Name); t.On != nil {
			st.Takeovers = append(st.Takeovers, t)
		}
	}
	for _, rule := range sites.Rules {
		st.Rules = append(st.Rules, statusOfRule(rule))
	}
	if sites.Move.Active() {
		st.HomeMove = &homeMoveStatus{finalHome(sites).Name, s.sortedNames(s.ring.HomeMoveAwaits())}
	}
	return st
}

func (s *survey) site(sites ring.Sites, site ring.Site) siteStatus {
	x := siteStatus{
		Name: site.Name, Home: site.ID == sites.Home, Replicas: site.Replicas, Members: []string{},
		Reachable: len(s.answeringIn(site.ID)), Lags: []lagStatus{}, Leaving: len(stayingIn(s.ring, site.ID)) == 0,
	}
	for _, m := range s.membersIn(site.ID) {
		x.Members = append(x.Members, m.Name)
	}
	for _, owners := range s.ring.Owners {
		here := s.ring.InSite(site.ID, owners)
		remaining := slices.DeleteFunc(slices.Clone(here), s.ring.Lost)
		x.Filled += min(1, len(remaining))
		answering := slices.DeleteFunc(remaining, func(id ring.NodeID) bool { return s.of[id] == nil })
		if len(here) > 0 && 2*len(answering) <= len(here) {
			x.NoQuorum++
		}
	}
	for _, other := range sites.InOrder() {
		if lag, known := s.lag(site.ID, other); known && site.Replicas > 0 && other.Replicas > 0 {
			x.Lags = append(x.Lags, lag)
		}
	}
	return x
}

// lag combines what the members of a site report about another.
func (s *survey) lag(of ring.SiteID, behind ring.Site) (all lagStatus, known bool) {
	all.Site = behind.Name
	for _, x := range s.answeringIn(of) {
		for _, lag := range s.of[x.ID].Lags {
			if lag.Site == behind.ID {
				all.Ms, all.Connected = max(all.Ms, lag.Ms), all.Connected || lag.Connected
				known = true
			}
		}
	}
	return all, known
}

func (s *survey) takeoverBy(site string) takeoverStatus {
	t := takeoverStatus{Site: site, Without: []string{}}
	for _, x := range byName(s.ring.Members) {
		switch h := s.of[x.ID]; {
		case h == nil:
		case h.Takeover == site:
			t.On = append(t.On, x.Name)
		case s.ring.SiteOf(x.ID) != s.ring.Sites().Home: // a member of the home site takes no part
			t.Without = append(t.Without, x.Name)
		}
	}
	return t
}

// membersIn returns the members of a site that are not lost, sorted by name.
func (s *survey) membersIn(site ring.SiteID) []ring.Member {
	return slices.DeleteFunc(byName(s.ring.MembersOf(site)), func(x ring.Member) bool { return x.State == ring.Lost })
}

func (s *survey) answeringIn(site ring.SiteID) []ring.Member {
	return slices.DeleteFunc(s.membersIn(site), func(x ring.Member) bool { return s.of[x.ID] == nil })
}

func (s *survey) silentIn(site ring.SiteID) []ring.Member {
	return slices.DeleteFunc(s.membersIn(site), func(x ring.Member) bool { return s.of[x.ID] != nil })
}

func statusOfRule(rule ring.SiteRule) ruleStatus {
	x := ruleStatus{Prefix: rule.Prefix, Place: rule.Place.String()}
	if rule.Database != ring.AnyDatabase {
		x.Database = &rule.Database
	}
	return x
}

func (r ruleStatus) scope() string {
	if r.Database == nil {
		return "all databases"
	}
	return fmt.Sprint("database ", *r.Database)
}

func (st *sitesStatus) text() string {
	var b strings.Builder
	t := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "site\thome\treplicas\treachable\tfilled\tlag")
	for _, x := range st.Sites {
		fmt.Fprintf(t, "%s\t%s\t%d\t%d/%d\t%d/%d\t%s\n", x.Name, map[bool]string{true: "yes", false: "no"}[x.Home],
			x.Replicas, x.Reachable, len(x.Members), x.Filled, st.Partitions, x.lagText())
	}
	_ = t.Flush() // a strings.Builder does not fail
	for _, r := range st.Rules {
		fmt.Fprintf(&b, "rule: %q in %s: %s\n", r.Prefix, r.scope(), r.Place)
	}
	for _, x := range st.Sites {
		switch {
		case x.Leaving:
			fmt.Fprintf(&b, "site %s is being removed, and stays listed until its nodes have left: see RING STATUS\n",
				x.Name)
		case x.Replicas == 0 && x.Filled == 0:
			fmt.Fprintf(&b, "site %s has no replicas, and only votes on ring changes: SITE ADD %[1]s gives it data\n",
				x.Name)
		case x.Replicas == 0:
			fmt.Fprintf(&b, "site %s is to have no replicas, but still holds partitions: RING STATUS shows whether "+
				"they are moving, and SITE ADD %[1]s keeps them\n", x.Name)
		case x.Filled < st.Partitions:
			fmt.Fprintf(&b, "site %s lacks %s: %s\n", x.Name, plural(st.Partitions-x.Filled, "partition"), seeMoves)
		}
	}
	b.WriteString(st.problems().text())
	return b.String()
}

func (x siteStatus) lagText() string {
	var parts []string
	for _, lag := range x.Lags {
		parts = append(parts, fmt.Sprintf("%v behind %s", time.Duration(lag.Ms)*time.Millisecond, lag.Site))
	}
	if parts == nil {
		return "-"
	}
	return strings.Join(parts, ", ")
}
