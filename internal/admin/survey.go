package admin

import (
	"fmt"
	"slices"

	"shoal/handoff"
	"shoal/internal/member"
	"shoal/internal/stats"
	"shoal/internal/strong"
	"shoal/ring"
)

// Report is what a member reports about its replicas and itself.
type Report struct {
	Keys    []int64        `json:"Keys"`    // live keys by partition; -1: it has no complete replica to count
	Bytes   int64          `json:"Bytes"`   // of data, for all keys that it holds
	Held    int64          `json:"Held"`    // the number of those keys
	Taken   int64          `json:"Taken"`   // keys received so far by replicas that are in a full sync
	Syncing int            `json:"Filling"` // the number of those replicas
	Lacking int            `json:"Lacking"` // replicas of partitions that it owns which are not in sync
	Epoch   uint64         `json:"Epoch"`   // of its ring map; 0 from a version that does not send it
	Rate    int64          `json:"Rate"`    // keys per second that full syncs copy
	Waits   []handoff.Wait `json:"Waits"`

	// Versions before 0.3.0 do not send these fields.
	Version   string                 `json:"Version,omitempty"`
	DiskBytes *int64                 `json:"DiskBytes,omitempty"`
	Settings  stats.SharedSettings   `json:"Settings,omitempty"`
	Ignored   []stats.IgnoredSetting `json:"Ignored"`
	Lost      []ring.Partition       `json:"Lost,omitempty"` // every copy of these was lost in the last 24 hours

	BrokenLinks []ring.NodeID `json:"BrokenLinks,omitempty"` // members that it reaches only through another member

	DiskFull bool    `json:"DiskFull,omitempty"` // versions before 0.4.0 do not send it
	Quorums  Quorums `json:"Quorums,omitzero"`   // versions before 0.4.0 do not send it
	// RefusesScripts says that a script has got CROSSSLOT in the last hour. Versions before 0.4.0 do not send it.
	RefusesScripts bool `json:"RefusesScripts,omitempty"`
	// Undecided says that it still proposes a change whose command has given up. Versions before 0.4.0 do not send it.
	Undecided bool `json:"Undecided,omitempty"`

	Lags     []Lag  `json:"Lags,omitempty"`     // behind each other site
	Takeover string `json:"Takeover,omitempty"` // the site that it takes for home in place of the ring map's

	Strong     []strong.Status        `json:"Strong,omitempty"`
	StrongKeys map[int]int64          `json:"StrongKeys,omitempty"` // in its replicas, by database
	Switches   map[int]SwitchProgress `json:"Switches,omitempty"`   // by database
	Conflicts  map[int]int64          `json:"Conflicts,omitempty"`  // keys with conflicts, by database from 1 on

	Vitals *Vitals `json:"Vitals,omitempty"` // only on request
}

// survey holds the reports of all members that answered.
type survey struct {
	ring *ring.Map
	of   map[ring.NodeID]*Report
	keys []int64 // by partition
	size float64 // bytes of a key with its value, on average
}

// survey collects the members' reports: no member knows alone what a change would move, or how far it has come.
func (o *Operator) survey(m *ring.Map) *survey { return newSurvey(m, o.Peers.Reports(m)) }

func newSurvey(m *ring.Map, reports map[ring.NodeID]*Report) *survey {
	s := &survey{ring: m, of: reports, keys: make([]int64, m.Q)}
	held, bytes := int64(0), int64(0)
	for _, h := range s.of {
		held, bytes = held+h.Held, bytes+h.Bytes
		for p, keys := range h.Keys {
			if p < len(s.keys) {
				s.keys[p] = max(s.keys[p], keys)
			}
		}
	}
	s.size = float64(bytes) / float64(max(1, held))
	return s
}

func (s *survey) answers(id ring.NodeID) bool { return s.of[id] != nil }

// progress is the work that remains until the cluster has settled.
type progress struct {
	partitions int   // that are moving to other owners
	keys       int64 // still to be copied
	rate       int64 // keys copied per second
	fullSyncs  int   // replicas in a full sync, other than learners
	retired    int   // retired replicas
	leaving    int   // members that are being removed
	silent     int   // members that do not answer, so their state is unknown
	behind     int   // members that are catching up after a restart or a new map
	lost       int   // partitions that lost every replica in the last 24 hours; they need no more work
	links      int   // pairs of members that reach each other only through a third
	databases  int   // strong databases that are switching, have no leader, or whose replicas move or catch up
	handovers  int   // members for which a move of the home site waits

	// These wait for the operator.
	stranded      int  // partitions that a cancelled move has left with an owner that must give them up
	silentLeaving int  // leaving members that do not answer
	noMajority    int  // strong databases
	frozen        bool // too few members answer to change the ring map

	// These are no work in progress.
	full  []string // members with a full disk
	short int      // partitions with too few replicas, which no move adds
	n     int      // replicas of each key
}

