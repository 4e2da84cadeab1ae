package compare

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
)

// compareStream leaves out idle times, which are relative, and what describes Redis's encoding.
func compareStream(p *pair) string {
	source, target := p.fromBoth(command{"XINFO", "STREAM", p.name})
	sourceGroups, targetGroups := p.fromBoth(command{"XINFO", "GROUPS", p.name})
	if !p.wait() {
		return changedMeanwhile
	}
	reason := compareFacts("its ", factsOf(source.Val()), factsOf(target.Val()),
		"length", "last-generated-id", "max-deleted-entry-id", "entries-added")
	if reason == "" {
		reason = compareEntries(p, "entry", slices.Clone, func(from string, count int) command {
			return command{"XRANGE", p.name, from, "+", "COUNT", count}
		})
	}
	if reason != "" {
		return reason
	}
	return compareNamed("group", sourceGroups.Val(), targetGroups.Val(), func(name string, a, b facts) string {
		return compareGroup(p, name, a, b)
	})
}

func compareGroup(p *pair, group string, a, b facts) string {
	names := []string{"last-delivered-id", "pending"}
	if p.options.EntriesRead {
		names = append(names, "entries-read")
	}
	// A pending entry has an ID, a consumer, an idle time and a delivery count.
	relevant := func(entry []any) []any { return entry[:min(2, len(entry))] }
	if p.options.Deliveries {
		relevant = func(entry []any) []any {
			return slices.Concat(entry[:min(2, len(entry))], entry[min(3, len(entry)):])
		}
	}
	source, target := p.fromBoth(command{"XINFO", "CONSUMERS", p.name, group})
	if !p.wait() {
		return changedMeanwhile
	}
	reason := cmp.Or(
		compareFacts("", a, b, names...),
		compareNamed("consumer", source.Val(), target.Val(), func(string, facts, facts) string { return "" }),
		compareEntries(p, "pending entry", relevant, func(from string, count int) command {
			return command{"XPENDING", p.name, group, from, "+", count}
		}))
	if reason != "" {
		return fmt.Sprintf("in the group %.60q, %s", group, reason)
	}
	return ""
}

// facts holds a reply of XINFO by the names of its parts.
type facts map[string]any

func factsOf(reply any) facts {
	f, list := facts{}, array(reply)
	for i := 1; i < len(list); i += 2 {
		f[text(list[i-1])] = list[i]
	}
	return f
}

// compareFacts ignores the facts that the source's release does not have.
func compareFacts(prefix string, a, b facts, names ...string) string {
	for _, name := range names {
		if want, has := a[name]; has && !reflect.DeepEqual(want, b[name]) {
			return differ(prefix+name, want, b[name])
		}
	}
	return ""
}

// compareNamed compares two lists of groups or consumers, in any order.
func compareNamed(what string, source, target any, compare func(name string, a, b facts) string) string {
	byName := func(reply any) map[string]facts {
		all := map[string]facts{}
		for _, x := range array(reply) {
			f := factsOf(x)
			all[text(f["name"])] = f
		}
		return all
	}
	a, b := byName(source), byName(target)
	for _, name := range slices.Sorted(maps.Keys(b)) {
		if a[name] == nil {
			return fmt.Sprintf("only the target has the %s %.60q", what, name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(a)) {
		if b[name] == nil {
			return fmt.Sprintf("the target lacks the %s %.60q", what, name)
		}
		if reason := compare(name, a[name], b[name]); reason != "" {
			return reason
		}
	}
	return ""
}

// compareEntries compares the relevant parts of entries that begin with their ID and are ordered by it.
func compareEntries(p *pair, what string, relevant func([]any) []any, read func(from string, n int) command) string {
	for from, size := "-", minPage; ; {
		source, target := p.fromBoth(read(from, size))
		if !p.wait() {
			return changedMeanwhile
		}
		a, b := array(source.Val()), array(target.Val())
		if len(a) != len(b) {
			return changedMeanwhile // the lengths were equal
		}
		var last []any
		for i := range a {
			if last = relevant(array(a[i])); !reflect.DeepEqual(last, relevant(array(b[i]))) {
				return differ("the first different "+what, last, relevant(array(b[i])))
			}
		}
		if len(a) < size || len(last) == 0 {
			return ""
		}
		if from, size = idAfter(text(last[0])), nextPage(size, a); from == "" {
			return ""
		}
	}
}

// idAfter returns the next possible ID, or "" if there is none. Redis before 6.2 has no exclusive ranges.
func idAfter(id string) string {
	var ms, seq uint64
	switch _, err := fmt.Sscanf(id, "%d-%d", &ms, &seq); {
	case err != nil || ms == math.MaxUint64 && seq == math.MaxUint64:
		return ""
	case seq == math.MaxUint64:
		ms++
	}
	return fmt.Sprintf("%d-%d", ms, seq+1)
}
