package admin

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"shoal/ring"
)

// Typical speed of a full sync on idle machines, per second.
const (
	typicalKeyRate  = 40_000
	typicalByteRate = 30 << 20
)

// preview is the reply of RING PLAN: what another map would change. Its JSON form is public: keys may be added, but not
// changed.
type preview struct {
	Nodes            []memberPreview `json:"nodes"`
	Replicas         int             `json:"replicas"`
	ReplicasMoving   int             `json:"replicas_moving"`
	KeysMoving       int64           `json:"keys_moving"`
	BytesMoving      int64           `json:"bytes_moving"`
	Seconds          int64           `json:"seconds"` // at least
	Zones            int             `json:"zones"`
	SharingZone      int             `json:"sharing_zone"` // partitions with two replicas in one zone
	SharingZoneAfter int             `json:"sharing_zone_after"`
	StrongMoving     []int           `json:"strong_databases_moving,omitempty"`
	StrongFragile    []int           `json:"strong_databases_without_spare,omitempty"` // left with 1 or 2 replicas
	Emptied          int             `json:"partitions_emptied,omitempty"`             // by lost nodes
	Incomplete       int             `json:"partitions_lacking_writes,omitempty"`      // may lack acknowledged ones
	Lost             []string        `json:"lost_nodes,omitempty"`
	Preferred        string          `json:"preferred_node,omitempty"`
	PreferredAfter   string          `json:"preferred_node_after,omitempty"`

	N             int `json:"n"`
	NAfter        int `json:"n_after"`
	R             int `json:"r"`
	RAfter        int `json:"r_after"`
	W             int `json:"w"`
	WAfter        int `json:"w_after"`
	Copies        int `json:"copies"` // owners of the partition with the fewest
	CopiesAfter   int `json:"copies_after"`
	Failures      int `json:"failures_tolerated"` // of those owners, with a quorum left
	FailuresAfter int `json:"failures_tolerated_after"`

	// With several sites, N and the copies are sums, R and W are those of the asked node's site, and the failures are
	// those of the site that tolerates the fewest.
	Sites     []sitePreview `json:"sites,omitempty"`
	Home      string        `json:"home,omitempty"`
	HomeAfter string        `json:"home_after,omitempty"`
	HomeLost  bool          `json:"home_lost,omitempty"` // it changes without a handover
}

type memberPreview struct {
	Name            string `json:"name"`
	Partitions      int    `json:"partitions"`
	PartitionsAfter int    `json:"partitions_after"`
	Keys            int64  `json:"keys"`
	KeysAfter       int64  `json:"keys_after"`
	Bytes           int64  `json:"bytes"`
	BytesAfter      int64  `json:"bytes_after"`
	FirstOwned      int    `json:"first_owned"` // partitions whose first owner it is
	FirstOwnedAfter int    `json:"first_owned_after"`
}

// plan is RING PLAN [JSON] [command].
func (o *Operator) plan(m *ring.Map, args []string) (string, error) {
	asJSON := len(args) > 0 && strings.EqualFold(args[0], "json")
	if asJSON {
		args = args[1:]
	}
	if len(args) > 1 && strings.EqualFold(args[0], "force") {
		if asJSON {
			return "", errors.New("RING PLAN FORCE has no JSON form")
		}
		return o.force(m, args[1:], true)
	}
	next, err := o.planned(m, args)
	if err != nil {
		return "", err
	}
	s := o.survey(m)
	p := s.preview(next, o.lowestW(m))
	if own := s.of[o.Self.ID]; own != nil {
		p.addQuorums(own.Quorums, m.SiteOf(o.Self.ID), m, next)
		p.addSites(own.Quorums, m, next)
	}
	if !asJSON {
		return p.text(), nil
	}
	raw, err := json.MarshalIndent(p, "", "  ")
	return string(raw) + "\n", err
}

// planned returns the map after a command. Without one it shows the moves in progress, or those that a commit would
// start.
func (o *Operator) planned(m *ring.Map, args []string) (*ring.Map, error) {
	if len(args) == 0 {
		staged := slices.ContainsFunc(m.Members, func(x ring.Member) bool { return isStaged(m, x.ID) })
		if staged || shortPartitions(m)+strandedPartitions(m) > 0 {
			return m.Planned(o.Membership.Away), nil
		}
		return m, nil
	}
	steps, err := o.parseSteps(m, args)
	if err != nil {
		return nil, err
	}
	return o.outcome(m, steps)
}

// outcome returns the map after all steps.
func (o *Operator) outcome(m *ring.Map, steps []change) (_ *ring.Map, err error) {
	for _, s := range steps {
		if m, err = s.plan(m, o.Membership.Away); err != nil {
			return nil, plain(err)
		}
	}
	return m, nil
}

