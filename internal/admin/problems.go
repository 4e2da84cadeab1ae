package admin

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// problem is something that an operator should know, in one sentence.
type problem struct {
	Severity severity `json:"severity"`
	Node     string   `json:"node,omitempty"`
	Text     string   `json:"text"`
}

type severity string

// An error costs data, availability or redundancy now. A warning may do so later. They sort in this order.
const (
	severityError   severity = "error"
	severityWarning severity = "warning"
)

// The thresholds are those of the alert rules.
const (
	oldBackupHours = 30
	nearlyFull     = 0.9
)

type problemList []problem

func (l *problemList) add(s severity, node, sentence string) {
	*l = append(*l, problem{s, node, sentence + "."})
}

// problems lists the cluster's problems, errors first.
func (v *overview) problems(weakQuorums []string) []problem {
	list := append(problemList{}, v.Sites.problems()...)
	list.addOfData(v)
	inSilentSite := func(m memberStatus) bool { return v.Sites.isSilent(m.Site) } // that is listed as one problem
	if v.NoMajority != "" && !slices.ContainsFunc(v.Nodes, inSilentSite) {
		list.add(severityError, "", "The ring has no majority: "+v.NoMajority)
	}
	for _, m := range v.Nodes {
		if !inSilentSite(m) {
			list.addOfMember(m)
		}
	}
	list.addOfConfiguration(v, weakQuorums)
	slices.SortStableFunc(list, func(a, b problem) int { return cmp.Compare(a.Severity, b.Severity) })
	return list
}

func (l *problemList) addOfData(v *overview) {
	if len(v.Lost) > 0 {
		l.add(severityError, "", fmt.Sprintf("Every copy of %d of %d partitions was lost in the last 24 hours: "+
			"restore their keys from a backup", len(v.Lost), v.Partitions))
	}
	orphans := 0
	for _, owners := range v.Owners {
		if !slices.ContainsFunc(owners, func(i int) bool { return v.Nodes[i].Reachable }) {
			orphans++
		}
	}
	if orphans > 0 {
		l.add(severityError, "",
			fmt.Sprintf("%s reaches no owner of %d of %d partitions", v.Asked, orphans, v.Partitions))
	}
	if v.Conflicts == 1 {
		l.add(severityWarning, "", "1 key has conflicting values")
	} else if v.Conflicts > 1 {
		l.add(severityWarning, "", fmt.Sprintf("%d keys have conflicting values", v.Conflicts))
	}
	if hours := (v.Time - v.LastBackup) / 3_600_000; v.LastBackup > 0 && hours >= oldBackupHours {
		l.add(severityWarning, "", fmt.Sprintf("The last backup is %d hours old", hours))
	}
	for _, d := range v.Databases {
		if s, text := d.problem(); text != "" {
			l.add(s, "", fmt.Sprintf("Database %d %s", d.DB, text))
		}
	}
	for _, db := range v.Imports {
		l.add(severityWarning, "", fmt.Sprintf("Database %d is being imported, and is read-only for other clients", db))
	}
}

func (l *problemList) addOfMember(m memberStatus) {
	say := func(applies bool, s severity, predicate string) {
		if applies {
			l.add(s, m.Name, m.Name+" "+predicate)
		}
	}
	say(!m.Reachable && m.State != "lost", severityError,
		"does not answer: it is down, overloaded or behind a network partition")
	say(m.Reachable && m.State == "staged", severityWarning, "is staged, and owns no partitions until RING COMMIT")
	for _, s := range m.Ignored {
		l.add(severityWarning, m.Name, s.Describe(m.Name))
	}
	x := m.Vitals
	if x == nil {
		return
	}
	say(x.Refusal != "", severityError, "refuses all operations: "+strings.TrimSuffix(x.Refusal, "."))
	say(x.DiskFull, severityError, "refuses writes because its disk is full")
	say(x.DiskStalled, severityError, "has a disk that does not finish its fsyncs")
	say(x.OutOfMemory, severityError, "refuses writes because its data exceeds maxmemory")
	say(x.ClockOff, severityError, "has a clock that is far from those of the other nodes: check its time service")
	say(x.Unreadable > 0, severityError, "has found corrupt data on its disk since it started: see its log")
	say(float64(x.Clients) > nearlyFull*float64(x.MaxClients), severityWarning,
		fmt.Sprintf("has %d clients, and maxclients is %d", x.Clients, x.MaxClients))
}

func (l *problemList) addOfConfiguration(v *overview, weakQuorums []string) {
	near, far := v.splitBrokenLinks()
	for _, links := range far {
		l.add(severityWarning, "", "The "+links.text())
	}
	for _, pair := range near {
		l.add(severityWarning, "", fmt.Sprintf(
			"The link between %s and %s is broken, so they reach each other through another node", pair[0], pair[1]))
	}
	for _, name := range v.Undecided {
		l.add(severityWarning, name, undecidedText(name))
	}
	for _, text := range weakQuorums {
		l.add(severityWarning, "", "With "+text)
	}
	if len(v.RefusingScripts) > 0 {
		l.add(severityWarning, "", "Scripts "+v.crossSlotText())
	}
	for _, d := range v.Differences {
		l.add(severityWarning, "", fmt.Sprintf("The setting %s differs between nodes: %s", d.Setting, d.ByNode()))
	}
	var older []string
	for _, m := range v.Nodes {
		if m.Reachable && m.Vitals == nil {
			older = append(older, m.Name)
		}
	}
	if older != nil {
		l.add(severityWarning, "", "An earlier release, which reports no load or health, runs on "+
			strings.Join(older, ", "))
	}
}
