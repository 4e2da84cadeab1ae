package admin

import (
	"cmp"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"shoal/handoff"
	"shoal/internal/stats"
	"shoal/ring"
)

const (
	// overviewTimeout is how long RING OVERVIEW waits for a member, so that it can be polled every second.
	overviewTimeout = 750 * time.Millisecond
	// overviewReuse is how long its reports serve other clients too, which bounds the load of many pollers.
	overviewReuse = 250 * time.Millisecond
)

// Vitals are a member's load and health. Its JSON is a wire format, and part of the reply of RING OVERVIEW.
type Vitals struct {
	Reaches []string `json:"reaches"` // the names of the members with which it has a direct connection

	// These fields cover the commands on keys that the member's clients have sent in the last one to two seconds.
	OpsPerSecond float64 `json:"ops_per_second"`
	P50          int64   `json:"p50_us"`
	P99          int64   `json:"p99_us"`

	Clients     int   `json:"clients"`
	MaxClients  int64 `json:"max_clients"`
	MemoryBytes int64 `json:"memory_bytes"` // resident
	DataBytes   int64 `json:"data_bytes"`   // what maxmemory limits
	MaxMemory   int64 `json:"max_memory"`
	Hints       int   `json:"hints"`

	// These fields describe the file system of the data directory. Versions before 0.4.0 do not send them.
	DiskFreeBytes  *int64 `json:"disk_free_bytes,omitempty"`
	DiskTotalBytes *int64 `json:"disk_total_bytes,omitempty"`

	// These fields cover the partitions that the member leads.
	Conflicts         int64 `json:"conflicts"`
	ConflictsDetected int64 `json:"conflicts_detected"`

	Uptime     int64 `json:"uptime_seconds"`
	LastBackup int64 `json:"last_backup_ms"` // unix ms; 0: there is none

	OutOfMemory bool   `json:"out_of_memory"` // it refuses writes because of maxmemory
	DiskFull    bool   `json:"disk_full"`
	DiskStalled bool   `json:"disk_stalled,omitempty"`
	ClockOff    bool   `json:"clock_off"`
	Unreadable  int64  `json:"unreadable"`        // rows and blocks
	Refusal     string `json:"refusal,omitempty"` // why it refuses all operations

	OtherSites []stats.SiteStatus `json:"other_sites,omitempty"`
}

// overview is the reply of RING OVERVIEW. Its JSON form is public: keys may be added, but not changed.
type overview struct {
	Time         int64  `json:"time_ms"`
	Asked        string `json:"asked"`
	N            int    `json:"n"`
	R            int    `json:"r"`
	W            int    `json:"w"`
	FeatureLevel int    `json:"feature_level"`

	ringStatus
	Keys       int64        `json:"keys"`
	Conflicts  int64        `json:"conflicts"`
	LastBackup int64        `json:"last_backup_ms"`
	Owners     [][]int      `json:"owners"` // by partition, as indexes into Nodes
	Moves      []move       `json:"moves"`
	Progress   moveProgress `json:"progress"`
	Problems   []problem    `json:"problems"`

	BySite []siteOverview `json:"by_site,omitempty"`
}

// move is a partition that is changing owners.
type move struct {
	Partition ring.Partition `json:"partition"`
	From      []string       `json:"from"`
	To        []string       `json:"to"`
	Keys      int64          `json:"keys"`
	Waiting   string         `json:"waiting"`
}

type moveProgress struct {
	Partitions    int   `json:"partitions"`
	Keys          int64 `json:"keys"` // -1: unknown
	KeysPerSecond int64 `json:"keys_per_second"`
	Seconds       int64 `json:"seconds"` // -1: unknown
}

// recentSurvey holds the last survey with vitals. Clients that ask at the same time share one.
type recentSurvey struct {
	mu     sync.Mutex
	survey *survey
	ended  time.Time
}

func (r *recentSurvey) get(m *ring.Map, peers Peers) *survey {
	asked := time.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.survey == nil || r.survey.ring.Epoch < m.Epoch || asked.Sub(r.ended) > overviewReuse {
		r.survey = newSurvey(m, peers.ReportsWithVitals(m, overviewTimeout))
		r.ended = time.Now()
	}
	return r.survey
}

// overview is RING OVERVIEW.
func (o *Operator) overview(m *ring.Map) (string, error) {
	r, w := o.Quorums()
	raw, err := json.Marshal(o.recent.get(m, o.Peers).overview(o.Self.Name, r, w, o.Now()))
	return string(raw), err
}

// overview describes the cluster as the asked node sees it. A member counts as reachable only if it has answered.
func (s *survey) overview(asked string, r, w int, now int64) *overview {
	left := s.progress()
	v := &overview{
		Time: now, Asked: asked, N: s.ring.N, R: r, W: w, FeatureLevel: int(s.ring.Level()),
		ringStatus: *s.status(func(ring.NodeID) bool { return false }), Moves: s.moves(),
		Progress: moveProgress{left.partitions, left.keys, left.rate, left.secondsLeft()},
		BySite:   s.siteOverviews(),
	}
	index := map[ring.NodeID]int{}
	for i, x := range byName(s.ring.Members) {
		index[x.ID] = i
		if s.of[x.ID] == nil && s.incoming(x.ID) > 0 { // only the receiver knows how many keys it has copied
			v.Progress.Keys, v.Progress.Seconds = -1, -1
		}
		if h := s.of[x.ID]; h != nil && h.Vitals != nil {
			v.Nodes[i].Vitals = h.Vitals
			v.Conflicts, v.LastBackup = v.Conflicts+h.Vitals.Conflicts, max(v.LastBackup, h.Vitals.LastBackup)
		}
	}
	for p := range ring.Partition(s.ring.Q) {
		owners := []int{}
		for _, id := range s.ring.OwnersOf(p) {
			owners = append(owners, index[id])
		}
		v.Owners, v.Keys = append(v.Owners, owners), v.Keys+s.keys[p]
	}
	v.Problems = v.problems(s.weakQuorums(r, w))
	return v
}

// moves lists the moving partitions, each with the earliest step that one of its new owners waits for.
func (s *survey) moves() []move {
	waits := map[ring.Partition]handoff.Wait{}
	for _, x := range s.ring.Members {
		for _, w := range cmp.Or(s.of[x.ID], &Report{}).Waits {
			if old, ok := waits[w.Partition]; !ok || w.Why < old.Why {
				waits[w.Partition] = w
			}
		}
	}
	list := []move{}
	for p := range ring.Partition(s.ring.Q) {
		owners, next := s.ring.OwnersOf(p), s.ring.NextOf(p)
		if next == nil {
			continue
		}
		m := move{Partition: p, From: s.namesExcept(owners, next), To: s.namesExcept(next, owners), Keys: s.keys[p]}
		isSilent := func(id ring.NodeID) bool { return s.ring.IsLearner(p, id) && s.of[id] == nil }
		silent := slices.IndexFunc(next, isSilent)
		switch w, ok := waits[p]; {
		case silent >= 0:
			m.Waiting = "waiting for " + s.nameOf(next[silent]) + ", which does not answer"
		case ok:
			m.Waiting = s.describeWait(w.Why, w.For).ofOne
		default:
			m.Waiting = s.describeWait(handoff.Handover, 0).ofOne
		}
		list = append(list, m)
	}
	return list
}

// namesExcept names the members of one list that another lacks.
func (s *survey) namesExcept(list, except []ring.NodeID) []string {
	names := []string{}
	for _, id := range list {
		if !slices.Contains(except, id) {
			names = append(names, s.nameOf(id))
		}
	}
	return names
}
