package main

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// ringView is the part of RING STATUS JSON that --wait reads.
type ringView struct {
	Nodes []nodeView `json:"nodes"`
	Sites struct {
		Home string     `json:"home"`
		List []siteView `json:"sites"` // none in a cluster with one site
	} `json:"sites"`
}

type nodeView struct {
	Name    string `json:"name"`
	ID      string `json:"id"`
	Address string `json:"address"`
	Site    string `json:"site"`
}

type siteView struct {
	Name     string `json:"name"`
	Replicas int64  `json:"replicas"`
}

func (v ringView) site(name string) (siteView, bool) {
	i := slices.IndexFunc(v.Sites.List, func(s siteView) bool { return s.Name == name })
	if i < 0 {
		return siteView{}, false
	}
	return v.Sites.List[i], true
}

// nameOf returns the name that a site of an earlier view has now, which a rename changes. It goes by the members.
func (v ringView) nameOf(site string, before ringView) string {
	for _, old := range before.Nodes {
		i := slices.IndexFunc(v.Nodes, func(x nodeView) bool { return x.ID == old.ID })
		if i >= 0 && old.Site == site {
			return v.Nodes[i].Site
		}
	}
	return site
}

// ringGoal is what --wait requires beyond a settled ring. A ring also settles when another command undoes a change, and
// a script must not then go on to wipe a node or to send clients to an empty site.
type ringGoal struct {
	allReplicas bool // no partition may lack a replica
	// unmet, if set, says how a settled ring differs from the goal, or returns "". before is the ring before the
	// command, and n the number of replicas now.
	unmet func(before, now ringView, n int64) string
}

// goalOfRing returns the goal of the arguments of shoal ring. site is the value of --site.
func goalOfRing(args []string, site string) ringGoal {
	if len(args) < 2 {
		return ringGoal{}
	}
	switch strings.ToLower(args[0]) {
	case "leave", "forget", "replace":
		return nodeIsGone(args[1])
	case "replicas":
		n, _ := strconv.ParseInt(args[1], 10, 64) // the node refuses anything else
		return hasReplicas(site, n)
	}
	return ringGoal{}
}

// goalOfSite returns the goal of a command of shoal site. replicas is the value of --replicas.
func goalOfSite(verb string, args []string, replicas int) ringGoal {
	switch verb {
	case "status":
		return ringGoal{allReplicas: true}
	case "add":
		return hasReplicas(args[0], int64(replicas))
	case "remove":
		return siteIsGone(args[0])
	case "home":
		return isHome(args[0])
	}
	return ringGoal{}
}

// nodeIsGone goes by the node's ID, because a new node may have taken its name.
func nodeIsGone(nameOrID string) ringGoal {
	return ringGoal{unmet: func(before, now ringView, _ int64) string {
		for _, old := range before.Nodes {
			remains := slices.ContainsFunc(now.Nodes, func(x nodeView) bool { return x.ID == old.ID })
			if remains && (old.Name == nameOrID || old.ID == nameOrID) {
				return old.Name + " is still a member"
			}
		}
		return ""
	}}
}

func hasReplicas(site string, want int64) ringGoal {
	return ringGoal{allReplicas: true, unmet: func(before, now ringView, n int64) string {
		subject := "the cluster"
		if site != "" && now.Sites.List != nil {
			name := now.nameOf(site, before)
			s, _ := now.site(name)
			subject, n = "the site "+name, s.Replicas
		} else if n == 0 { // an earlier release does not say
			return ""
		}
		if n != want {
			return fmt.Sprintf("%s has %s", subject, counted(n, "replica", "replicas"))
		}
		return ""
	}}
}

func siteIsGone(name string) ringGoal {
	return ringGoal{unmet: func(before, now ringView, _ int64) string {
		if s, remains := now.site(now.nameOf(name, before)); remains {
			return "the site " + s.Name + " still has members"
		}
		return ""
	}}
}

func isHome(name string) ringGoal {
	return ringGoal{unmet: func(before, now ringView, _ int64) string {
		if home := now.Sites.Home; home != "" && home != now.nameOf(name, before) {
			return "the home site is " + home
		}
		return ""
	}}
}