func (s *survey) progress() progress {
	x := progress{partitions: s.ring.Moving(), lost: len(s.lost()), links: len(s.brokenLinks()), n: s.ring.N}
	x.stranded, x.silentLeaving = strandedPartitions(s.ring), len(s.silentLeaving())
	x.noMajority, x.handovers = len(s.withoutMajority().List()), len(s.ring.HomeMoveAwaits())
	x.frozen = member.CheckMajority(s.ring, s.answers) != nil
	for _, db := range s.ring.RaftDatabases().List() {
		if !s.group(db).settled() {
			x.databases++
		}
	}
	for _, m := range s.ring.Members {
		if m.State != ring.Staying {
			x.leaving++
		}
		h := s.of[m.ID]
		if h == nil {
			if m.State != ring.Lost {
				x.silent++
			}
			continue
		}
		if h.Lacking > 0 || h.Epoch != 0 && h.Epoch != s.ring.Epoch {
			x.behind++
		}
		x.rate += h.Rate
		learners := 0
		for _, w := range h.Waits {
			switch w.Why {
			case handoff.Offered:
				x.retired++
			case handoff.Queued, handoff.Copying, handoff.NoSource:
				learners++
				x.keys += s.keys[w.Partition]
			}
		}
		x.keys -= h.Taken
		x.fullSyncs += max(0, h.Syncing-learners)
	}
	x.keys, x.full, x.short = max(0, x.keys), s.fullDisks(), shortPartitions(s.ring)
	return x
}

// shortPartitions counts the partitions that will have fewer replicas in some site than N and the members allow.
func shortPartitions(m *ring.Map) (short int) {
	sites := m.Sites().List
	for i, site := range sites {
		sites[i].Replicas = min(site.Replicas, len(stayingIn(m, site.ID)))
	}
	for p := range ring.Partition(m.Q) {
		lacks := func(site ring.Site) bool { return len(m.InSite(site.ID, m.FinalOwnersOf(p))) < site.Replicas }
		if slices.ContainsFunc(sites, lacks) {
			short++
		}
	}
	return short
}

// strandedPartitions counts the partitions that no move takes away from a lost owner, or from a site without replicas.
func strandedPartitions(m *ring.Map) (stranded int) {
	sites := m.Sites()
	mustGo := func(id ring.NodeID) bool { return m.Lost(id) || sites.ByID(m.SiteOf(id)).Replicas == 0 }
	for p := range ring.Partition(m.Q) {
		if slices.ContainsFunc(m.FinalOwnersOf(p), mustGo) {
			stranded++
		}
	}
	return stranded
}

// silentLeaving returns the members that cannot finish leaving, because they do not answer.
func (s *survey) silentLeaving() []ring.Member {
	return slices.DeleteFunc(byName(s.ring.Members), func(x ring.Member) bool {
		return x.State != ring.Leaving || s.of[x.ID] != nil
	})
}

// fullDisks names the members whose disks are full, in sorted order.
func (s *survey) fullDisks() (names []string) {
	for _, m := range byName(s.ring.Members) {
		if h := s.of[m.ID]; h != nil && h.DiskFull {
			names = append(names, m.Name)
		}
	}
	return names
}

