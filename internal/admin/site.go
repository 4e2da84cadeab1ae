package admin

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"shoal/internal/member"
	"shoal/ring"
)

// DefaultSiteReplicas is how many replicas SITE ADD gives a site unless it is told otherwise.
const DefaultSiteReplicas = 3

// noRule is the place in SITE RULE that removes a rule.
const noRule = "none"

// parseSite parses and validates a SITE command that changes the ring map.
func (o *Operator) parseSite(m *ring.Map, args []string) ([]change, error) {
	if len(args) < 2 {
		return nil, errors.New("SITE takes ADD, REMOVE, RENAME, RULE or HOME, and their arguments")
	}
	if m.Level() < ring.Level4 {
		return nil, errLevel("sites need", m)
	}
	verb, subject, options := strings.ToUpper(args[0]), args[1], args[2:]
	switch verb {
	case "ADD":
		return oneStep(o.parseAdd(m, subject, options))
	case "REMOVE":
		return o.parseRemove(m, subject, options)
	case "RENAME":
		return oneStep(parseRename(m, subject, options))
	case "RULE":
		return oneStep(parseRule(subject, options))
	case "HOME":
		return oneStep(o.parseHome(m, subject, options))
	}
	return nil, fmt.Errorf("unknown command SITE %s", verb)
}

// namedSite finds a site by its name.
func namedSite(m *ring.Map, name string) (ring.Site, error) {
	site, ok := m.Sites().ByName(name)
	if !ok {
		return site, fmt.Errorf("no site is named %q; the cluster has %s, and gets another when a node joins with "+
			"--site", name, member.SiteNames(m))
	}
	return site, nil
}

// siteOf returns a member's site.
func siteOf(m *ring.Map, id ring.NodeID) ring.Site { return m.Sites().ByID(m.SiteOf(id)) }

// stayingIn returns the members of a site that are not being removed.
func stayingIn(m *ring.Map, site ring.SiteID) []ring.Member {
	return slices.DeleteFunc(m.MembersOf(site), func(x ring.Member) bool { return x.State != ring.Staying })
}

// parseAdd parses SITE ADD. Repeating the command is harmless, and resumes moves that were cancelled.
func (o *Operator) parseAdd(m *ring.Map, name string, options []string) (change, error) {
	site, err := namedSite(m, name)
	n := DefaultSiteReplicas
	switch {
	case err != nil:
	case len(options) == 2 && strings.EqualFold(options[0], "replicas"):
		n, err = parseCount(options[1], 0)
	case len(options) > 0:
		err = errors.New("SITE ADD takes the name of a site, and optionally REPLICAS and a number")
	}
	if err != nil {
		return change{}, err
	}
	if site.Replicas > 0 && site.Replicas != n {
		return change{}, fmt.Errorf("the site %s has %s already: to change that, run RING REPLICAS %d SITE %[1]s",
			name, plural(site.Replicas, "replica"), n)
	}
	return resizingSite(site, n, o.Peers.Reports(m)), nil
}

// parseSiteReplicas parses RING REPLICAS with a site.
func (o *Operator) parseSiteReplicas(m *ring.Map, name, count string) (change, error) {
	if m.Level() < ring.Level4 {
		return change{}, errLevel("sites need", m)
	}
	site, err := namedSite(m, name)
	if err != nil {
		return change{}, err
	}
	n, err := parseCount(count, 0)
	if err != nil {
		return change{}, err
	}
	if n == site.Replicas {
		return change{}, fmt.Errorf("the site %s has %s already; RING COMMIT resumes moves that were cancelled",
			name, plural(n, "replica"))
	}
	return resizingSite(site, n, o.Peers.Reports(m)), nil
}

// resizingSite gives a site n replicas.
func resizingSite(site ring.Site, n int, reports map[ring.NodeID]*Report) change {
	return change{
		plan: func(m *ring.Map, away func(ring.NodeID) bool) (*ring.Map, error) {
			next, err := m.PlanSiteReplicas(site.Name, n, away)
			switch {
			case errors.Is(err, ring.ErrHomeEmpty):
				return nil, errIsHome(site)
			case errors.Is(err, ring.ErrHomeMoving):
				return nil, errors.New("the home site is being moved: wait for that, and see SITE STATUS")
			case errors.Is(err, ring.ErrBadSite) && len(stayingIn(m, site.ID)) == 0:
				return nil, fmt.Errorf("all nodes of the site %s are being removed: start another with --site %[1]s",
					site.Name)
			case errors.Is(err, ring.ErrBadSite):
				return nil, fmt.Errorf("all sites together may have at most %d replicas, counting those that are "+
					"still being given up: choose a lower number", ring.MaxN)
			case err != nil:
				return nil, err
			}
			return next, checkResize(m, next, site.ID, reports)
		},
		done: func(m *ring.Map) bool { return m.Sites().ByID(site.ID).Replicas == n },
	}
}

