package ring

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Place says in which site the commands on a key run.
type Place uint8

// The places. Their values are part of the stored format.
const (
	ByCommand  Place = iota // the class of the command decides
	AlwaysHere              // in the client's site, so a conditional write has one winner per site
	AlwaysHome              // in the home site, reads too
	places
)

// String returns the name that operators see.
func (p Place) String() string { return [places]string{"default", "local", "home"}[p] }

// ParsePlace is the inverse of Place.String.
func ParsePlace(text string) (Place, bool) {
	for p := range places {
		if strings.EqualFold(text, p.String()) {
			return p, true
		}
	}
	return 0, false
}

// SiteRule gives a place to the keys that begin with a prefix. The rules are in the ring map, and not chosen by each
// client, because two clients could otherwise take one lock in different sites.
type SiteRule struct {
	Database int // or AnyDatabase
	Prefix   string
	Place    Place
}

// AnyDatabase is the database of a rule that applies to all.
const AnyDatabase = -1

// Limits of the rules.
const (
	MaxSiteRules  = 256
	MaxRulePrefix = 128 // bytes
)

// ErrBadRule is wrapped by the error for a rule that a map cannot hold.
var ErrBadRule = errors.New("ring: bad rule")

// SiteRules is a list of rules in the order of precedence: a longer prefix first, and then a rule for one database.
type SiteRules []SiteRule

func compareRules(a, b SiteRule) int {
	return cmp.Or(len(b.Prefix)-len(a.Prefix), b.Database-a.Database, strings.Compare(a.Prefix, b.Prefix))
}

// PlaceOf returns the place of a stored key.
func (rules SiteRules) PlaceOf(stored []byte) Place {
	db, key := DatabaseOf(stored)
	for i := range rules {
		r := &rules[i]
		n := len(r.Prefix)
		if (r.Database == db || r.Database == AnyDatabase) && len(key) >= n && string(key[:n]) == r.Prefix {
			return r.Place
		}
	}
	return ByCommand
}

func (r SiteRule) validate() error {
	switch {
	case r.Database < AnyDatabase || r.Database >= Databases:
		return fmt.Errorf("%w: database %d, want 0 to %d", ErrBadRule, r.Database, Databases-1)
	case len(r.Prefix) > MaxRulePrefix:
		return fmt.Errorf("%w: a prefix of %d bytes, want at most %d", ErrBadRule, len(r.Prefix), MaxRulePrefix)
	case r.Place >= places:
		return fmt.Errorf("%w: place %d", ErrBadRule, r.Place)
	}
	return nil
}

// WithSiteRule returns the next map, with a rule in place of any other for its database and prefix. A rule with the
// place ByCommand exempts keys from a broader rule. The error wraps ErrSiteLevel or ErrBadRule.
func (m *Map) WithSiteRule(rule SiteRule) (*Map, error) {
	if m.Level() < Level4 {
		return nil, ErrSiteLevel
	}
	if err := rule.validate(); err != nil {
		return nil, err
	}
	sites := m.Sites()
	switch i, found := slices.BinarySearchFunc(sites.Rules, rule, compareRules); {
	case found:
		sites.Rules[i] = rule
	case len(sites.Rules) == MaxSiteRules:
		return nil, fmt.Errorf("%w: the cluster has the maximum of %d", ErrBadRule, MaxSiteRules)
	default:
		sites.Rules = slices.Insert(sites.Rules, i, rule)
	}
	next := m.successor()
	next.setSites(sites)
	return next.tidy(), nil
}

// WithoutSiteRule returns the next map, without the rule for a database and prefix, or nil if there is none.
func (m *Map) WithoutSiteRule(database int, prefix string) *Map {
	sites := m.Sites()
	i, found := slices.BinarySearchFunc(sites.Rules, SiteRule{Database: database, Prefix: prefix}, compareRules)
	if !found {
		return nil
	}
	sites.Rules = slices.Delete(sites.Rules, i, i+1)
	next := m.successor()
	next.setSites(sites)
	return next.tidy()
}
