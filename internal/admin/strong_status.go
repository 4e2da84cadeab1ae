package admin

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"shoal/internal/stats"
	"shoal/internal/strong"
	"shoal/ring"
)

// StrongStatus is the reply of STRONG STATUS. Its JSON form is public: keys may be added, but not changed.
type StrongStatus struct {
	Epoch     uint64           `json:"epoch"`
	Databases []DatabaseStatus `json:"databases"` // those that are not merging
	Silent    []string         `json:"silent_nodes,omitempty"`
	// Ended holds the last switch of other databases, until the node that carried it out restarts.
	Ended map[int]SwitchProgress `json:"ended_switches,omitempty"`
}

// DatabaseStatus describes a database that is strong or switching.
type DatabaseStatus struct {
	DB          int             `json:"db"`
	Mode        string          `json:"mode"`
	Available   bool            `json:"available"` // it serves clients
	Settled     bool            `json:"settled"`   // all owners vote and have caught up, and no switch is unfinished
	HasMajority bool            `json:"has_majority"`
	Leader      string          `json:"leader"` // "": none
	Voters      []string        `json:"voters"`
	Learners    []string        `json:"learners"`
	InSync      int             `json:"in_sync"` // voters
	Lag         uint64          `json:"lag"`     // log entries by which the slowest replica is behind
	Keys        int64           `json:"keys"`
	Switch      *SwitchProgress `json:"switch,omitempty"` // the current or last one

	// Without a majority among the nodes that answer, these fields say why the database may have one elsewhere.
	Silent      []string `json:"silent_nodes,omitempty"`
	Unconfirmed bool     `json:"unconfirmed,omitempty"` // its only node was restored, and the cluster may have grown
}

// replica is a member's stored replica of a strong database.
type replica struct {
	node ring.Member
	strong.Status
}

// group is what the members that answer know about a strong database.
type group struct {
	ring.DatabaseMode
	replicas []replica // the best first: of the current generation, then with the newest log, then intact
}

func (s *survey) group(db int) group {
	g := group{DatabaseMode: s.ring.Modes()[db]}
	for _, x := range byName(s.ring.Members) {
		for _, st := range cmp.Or(s.of[x.ID], &Report{}).Strong {
			if st.DB == db && st.Generation != 0 {
				g.replicas = append(g.replicas, replica{x, st})
			}
		}
	}
	rank := func(r replica) []uint64 {
		oneIf := map[bool]uint64{true: 1}
		if g.lapsed(r) { // the recovery has begun a term of its own
			return []uint64{1, r.LastTerm - 1, r.LastIndex, oneIf[!r.Lost]}
		}
		return []uint64{oneIf[r.Generation == g.Generation], r.LastTerm, r.LastIndex, oneIf[!r.Lost]}
	}
	slices.SortStableFunc(g.replicas, func(a, b replica) int { return slices.Compare(rank(b), rank(a)) })
	return g
}

// lapsed reports whether a replica has the rows of the current generation, from a recovery that no ring map names.
func (g group) lapsed(r replica) bool { return r.Replaces != 0 && r.Replaces == g.Generation }

// leader returns the leader of the highest term, or the zero replica.
func (g group) leader() (leader replica) {
	for _, r := range g.replicas {
		if r.Role == strong.Leader && r.Generation == g.Generation && r.Term > leader.Term {
			leader = r
		}
	}
	return leader
}

// newest returns the replica that knows the membership best, or the zero replica.
func (g group) newest() replica {
	if leader := g.leader(); leader.Role == strong.Leader || len(g.replicas) == 0 {
		return leader
	}
	return g.replicas[max(0, slices.IndexFunc(g.replicas, func(r replica) bool { return !g.lapsed(r) }))]
}

// intactVoters counts the voters that answer and still have every entry that they acknowledged.
func (g group) intactVoters() (n int) {
	newest := g.newest()
	for _, r := range g.replicas {
		intact := r.Generation == g.Generation && !r.Lost && r.Role != strong.Retired
		// A node that has lost its state is listed twice, until its learner has replaced the voter that it had.
		learns := r.Role == strong.Learner && slices.Contains(newest.Learners, r.node.ID)
		if intact && !learns && slices.Contains(newest.Voters, r.node.ID) {
			n++
		}
	}
	return n
}

// hasMajority reports whether the group has a leader, can elect one, or has yet to start.
func (g group) hasMajority() bool { return g.leader().Role == strong.Leader || g.canElect() }