func errIsHome(site ring.Site) error {
	return fmt.Errorf("%s is the home site, which must keep its replicas: make another site home with SITE HOME first",
		site.Name)
}

func parseRename(m *ring.Map, name string, options []string) (change, error) {
	if len(options) != 1 {
		return change{}, errors.New("SITE RENAME takes the old name and the new one")
	}
	site, err := namedSite(m, name)
	if err != nil {
		return change{}, err
	}
	to := options[0]
	return change{
		plan: func(m *ring.Map, _ func(ring.NodeID) bool) (*ring.Map, error) {
			next, err := m.WithSiteRenamed(name, to)
			if errors.Is(err, ring.ErrKnownSite) {
				return nil, fmt.Errorf("another site is named %s, and sites cannot be merged: choose another name", to)
			}
			return next, err
		},
		done: func(m *ring.Map) bool { return m.Sites().ByID(site.ID).Name == to },
	}, ring.ValidateSiteName(to)
}

func parseRule(prefix string, options []string) (change, error) {
	rule := ring.SiteRule{Database: ring.AnyDatabase, Prefix: prefix}
	switch {
	case len(options) == 3 && strings.EqualFold(options[1], "db"):
		db, err := strconv.Atoi(options[2])
		if err != nil || db < 0 || db >= ring.Databases {
			return change{}, fmt.Errorf("the database %q is not a number from 0 to %d", options[2], ring.Databases-1)
		}
		rule.Database = db
	case len(options) != 1:
		return change{}, errors.New("SITE RULE takes a prefix and a place, and optionally DB and a number")
	}
	if strings.EqualFold(options[0], noRule) {
		return removingRule(rule), nil
	}
	place, ok := ring.ParsePlace(options[0])
	if !ok {
		return change{}, fmt.Errorf("the place %q is not local, home, default or %s", options[0], noRule)
	}
	rule.Place = place
	return change{
		plan: func(m *ring.Map, _ func(ring.NodeID) bool) (*ring.Map, error) { return m.WithSiteRule(rule) },
		done: func(m *ring.Map) bool { return slices.Contains(m.Sites().Rules, rule) },
	}, nil
}

func removingRule(rule ring.SiteRule) change {
	return change{
		plan: func(m *ring.Map, _ func(ring.NodeID) bool) (*ring.Map, error) {
			next := m.WithoutSiteRule(rule.Database, rule.Prefix)
			if next == nil {
				return nil, fmt.Errorf("there is no rule for the prefix %q in %s: SITE STATUS lists the rules",
					rule.Prefix, statusOfRule(rule).scope())
			}
			return next, nil
		},
		done: func(m *ring.Map) bool { return m.WithoutSiteRule(rule.Database, rule.Prefix) == nil },
	}
}

// parseHome parses SITE HOME. It refuses a move that would have to wait, because no site acts as home meanwhile.
func (o *Operator) parseHome(m *ring.Map, name string, options []string) (change, error) {
	if len(options) > 0 {
		return change{}, errors.New("SITE HOME takes the name of one site")
	}
	site, err := namedSite(m, name)
	if err != nil {
		return change{}, err
	}
	if home := m.Sites().Home; site.ID != home {
		s := o.survey(m)
		if silent := slices.Concat(s.silentIn(home), s.silentIn(site.ID)); len(silent) > 0 {
			return change{}, fmt.Errorf("the move needs every node of both sites, and there is no answer from %s: "+
				"start or forget them. If the whole home site is down, run shoal config set site-takeover %s",
				Names(silent), name)
		}
		hasRoom := func(x ring.Member) bool { return !s.of[x.ID].DiskFull }
		involved := slices.Concat(s.answeringIn(home), s.answeringIn(site.ID))
		if full := slices.DeleteFunc(involved, hasRoom); len(full) > 0 {
			return change{}, fmt.Errorf("the move would wait for the full disk of %s: free some space", Names(full))
		}
	}
	return change{
		plan: func(m *ring.Map, _ func(ring.NodeID) bool) (*ring.Map, error) {
			next, err := m.WithHome(name)
			switch {
			case errors.Is(err, ring.ErrHomeEmpty) && site.Replicas == 0:
				return nil, fmt.Errorf("the site %s has no replicas: run SITE ADD %[1]s, and wait until it is filled",
					name)
			case errors.Is(err, ring.ErrHomeEmpty):
				return nil, fmt.Errorf("the site %s does not have all partitions yet: %s", name, seeMoves)
			case errors.Is(err, ring.ErrStillMoving):
				return nil, errors.New("partitions are still moving: wait until RING STATUS has settled")
			}
			return next, err
		},
		done: func(m *ring.Map) bool { return finalHome(m.Sites()).ID == site.ID },
	}, nil
}

// finalHome returns the site that is home once a move, if any, has ended.
func finalHome(sites ring.Sites) ring.Site {
	if sites.Move.Active() {
		return sites.ByID(sites.Move.To)
	}
	return sites.ByID(sites.Home)
}