// lost lists the partitions of which some member has found that every copy was lost.
func (s *survey) lost() []ring.Partition {
	all := []ring.Partition{}
	for _, h := range s.of {
		all = append(all, h.Lost...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// brokenLinks names the pairs of members that reach each other only through a third, in sorted order.
func (s *survey) brokenLinks() (pairs [][2]string) {
	members := byName(s.ring.Members)
	reports := func(from, to ring.Member) bool {
		return s.of[from.ID] != nil && slices.Contains(s.of[from.ID].BrokenLinks, to.ID)
	}
	for i, a := range members {
		for _, b := range members[i+1:] {
			if reports(a, b) || reports(b, a) {
				pairs = append(pairs, [2]string{a.Name, b.Name})
			}
		}
	}
	return pairs
}

// done reports whether the cluster has settled. A rolling restart waits for that between nodes.
func (x progress) done() bool {
	return x.partitions+x.fullSyncs+x.retired+x.leaving+x.silent+x.behind+x.links+x.databases+
		x.handovers+x.stranded == 0
}

// secondsLeft estimates the remaining time for copying; -1: unknown.
func (x progress) secondsLeft() int64 {
	switch {
	case x.keys == 0:
		return 0
	case x.rate == 0:
		return -1
	}
	return (x.keys + x.rate - 1) / x.rate
}

// reasons describes what the moving partitions wait for, in sorted lines.
func (s *survey) reasons() []string {
	type reason struct {
		who, whom ring.NodeID
		why       handoff.WaitReason
	}
	count := map[reason]int{}
	for id, h := range s.of {
		for _, w := range h.Waits {
			count[reason{id, w.For, w.Why}]++
		}
	}
	var lines []string
	for r, partitions := range count {
		lines = append(lines, s.nameOf(r.who)+": "+s.describeWait(r.why, r.whom).sentence(partitions))
	}
	for _, x := range s.ring.Members {
		if take := s.incoming(x.ID); take > 0 && s.of[x.ID] == nil {
			lines = append(lines, x.Name+" does not answer, and "+inState("moving to it").sentence(take))
		}
	}
	for _, x := range s.silentLeaving() {
		lines = append(lines, fmt.Sprintf("%s cannot leave while it does not answer: start it or, if its machine is "+
			"off for good, run shoal ring forget %[1]s --switched-off", x.Name))
	}
	for _, x := range s.silentAwaited() {
		lines = append(lines, fmt.Sprintf("replicas that are not in sync may wait for %s, and a key without one in "+
			"sync is unavailable: start it or, if its machine is off for good, run shoal ring forget %[1]s "+
			"--switched-off", x.Name))
	}
	slices.Sort(lines)
	return lines
}

// silentAwaited returns the members that do not answer, while another in their site has replicas that are not in sync.
// After a power failure or a restore, those need every other owner.
func (s *survey) silentAwaited() []ring.Member {
	return slices.DeleteFunc(byName(s.ring.Members), func(x ring.Member) bool {
		waits := func(other ring.Member) bool { // a node that is merely not ready reports one such replica
			return s.answers(other.ID) && s.of[other.ID].Lacking > 1 && s.ring.Near(other.ID, x.ID)
		}
		return x.State != ring.Staying || s.answers(x.ID) || !slices.ContainsFunc(s.ring.Members, waits)
	})
}

// nameOf is a member's name, or its ID if the ring map does not list it.
func (s *survey) nameOf(id ring.NodeID) string {
	if x, ok := s.ring.Member(id); ok {
		return x.Name
	}
	return id.Hex()
}

// incoming counts the partitions that are moving to a member.
func (s *survey) incoming(id ring.NodeID) (n int) {
	for p := range s.ring.Q {
		if s.ring.IsLearner(ring.Partition(p), id) {
			n++
		}
	}
	return n
}

// waitText is the reason why partitions wait, as the predicate of a sentence about several, and as the state of one.
type waitText struct {
	ofMany, ofOne string
	verb          string // makes ofOne a predicate
}

func inState(state string) waitText { return waitText{"are " + state, state, "is"} }

// sentence returns the reason as a sentence about a number of partitions.
func (w waitText) sentence(partitions int) string {
	if partitions == 1 {
		return "1 partition " + w.verb + " " + w.ofOne
	}
	return fmt.Sprintf("%d partitions %s", partitions, w.ofMany)
}

// describeWait returns the text of a reason. awaited is 0 if the wait is for no member in particular.
func (s *survey) describeWait(why handoff.WaitReason, awaited ring.NodeID) waitText {
	whom := s.nameOf(awaited)
	if awaited != 0 && s.of[awaited] == nil {
		whom += ", which cannot be reached"
	}
	switch why {
	case handoff.Queued:
		return waitText{"wait for their turn to be copied", "waiting for its turn to be copied", "is"}
	case handoff.NoSource:
		text := "no reachable owner to copy from, such as " + whom
		return waitText{"have " + text, text, "has"}
	case handoff.Copying:
		return inState("being copied from " + whom)
	case handoff.Lagging, handoff.Handover:
		if awaited != 0 {
			return waitText{"wait for the last writes from " + whom, "waiting for the last writes from " + whom, "is"}
		}
	case handoff.Offered:
		if awaited != 0 {
			return waitText{
				"are kept until they have been compared with " + whom,
				"kept until it has been compared with " + whom, "is",
			}
		}
		return inState("about to be deleted here")
	case handoff.OtherMove:
		return waitText{
			"wait until another of their replicas has moved", "waiting until another of its replicas has moved", "is",
		}
	}
	return inState("about to be taken over")
}