// canElect reports whether the replicas that answer suffice to elect a leader, or the group has yet to start.
func (g group) canElect() bool {
	return g.Generation == 0 || 2*g.intactVoters() > len(g.newest().Voters)
}

func (g group) serving() bool { return g.leader().Serving }

// lacking says why the log up to an index may not be on all the nodes that are to vote, or returns "".
func (g group) lacking(index uint64) string {
	switch leader := g.leader(); {
	case !leader.Serving:
		return "it has no leader"
	case !leader.Settled:
		return "not all of its owners vote yet"
	case leader.LastIndex-leader.Lag < index:
		return "not all of its voters have caught up yet"
	}
	return ""
}

func (g group) settled() bool {
	leader := g.leader()
	return !unfinished(g.DatabaseMode) && leader.Serving && leader.Settled && leader.InSync == len(leader.Voters)
}

// silent returns the members that do not answer.
func (s *survey) silent() []ring.Member {
	return slices.DeleteFunc(byName(s.ring.Members), func(x ring.Member) bool {
		return s.of[x.ID] != nil && s.of[x.ID].Epoch != 0 // a node that is starting reports nothing
	})
}

func (s *survey) withoutMajority() (dbs ring.DatabaseSet) {
	for _, db := range s.ring.RaftDatabases().List() {
		if !s.group(db).hasMajority() {
			dbs |= ring.OneDatabase(db)
		}
	}
	return dbs
}

func (s *survey) databases() (list []DatabaseStatus) {
	for _, db := range s.ring.RaftDatabases().List() {
		g := s.group(db)
		leader, newest := g.leader(), g.newest()
		d := DatabaseStatus{
			DB: db, Mode: g.Mode.String(), Available: g.Mode == ring.Strong && g.serving(), Settled: g.settled(),
			HasMajority: g.hasMajority(), Leader: leader.node.Name, InSync: leader.InSync, Lag: leader.Lag,
			Voters: s.sortedNames(newest.Voters), Learners: s.sortedNames(newest.Learners),
			Keys: cmp.Or(s.of[newest.node.ID], &Report{}).StrongKeys[db], Switch: s.switchOf(db),
		}
		if !d.HasMajority {
			d.Silent, d.Unconfirmed = namesOf(s.mayBeRunning()), s.unconfirmed(db)
		}
		list = append(list, d)
	}
	return list
}

// mayBeRunning returns the members that do not answer, and were not declared lost.
func (s *survey) mayBeRunning() []ring.Member {
	return slices.DeleteFunc(s.silent(), func(x ring.Member) bool { return x.State == ring.Lost })
}

func namesOf(members []ring.Member) (names []string) {
	for _, x := range members {
		names = append(names, x.Name)
	}
	return names
}

// unconfirmed is strong.Status.Unconfirmed of the cluster's only member.
func (s *survey) unconfirmed(db int) bool {
	only := cmp.Or(s.of[s.ring.Members[0].ID], &Report{})
	return slices.ContainsFunc(only.Strong, func(st strong.Status) bool { return st.DB == db && st.Unconfirmed })
}

func (s *survey) sortedNames(ids []ring.NodeID) []string {
	names := s.namesExcept(ids, nil)
	slices.SortFunc(names, stats.CompareNames)
	return names
}

// switchOf returns the current or last switch of a database, or nil.
func (s *survey) switchOf(db int) *SwitchProgress {
	id, mode := switcherOf(s.ring, db), s.ring.Modes()[db]
	h := s.of[id]
	if h == nil && unfinished(mode) {
		return &SwitchProgress{Step: StepWaiting, Problem: s.nameOf(id) + " cannot be reached"}
	}
	switch p, ok := cmp.Or(h, &Report{}).Switches[db]; {
	case ok && (p.Step != StepDone || !unfinished(mode) || h.Epoch > s.ring.Epoch):
		return &p
	case unfinished(mode): // the node does not have the map yet
		return &SwitchProgress{Step: StepWaiting}
	}
	return nil
}

