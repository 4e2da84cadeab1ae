package stats

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"shoal/ring"
)

// SharedSettings are the settings that should be equal on all nodes, by their names in CONFIG GET.
type SharedSettings map[string]string

// SettingDifference is a setting on which nodes disagree.
type SettingDifference struct {
	Setting string            `json:"setting"`
	Values  map[string]string `json:"values"` // by node name
}

// Differences compares the settings of nodes, given by name. A node that does not report a setting is ignored for it.
func Differences(nodes map[string]SharedSettings) []SettingDifference {
	bySetting := map[string]map[string]string{}
	for node, settings := range nodes {
		for name, value := range settings {
			if bySetting[name] == nil {
				bySetting[name] = map[string]string{}
			}
			bySetting[name][node] = value
		}
	}
	list := []SettingDifference{}
	for _, name := range slices.Sorted(maps.Keys(bySetting)) {
		if values := slices.Sorted(maps.Values(bySetting[name])); values[0] != values[len(values)-1] {
			list = append(list, SettingDifference{name, bySetting[name]})
		}
	}
	return list
}

// ByNode lists the values as n1=2,n2=3.
func (d SettingDifference) ByNode() string {
	var parts []string
	for _, node := range slices.SortedFunc(maps.Keys(d.Values), CompareNames) {
		parts = append(parts, node+"="+d.Values[node])
	}
	return strings.Join(parts, ",")
}

// CompareNames orders node names so that n2 comes before n10.
func CompareNames(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b)) }

// IgnoredSetting is a start-up setting that had no effect, because the ring already had another value for the node.
type IgnoredSetting struct {
	Setting string `json:"setting"` // site, zone or weight
	Given   string `json:"given"`
	Ring    string `json:"ring"`
}

// Placement is the site, zone and weight that a node was started with, as far as the operator gave them.
type Placement map[string]string

// PlacementOf returns the site, zone and weight of a member, whose Site the caller has filled in.
func PlacementOf(x ring.Member) Placement {
	return Placement{"site": x.Site, "zone": x.Zone, "weight": strconv.Itoa(int(x.Weight))}
}

// IgnoredBy lists the settings that the ring's entry for the node contradicts.
func (p Placement) IgnoredBy(x ring.Member) []IgnoredSetting {
	list, inRing := []IgnoredSetting{}, PlacementOf(x)
	for _, name := range slices.Sorted(maps.Keys(p)) {
		if p[name] != inRing[name] {
			list = append(list, IgnoredSetting{name, p[name], inRing[name]})
		}
	}
	return list
}

// Describe states the conflict and its remedy.
func (s IgnoredSetting) Describe(node string) string {
	if s.Setting == "site" {
		return s.describeSite(node)
	}
	return fmt.Sprintf("%s was started with --%s %q, but the ring has %q, which stays in force: to change it, run "+
		"shoal ring %s %s %q", node, s.Setting, s.Given, s.Ring, s.Setting, node, s.Given)
}

func (s IgnoredSetting) describeSite(node string) string {
	remedy := "correct --site, or remove the node and let it join again with an empty data directory"
	if s.Ring == ring.DefaultSite {
		remedy = fmt.Sprintf("to give that site the name, run shoal site rename %s %s", s.Ring, s.Given)
	}
	return fmt.Sprintf("%s was started with --site %q, but is in the site %q, and a member's site never changes: %s",
		node, s.Given, s.Ring, remedy)
}