// preview compares the ring map with another. w is the fewest copies with which a write is acknowledged.
func (s *survey) preview(next *ring.Map, w int) *preview {
	v := &preview{
		Zones: zones(next), SharingZone: sharingZone(s.ring), SharingZoneAfter: sharingZone(next),
		Preferred: preferredName(s.ring), PreferredAfter: preferredName(next),
	}
	bytes := func(keys int64) int64 { return int64(float64(keys)*s.size + 0.5) }
	for _, x := range byName(next.Members) {
		has, _ := s.owned(s.ring, x.ID)
		_, will := s.owned(next, x.ID)
		first, _ := firstOwned(s.ring, x.ID)
		_, firstAfter := firstOwned(next, x.ID)
		incoming := int64(0) // keys
		for p := range ring.Partition(next.Q) {
			if slices.Contains(next.NextOf(p), x.ID) && s.ring.Position(p, x.ID) < 0 {
				v.ReplicasMoving++
				incoming += s.keys[p]
			}
		}
		v.Replicas, v.KeysMoving = v.Replicas+has.replicas, v.KeysMoving+incoming
		v.Seconds = max(v.Seconds, incoming/typicalKeyRate, bytes(incoming)/typicalByteRate)
		v.Nodes = append(v.Nodes, memberPreview{
			x.Name, has.replicas, will.replicas, has.keys, will.keys, bytes(has.keys), bytes(will.keys),
			first, firstAfter,
		})
	}
	v.BytesMoving = bytes(v.KeysMoving)
	var lost []ring.NodeID
	for _, x := range byName(s.ring.Members) {
		if after, remains := next.Member(x.ID); !remains && x.State == ring.Lost || after.State == ring.Lost {
			lost = append(lost, x.ID)
			v.Lost = append(v.Lost, x.Name)
		}
	}
	v.Emptied, v.Incomplete = s.ring.Losses(lost, w)
	for _, db := range next.RaftDatabases().List() {
		if owners := next.NextOf(next.Home(db)); owners != nil {
			v.StrongMoving = append(v.StrongMoving, db)
			if len(owners) < 3 {
				v.StrongFragile = append(v.StrongFragile, db)
			}
		}
	}
	return v
}

func (v *preview) text() string {
	var b strings.Builder
	t := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "node\tpartitions\tafter\tkeys\tafter\tdata\tafter")
	for _, x := range v.Nodes {
		fmt.Fprintf(t, "%s\t%d\t%d\t%d\t%d\t%s\t%s\n", x.Name, x.Partitions, x.PartitionsAfter, x.Keys, x.KeysAfter,
			formatBytes(float64(x.Bytes)), formatBytes(float64(x.BytesAfter)))
	}
	_ = t.Flush() // a strings.Builder does not fail
	fmt.Fprintf(&b, "%d of %d replicas move: %d keys, %s", v.ReplicasMoving, v.Replicas, v.KeysMoving,
		formatBytes(float64(v.BytesMoving)))
	if v.Seconds > 0 {
		fmt.Fprintf(&b, ", in %s or more", formatSeconds(v.Seconds))
	}
	b.WriteByte('\n')
	b.WriteString(v.replicasText())
	b.WriteString(v.sitesText())
	b.WriteString(v.preferenceText())
	b.WriteString(v.toleranceText())
	b.WriteString(v.lostWritesText())
	if v.Emptied > 0 {
		fmt.Fprintf(&b, "warning: DATA LOSS: partitions that start empty because no replica is left: %d\n", v.Emptied)
	}
	if v.StrongMoving != nil {
		fmt.Fprintf(&b, "strong databases whose replicas change: %s\n", joinNumbers(v.StrongMoving, ", "))
	}
	if v.StrongFragile != nil {
		fmt.Fprintf(&b, "warning: strong databases that will be unavailable while any of their nodes is down: %s\n",
			joinNumbers(v.StrongFragile, ", "))
	}
	if v.Zones > 1 {
		fmt.Fprintf(&b, "partitions with two replicas in one zone: %d, after: %d\n", v.SharingZone, v.SharingZoneAfter)
	}
	return b.String()
}

// lostWritesText warns of what goes with the lost nodes, if there are any.
func (v *preview) lostWritesText() string {
	if v.Lost == nil {
		return ""
	}
	text := "warning: writes that have reached only " + strings.Join(v.Lost, ", ") + " are lost"
	if v.Incomplete > 0 {
		text += fmt.Sprintf("; partitions that may lack acknowledged writes: %d", v.Incomplete)
	}
	return text + "\n"
}
