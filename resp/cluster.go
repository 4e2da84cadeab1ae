package resp

import (
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"

	"shoal/internal/types"
	"shoal/ring"
)

// topology is the ring as CLUSTER SLOTS presents it: the live owners of each slot range. Clients with and without TLS
// get different ports, and a member without a port for the client's kind serves no slots. It shows only the site of
// this node, so that a client opens no connection to another.
type topology struct {
	ring    *ring.Map
	self    ring.NodeID
	site    ring.SiteID
	members []ring.Member // of the site
	tls     bool          // for clients with TLS
	live    map[ring.NodeID]bool
	ranges  []slotRange

	derive  sync.Once // computes the following fields, which costs a walk over all ranges for every member
	primary map[ring.NodeID][][2]ring.Slot
	nodes   string // CLUSTER NODES
	owning  int    // members that own at least one partition
}

// slotRange is a run of slots, both ends included, with its live owners in order, never empty.
type slotRange struct {
	first, last ring.Slot
	owners      []ring.NodeID
}

// topology returns the current topology, or nil if there is no ring map. It is cached until the map or the set of live
// members changes, because clients ask often and computing it visits all partitions.
func (s *Server) topology(tls bool) *topology {
	b := s.opts.Backend
	m := b.Ring()
	if m == nil {
		return nil
	}
	shown := &s.topologies[0]
	if tls {
		shown = &s.topologies[1]
	}
	t := shown.Load()
	if t == nil || !t.current(m, b.Self(), b.Live) {
		t = newTopology(m, b.Self(), b.Live, tls)
		shown.Store(t)
	}
	return t
}

// current reports whether the topology matches a ring map and the members' liveness.
func (t *topology) current(m *ring.Map, self ring.NodeID, live func(ring.NodeID) bool) bool {
	if t.ring != m || t.self != self {
		return false
	}
	for _, x := range m.Members {
		if t.live[x.ID] != (x.ID == self || live(x.ID)) {
			return false
		}
	}
	return true
}

// derived returns the topology after computing its lazy fields.
func (t *topology) derived() *topology {
	t.derive.Do(func() {
		t.primary = make(map[ring.NodeID][][2]ring.Slot, len(t.members))
		for _, x := range t.members {
			t.primary[x.ID] = t.primaryRanges(x.ID)
		}
		t.nodes = t.nodesText()
		t.owning = t.owningMembers()
	})
	return t
}

// newTopology samples each member's liveness once, so that a reply is consistent. This node always counts as live.
func newTopology(m *ring.Map, self ring.NodeID, live func(ring.NodeID) bool, tls bool) *topology {
	t := &topology{ring: m, self: self, tls: tls, live: make(map[ring.NodeID]bool, len(m.Members))}
	t.site = m.SiteOf(self)
	t.members = m.MembersOf(t.site)
	for _, x := range m.Members {
		t.live[x.ID] = x.ID == self || live(x.ID)
	}
	for p := range m.Owners {
		t.extend(ring.Partition(p))
	}
	return t
}

// port returns a member's port for the topology's kind of client, or 0 if it has none.
func (t *topology) port(x ring.Member) int64 {
	if t.tls {
		return int64(x.TLS)
	}
	return plainPort(x)
}

func plainPort(x ring.Member) int64 {
	if _, port := hostPort(x.Client); port != int64(x.TLS) {
		return port
	}
	return 0
}

// extend adds the slots of a partition, and merges them into the last range if that is adjacent and has the same
// owners. If no live owner has a port for these clients, this node serves the slots. If all live owners are in other
// sites, a member of this site does.
func (t *topology) extend(p ring.Partition) {
	var owners []ring.NodeID
	live, elsewhere := false, false
	for _, id := range t.ring.OwnersOf(p) {
		if !t.live[id] {
			continue
		}
		if t.ring.SiteOf(id) != t.site {
			elsewhere = true
			continue
		}
		live = true
		if x, _ := t.ring.Member(id); id == t.self || t.port(x) != 0 {
			owners = append(owners, id)
		}
	}
	if live && len(owners) == 0 {
		owners = append(owners, t.self)
	}
	if elsewhere && len(owners) == 0 {
		owners = append(owners, t.forwarder(p))
	}
	if len(owners) == 0 {
		return
	}
	first, last := t.ring.SlotRange(p)
	if n := len(t.ranges); n > 0 && t.ranges[n-1].last+1 == first && slices.Equal(t.ranges[n-1].owners, owners) {
		t.ranges[n-1].last = last
		return
	}
	t.ranges = append(t.ranges, slotRange{first, last, owners})
}