// strongStatus is STRONG STATUS [JSON].
func (o *Operator) strongStatus(m *ring.Map, args []string) (string, error) {
	args, asJSON := cutOption(args, "json")
	if len(args) > 0 {
		return "", errors.New("STRONG STATUS takes JSON or no argument")
	}
	s := o.survey(m)
	st := StrongStatus{Epoch: m.Epoch, Databases: []DatabaseStatus{}, Ended: map[int]SwitchProgress{}}
	st.Databases = append(st.Databases, s.databases()...)
	for _, x := range s.silent() {
		st.Silent = append(st.Silent, x.Name)
	}
	for _, db := range (ring.AllDatabases &^ m.RaftDatabases()).List() {
		if p := s.switchOf(db); p != nil {
			st.Ended[db] = *p
		}
	}
	if !asJSON {
		return st.text(), nil
	}
	raw, err := json.MarshalIndent(st, "", "  ")
	return string(raw) + "\n", err
}

func (st StrongStatus) text() string {
	var b strings.Builder
	t := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	if len(st.Databases) == 0 {
		fmt.Fprintln(t, "all databases are merging")
	} else {
		fmt.Fprintln(t, "db\tmode\tavailable\tleader\tvoters\tlearners\tin sync\tlag\tkeys")
	}
	list := func(names ...string) string { return cmp.Or(strings.Join(names, ","), "-") }
	for _, d := range st.Databases {
		fmt.Fprintf(t, "%d\t%s\t%s\t%s\t%s\t%s\t%d\t%d\t%d\n", d.DB, d.Mode,
			map[bool]string{true: "yes", false: "no"}[d.Available], list(d.Leader), list(d.Voters...),
			list(d.Learners...), d.InSync, d.Lag, d.Keys)
	}
	_ = t.Flush() // a strings.Builder does not fail
	b.WriteString(describeProblems(st.Databases))
	for db := range ring.Databases {
		if p := st.Ended[db]; p.Step == StepFailed {
			fmt.Fprintf(&b, "database %d %s\n", db, p.Describe())
		}
	}
	return b.String()
}

// summarizeDatabases returns the lines of RING STATUS about strong databases.
func summarizeDatabases(list []DatabaseStatus) string {
	if len(list) == 0 {
		return ""
	}
	var numbers []int
	for _, d := range list {
		numbers = append(numbers, d.DB)
	}
	return "strong databases: " + joinNumbers(numbers, ", ") + "\n" + describeProblems(list)
}

func describeProblems(list []DatabaseStatus) (lines string) {
	for _, d := range list {
		if _, text := d.problem(); text != "" {
			lines += fmt.Sprintf("database %d %s\n", d.DB, text)
		}
	}
	return lines
}

// problem describes a database's worst problem, as the predicate of a sentence; "" if it has none.
func (d DatabaseStatus) problem() (severity, string) {
	switch strongNow := d.Mode == ring.Strong.String(); {
	case d.Unconfirmed:
		return severityError, fmt.Sprintf("is unavailable, because this node was restored from a copy of a one-node "+
			"cluster: if nodes have joined since, let them reach this one; if none has, run shoal strong recover %d",
			d.DB)
	case d.Silent != nil:
		return severityError, fmt.Sprintf("has no majority among the nodes that answer. No answer from %s, which "+
			"may be stopped, or serving it behind a network partition: start or reconnect them",
			strings.Join(d.Silent, ", "))
	case !d.HasMajority:
		return severityError, fmt.Sprintf("is unavailable, because a majority of its voters has lost data or was "+
			"removed: run shoal strong recover %d", d.DB)
	case !strongNow:
		return severityWarning, "refuses clients while it " + d.Switch.Describe()
	case d.Leader == "":
		return severityError, "is unavailable until it has elected a leader"
	case !d.Available:
		return severityError, "is unavailable until a majority of its owners has caught up with " + d.Leader
	case d.InSync < len(d.Voters):
		return severityWarning, fmt.Sprintf("has only %d of %d voters in sync", d.InSync, len(d.Voters))
	case d.Switch != nil && d.Switch.Step != StepDone:
		return severityWarning, d.Switch.Describe()
	case !d.Settled:
		return severityWarning, "is changing its replicas"
	}
	return "", ""
}

// Describe returns the predicate of a sentence about the database.
func (p SwitchProgress) Describe() string {
	text := map[SwitchStep]string{
		StepWaiting:  "waits for its replicas",
		StepClearing: "clears the target of its switch",
		StepCopying:  fmt.Sprintf("is being copied (%d of %d keys)", p.Copied, p.Keys),
		StepSyncing:  "syncs its new copy to all replicas",
		StepDeleting: "deletes the merging copy of its keys",
		StepDone:     "finishes its switch",
		StepFailed:   "could not be switched",
	}[p.Step]
	if p.Problem != "" {
		text += ": " + p.Problem
	}
	return text
}
