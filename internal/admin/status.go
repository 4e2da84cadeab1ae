package admin

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"text/tabwriter"

	"shoal/internal/member"
	"shoal/internal/stats"
	"shoal/resp"
	"shoal/ring"
)

// ringStatus is the reply of RING STATUS. Its JSON form is public: keys may be added, but not changed.
type ringStatus struct {
	Epoch       uint64                    `json:"epoch"`
	Settled     bool                      `json:"settled"`
	Summary     string                    `json:"summary"`
	Partitions  int                       `json:"partitions"`
	Lost        []ring.Partition          `json:"partitions_lost"` // every copy was lost in the last 24 hours
	Nodes       []memberStatus            `json:"nodes"`
	Waiting     []string                  `json:"waiting"` // what holds up the moves
	Differences []stats.SettingDifference `json:"settings_differ"`
	BrokenLinks [][2]string               `json:"broken_links,omitempty"` // pairs of node names
	FullDisks   []string                  `json:"full_disks,omitempty"`   // node names
	Imports     []int                     `json:"importing_databases,omitempty"`
	Databases   []DatabaseStatus          `json:"strong_databases,omitempty"`
	Preferred   string                    `json:"preferred_node,omitempty"` // its name
	Sites       *sitesStatus              `json:"sites,omitempty"`          // only with several sites

	RefusingScripts []string `json:"crossslot_scripts,omitempty"` // the nodes that have refused one in the last hour
	Undecided       []string `json:"undecided_on,omitempty"`      // the nodes that still propose a timed-out change
	WeakQuorums     []string `json:"weak_quorums,omitempty"`      // warnings; RING OVERVIEW has them as problems

	NoMajority string `json:"no_majority,omitempty"` // why the ring map cannot change, with the remedy

	zoned bool // the members are in several zones
}

// memberStatus is one node of a ringStatus. Fields that only the node itself knows are null if it did not answer.
type memberStatus struct {
	Name        string                 `json:"name"`
	ID          string                 `json:"id"`
	State       string                 `json:"state"` // up, staged, leaving or lost
	Reachable   bool                   `json:"reachable"`
	Address     string                 `json:"address"`
	PeerAddress string                 `json:"peer_address"`
	Site        string                 `json:"site,omitempty"` // only with several sites
	Zone        string                 `json:"zone"`
	Weight      uint32                 `json:"weight"`
	Partitions  int                    `json:"partitions"`
	FirstOwned  int                    `json:"first_owned"` // partitions whose first owner it is
	ToTake      int                    `json:"to_take"`
	ToGive      int                    `json:"to_give"`
	Keys        int64                  `json:"keys"`
	Version     *string                `json:"version"`
	DiskBytes   *int64                 `json:"disk_bytes"`
	Settings    stats.SharedSettings   `json:"settings"`
	Ignored     []stats.IgnoredSetting `json:"settings_ignored"`
	Vitals      *Vitals                `json:"vitals,omitempty"` // only in RING OVERVIEW
}

// unnamedVersion is the only release that can be a peer and does not send its version.
const unnamedVersion = "0.2.0"

// status describes the members, how far the moves are, and what holds them up.
func (s *survey) status(reachable func(ring.NodeID) bool) *ringStatus {
	now := s.progress()
	st := &ringStatus{
		Epoch: s.ring.Epoch, Settled: now.done(), Summary: now.String(), Waiting: []string{}, zoned: zones(s.ring) > 1,
		Partitions: s.ring.Q, Lost: s.lost(), BrokenLinks: s.brokenLinks(), Imports: s.ring.Imports().List(),
		Databases: s.databases(), FullDisks: now.full, Preferred: preferredName(s.ring),
	}
	isUp := func(id ring.NodeID) bool { return reachable(id) || s.answers(id) }
	if err := member.CheckMajority(s.ring, isUp); err != nil {
		st.NoMajority = err.Error()
	}
	settings := map[string]stats.SharedSettings{}
	for _, x := range byName(s.ring.Members) {
		m := s.member(x)
		m.Reachable, settings[x.Name] = isUp(x.ID), m.Settings
		st.Nodes = append(st.Nodes, m)
		if h := s.of[x.ID]; h != nil && h.RefusesScripts {
			st.RefusingScripts = append(st.RefusingScripts, x.Name)
		}
		if h := s.of[x.ID]; h != nil && h.Undecided {
			st.Undecided = append(st.Undecided, x.Name)
		}
	}
	if s.ring.HasSites() {
		st.Sites = s.sitesStatus()
	}
	st.Differences = stats.Differences(settings)
	if !now.done() {
		st.Waiting = append(st.Waiting, s.reasons()...)
	}
	return st
}

var stateNames = map[ring.MemberState]string{ring.Staying: "up", ring.Leaving: "leaving", ring.Lost: "lost"}