// forwarder returns the member of this site that clients should ask to forward the commands on a partition. The site's
// members choose alike, and share the slots evenly.
func (t *topology) forwarder(p ring.Partition) ring.NodeID {
	fit := slices.DeleteFunc(slices.Clone(t.members), func(x ring.Member) bool {
		return !t.live[x.ID] || t.port(x) == 0 || x.State != ring.Staying
	})
	if len(fit) == 0 {
		return t.self
	}
	return fit[int(p)*len(fit)/t.ring.Q].ID
}

// primaryRanges returns the slots of which a node is the preferred live coordinator, as sorted and merged [first, last]
// pairs.
func (t *topology) primaryRanges(id ring.NodeID) [][2]ring.Slot {
	var found [][2]ring.Slot
	for _, r := range t.ranges {
		if r.owners[0] != id {
			continue
		}
		if n := len(found); n > 0 && found[n-1][1]+1 == r.first {
			found[n-1][1] = r.last
			continue
		}
		found = append(found, [2]ring.Slot{r.first, r.last})
	}
	return found
}

// servedSlots is how many slots have a live owner.
func (t *topology) servedSlots() int {
	n := 0
	for _, r := range t.ranges {
		n += int(r.last-r.first) + 1
	}
	return n
}

// owningMembers is how many members own at least one partition, or serve slots for another site.
func (t *topology) owningMembers() int {
	owning := make(map[ring.NodeID]bool, len(t.members))
	for _, owners := range t.ring.Owners {
		for _, id := range t.ring.InSite(t.site, owners) {
			owning[id] = true
		}
	}
	if t.ring.HasSites() {
		for _, r := range t.ranges {
			owning[r.owners[0]] = true
		}
	}
	return len(owning)
}

// nodesText is CLUSTER NODES: one line per member, a master of its primary ranges.
func (t *topology) nodesText() string {
	var b strings.Builder
	for _, x := range t.members {
		host, _ := hostPort(x.Client)
		port := t.port(x)
		_, bus := hostPort(x.Peer)
		flags, link := "master", "connected"
		switch {
		case x.ID == t.self:
			flags = "myself,master"
		case !t.live[x.ID]:
			flags, link = "master,fail?", "disconnected"
		case port == 0:
			flags = "master,noaddr"
		}
		b.WriteString(x.ID.Hex() + " " + host + ":" + itoa(port) + "@" + itoa(bus) + " " + flags + " - 0 0 " +
			strconv.FormatUint(t.ring.Epoch, 10) + " " + link)
		for _, r := range t.primary[x.ID] {
			b.WriteString(" " + itoa(int64(r[0])))
			if r[1] != r[0] {
				b.WriteString("-" + itoa(int64(r[1])))
			}
		}
		b.WriteByte('\n')
	}
	return b.String()
}

// infoFields are those of CLUSTER INFO that follow from the ring.
func (t *topology) infoFields() []InfoField {
	served := t.servedSlots()
	state := "ok"
	if served < ring.Slots {
		state = "fail"
	}
	epoch := strconv.FormatUint(t.ring.Epoch, 10)
	return []InfoField{
		{"cluster_state", state},
		{"cluster_slots_assigned", itoa(ring.Slots)},
		{"cluster_slots_ok", itoa(int64(served))},
		{"cluster_slots_pfail", "0"},
		{"cluster_slots_fail", itoa(int64(ring.Slots - served))},
		{"cluster_known_nodes", itoa(int64(len(t.members)))},
		{"cluster_size", itoa(int64(t.derived().owning))},
		{"cluster_current_epoch", epoch},
		{"cluster_my_epoch", epoch},
		{"cluster_stats_messages_sent", "0"},
		{"cluster_stats_messages_received", "0"},
		{"total_cluster_links_buffer_limit_exceeded", "0"},
	}
}

// hostPort splits an announced address, whose form the ring has checked. An IPv6 host loses its brackets, as clients
// expect it.
func hostPort(address string) (host string, port int64) {
	host, text, err := net.SplitHostPort(address)
	if err != nil {
		return address, 0
	}
	port, _ = types.ParseInt([]byte(text))
	return host, port
}

func itoa(n int64) string { return strconv.FormatInt(n, 10) }
