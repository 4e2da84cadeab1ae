package admin

import (
	"fmt"
	"slices"
	"strings"
)

// seeMoves is the advice for a site that lacks replicas. Waiting helps only if their moves have not been cancelled.
const seeMoves = "RING STATUS shows whether the partitions are moving, or need RING COMMIT"

// problems returns one line for each fault that concerns whole sites. st may be nil.
func (st *sitesStatus) problems() (list problemList) {
	if st == nil {
		return nil
	}
	for _, x := range st.Sites {
		switch {
		case x.Home && x.lacksMajority() && st.Takeovers != nil:
			list.add(severityError, "", fmt.Sprintf("Only %d of %d nodes of the home site %s answer: start the "+
				"others, which ends the takeover", x.Reachable, len(x.Members), x.Name))
		case x.Home && x.lacksMajority() && !st.hasStandby():
			list.add(severityError, "", fmt.Sprintf("Only %d of %d nodes of the home site %s answer: start the others",
				x.Reachable, len(x.Members), x.Name))
		case x.Home && x.lacksMajority():
			list.add(severityError, "", fmt.Sprintf("Only %d of %d nodes of the home site %s answer, so commands that "+
				"need one order may fail in all sites: start the others or, to let another site take over, stop the "+
				"rest and run shoal config set site-takeover yes", x.Reachable, len(x.Members), x.Name))
		case x.Reachable > 0 && x.NoQuorum > 0 && !x.Leaving:
			list.add(severityError, "", fmt.Sprintf("In the site %s, too few owners of %s answer, so commands may "+
				"fail: start the missing nodes. If they were forgotten, %s", x.Name, plural(x.NoQuorum, "partition"),
				seeMoves))
		case !x.isSilent():
		case x.Home && st.Takeovers == nil && st.hasStandby():
			list.add(severityError, "", fmt.Sprintf("No node of the home site %s answers, so commands that need one "+
				"order are refused elsewhere: if it is down and not only cut off, run shoal config set site-takeover "+
				"yes", x.Name))
		default:
			list.add(severityError, "", fmt.Sprintf("No node of the site %s answers: it is down or cut off", x.Name))
		}
	}
	if move := st.HomeMove; move != nil {
		list.add(severityWarning, "", fmt.Sprintf("The home site is moving from %s to %s, and awaits %s: until then "+
			"no site runs the commands that need one order, and shoal site home %[1]s cancels the move if a "+
			"majority of all nodes answers",
			st.Home, move.To, strings.Join(move.Awaits, ", ")))
	}
	for _, t := range st.Takeovers {
		text := fmt.Sprintf("The site %s has taken over from the home site %s on %s", t.Site, st.Home,
			strings.Join(t.On, ", "))
		if len(t.Without) > 0 {
			text += fmt.Sprintf(", but not on %s: repeat shoal config set site-takeover %s",
				strings.Join(t.Without, ", "), t.Site)
		}
		list.add(severityWarning, "", text)
	}
	return list
}

// hasStandby reports whether a site could take over from the home site.
func (st *sitesStatus) hasStandby() bool {
	return slices.ContainsFunc(st.Sites, func(x siteStatus) bool { return !x.Home && x.Replicas > 0 })
}

// lacksMajority reports whether some members answer, but too few for the usual quorums.
func (x siteStatus) lacksMajority() bool {
	return x.Reachable > 0 && 2*x.Reachable <= min(x.Replicas, len(x.Members))
}

func (x siteStatus) isSilent() bool { return x.Reachable == 0 && len(x.Members) > 0 }

// isSilent reports whether no member of the named site has answered. st may be nil.
func (st *sitesStatus) isSilent(name string) bool {
	return st != nil && slices.ContainsFunc(st.Sites, func(x siteStatus) bool { return x.Name == name && x.isSilent() })
}

// text returns the problems as lines of a status.
func (l problemList) text() (lines string) {
	for _, p := range l {
		lines += fmt.Sprintf("%s: %s%s\n", p.Severity, strings.ToLower(p.Text[:1]), strings.TrimSuffix(p.Text[1:], "."))
	}
	return lines
}

// siteLinks counts the broken links between two sites.
type siteLinks struct {
	sites [2]string
	links int
}

func (l siteLinks) text() string {
	return fmt.Sprintf("sites %s and %s have %s, and reach each other through another node", l.sites[0], l.sites[1],
		plural(l.links, "broken link"))
}

// splitBrokenLinks returns the broken links within a site as pairs of nodes, and counts the others by their sites.
func (st *ringStatus) splitBrokenLinks() (near [][2]string, far []siteLinks) {
	siteOf := map[string]string{}
	for _, x := range st.Nodes {
		siteOf[x.Name] = x.Site
	}
	for _, pair := range st.BrokenLinks {
		a, b := siteOf[pair[0]], siteOf[pair[1]]
		sites := [2]string{min(a, b), max(a, b)}
		switch i := slices.IndexFunc(far, func(l siteLinks) bool { return l.sites == sites }); {
		case a == b:
			near = append(near, pair)
		case i < 0:
			far = append(far, siteLinks{sites, 1})
		default:
			far[i].links++
		}
	}
	return near, far
}