func (s *survey) member(x ring.Member) memberStatus {
	has, will := s.owned(s.ring, x.ID)
	take := s.incoming(x.ID)
	m := memberStatus{
		Name: x.Name, ID: x.ID.Hex(), Address: x.Client, PeerAddress: x.Peer, Zone: x.Zone, Weight: x.Weight,
		State:      stateNames[x.State],
		Partitions: has.replicas, ToTake: take, ToGive: has.replicas + take - will.replicas, Keys: has.keys,
	}
	m.FirstOwned, _ = firstOwned(s.ring, x.ID)
	if s.ring.HasSites() {
		m.Site = s.ring.SiteName(x.ID)
	}
	if isStaged(s.ring, x.ID) {
		m.State = "staged"
	}
	if h := s.of[x.ID]; h != nil {
		version := cmp.Or(h.Version, unnamedVersion)
		m.Version, m.DiskBytes, m.Settings, m.Ignored = &version, h.DiskBytes, h.Settings, h.Ignored
	}
	return m
}

// crossSlotText says what has happened to scripts, and what to do.
func (st *ringStatus) crossSlotText() string {
	return "got CROSSSLOT on " + strings.Join(st.RefusingScripts, ", ") + " in the last hour: " + resp.CrossSlotRemedy
}

func undecidedText(node string) string {
	return node + " has proposed a change of the ring map, which may take effect when a majority answers again"
}

func (st *ringStatus) json() (string, error) {
	raw, err := json.MarshalIndent(st, "", "  ")
	return string(raw) + "\n", err
}

// text is the human-readable status. Scripts read its columns by position, so new ones go to the end and have no
// blanks.
func (st *ringStatus) text() string {
	var b strings.Builder
	t := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	row := func(name, state, zone, site string, rest ...string) {
		if st.zoned {
			state += "\t" + zone
		}
		if st.Sites != nil {
			rest = append(rest, site)
		}
		fmt.Fprintln(t, name+"\t"+state+"\t"+strings.Join(rest, "\t"))
	}
	row("node", "state", "zone", "site", "weight", "partitions", "to take", "to give", "keys", "address",
		"version", "disk")
	for _, m := range st.Nodes {
		version, disk := "-", "-"
		if m.Version != nil {
			version = *m.Version
		}
		if m.DiskBytes != nil {
			disk = strings.ReplaceAll(formatBytes(float64(*m.DiskBytes)), " ", "")
		}
		row(m.Name, m.stateText(), m.Zone, m.Site, fmt.Sprint(m.Weight), strconv.Itoa(m.Partitions),
			strconv.Itoa(m.ToTake), strconv.Itoa(m.ToGive), fmt.Sprint(m.Keys), m.Address, version, disk)
	}
	_ = t.Flush() // a strings.Builder does not fail
	fmt.Fprintf(&b, "epoch %d: %s\n", st.Epoch, st.Summary)
	b.WriteString(st.preferenceText())
	if st.NoMajority != "" {
		fmt.Fprintln(&b, "NO MAJORITY:", st.NoMajority)
	}
	if len(st.Lost) > 0 {
		fmt.Fprintf(&b, "DATA LOSS: every copy of %d of %d partitions was lost in the last 24 hours; "+
			"restore their keys from a backup\n", len(st.Lost), st.Partitions)
	}
	if len(st.FullDisks) > 0 {
		b.WriteString("DISK FULL: delete keys, add nodes or free disk space; until then, commands that add data are " +
			"refused where too few owners have room\n")
	}
	if len(st.FullDisks) > 0 && !st.Settled {
		b.WriteString("lowering N, or removing a node without a successor, waits while an owner is full: free some " +
			"space, or stop the full node and run shoal ring forget\n")
	}
	if len(st.FullDisks) > 0 && len(st.Databases) > 0 {
		b.WriteString("more nodes do not make room for a strong database, because each owner holds all of it: " +
			"add nodes with larger disks, then remove the full ones with shoal ring leave\n")
	}
	for _, db := range st.Imports {
		fmt.Fprintf(&b, "database %d is being imported, and is read-only for other clients\n", db)
	}
	b.WriteString(summarizeDatabases(st.Databases))
	for _, line := range st.Waiting {
		fmt.Fprintln(&b, line)
	}
	b.WriteString(st.Sites.problems().text())
	near, far := st.splitBrokenLinks()
	for _, links := range far {
		fmt.Fprintln(&b, "warning: the", links.text())
	}
	for _, pair := range near {
		fmt.Fprintf(&b, "warning: the link between %s and %s is broken; they reach each other through another node\n",
			pair[0], pair[1])
	}
	for _, name := range st.Undecided {
		fmt.Fprintln(&b, "warning:", undecidedText(name))
	}
	for _, line := range st.WeakQuorums {
		fmt.Fprintln(&b, "warning: with", line)
	}
	if len(st.RefusingScripts) > 0 {
		fmt.Fprintln(&b, "warning: scripts", st.crossSlotText())
	}
	for _, d := range st.Differences {
		fmt.Fprintf(&b, "warning: %s differs between nodes: %s\n", d.Setting, d.ByNode())
	}
	for _, m := range st.Nodes {
		for _, s := range m.Ignored {
			fmt.Fprintln(&b, "warning:", s.Describe(m.Name))
		}
	}
	return b.String()
}

func (m *memberStatus) stateText() string {
	switch {
	case m.Reachable || m.State == "lost":
		return m.State
	case m.State == "leaving":
		return "leaving, not reached"
	}
	return "not reached"
}
