package node

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"shoal/ring"
)

// sharedSettings are the settings that should be equal on all nodes, by their names in CONFIG GET.
type sharedSettings map[string]string

// SettingDifference is a setting on which nodes disagree.
type SettingDifference struct {
	Setting string            `json:"setting"`
	Values  map[string]string `json:"values"` // by node name
}

// differences compares the settings of nodes, given by name. A node that does not report a setting has no say in it.
func differences(nodes map[string]sharedSettings) []SettingDifference {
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

// byNode lists the values as n1=2,n2=3.
func (d SettingDifference) byNode() string {
	var parts []string
	for _, node := range slices.SortedFunc(maps.Keys(d.Values), compareNames) {
		parts = append(parts, node+"="+d.Values[node])
	}
	return strings.Join(parts, ",")
}

// IgnoredSetting is a start-up setting that had no effect, because the ring already had another value for the node.
type IgnoredSetting struct {
	Setting string `json:"setting"` // zone or weight
	Given   string `json:"given"`
	Ring    string `json:"ring"`
}

// placement is the zone and weight that a node was started with, as far as the operator gave them.
type placement map[string]string

func placementGiven(o *Options) placement {
	p := placement{}
	if o.ZoneGiven {
		p["zone"] = o.Zone
	}
	if o.WeightGiven {
		p["weight"] = strconv.Itoa(int(o.Weight))
	}
	return p
}

func placementOf(x ring.Member) placement {
	return placement{"zone": x.Zone, "weight": strconv.Itoa(int(x.Weight))}
}

// ignoredBy lists what the ring's entry for the node contradicts.
func (p placement) ignoredBy(x ring.Member) []IgnoredSetting {
	list, inRing := []IgnoredSetting{}, placementOf(x)
	for _, name := range slices.Sorted(maps.Keys(p)) {
		if p[name] != inRing[name] {
			list = append(list, IgnoredSetting{name, p[name], inRing[name]})
		}
	}
	return list
}

// describe states the conflict and its remedy.
func (s IgnoredSetting) describe(node string) string {
	return fmt.Sprintf("%s was started with --%s %q, but the ring has %q, which stays in force: to change it, run "+
		"shoal ring %s %s %q", node, s.Setting, s.Given, s.Ring, s.Setting, node, s.Given)
}
