package node

import (
	"cmp"
	"errors"
	"strings"

	"shoal/resp"
	"shoal/ring"
)

// takeoverSwitch lets another site act as home, as far as this node is concerned.
type takeoverSwitch interface {
	Takeover() string
	SetTakeover(site string) error
}

// takeoverParameter returns site-takeover for CONFIG. Its value is no, or the name of the site that acts as home.
func takeoverParameter(t takeoverSwitch, current func() *ring.Map) resp.Parameter {
	return resp.Parameter{
		Name: resp.SiteTakeover, Transient: true,
		Get: func() string { return cmp.Or(t.Takeover(), "no") },
		Parse: func(value string) (func() error, error) {
			site, err := parseTakeover(current(), value)
			return func() error { return t.SetTakeover(site) }, err
		},
	}
}

// parseTakeover returns the name of the site that a value of site-takeover stands for, or "" for none. m may be nil.
func parseTakeover(m *ring.Map, value string) (string, error) {
	if strings.EqualFold(value, "no") {
		return "", nil
	}
	if m == nil {
		return "", errors.New("the node has no ring map yet")
	}
	sites := m.Sites()
	standby, exists := sites.Standby()
	switch site, _ := sites.ByName(value); {
	case !exists:
		return "", errors.New("only the home site has replicas, so no other can take over: see SITE STATUS")
	case strings.EqualFold(value, "yes"):
		return standby.Name, nil
	case site.Replicas == 0 || site.ID == sites.Home:
		return "", errors.New("argument must be yes, no or a site with replicas that is not home: see SITE STATUS")
	}
	return value, nil
}
