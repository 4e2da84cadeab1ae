package discovery

import (
	"fmt"

	"shoal/internal/member"
	"shoal/ring"
)

const (
	seedsEvery = 4    // rounds between two probes of the seed addresses
	takenAfter = 3000 // ms for which only non-members must answer before an address counts as taken
)

// Prober decides which addresses a member probes, and what the replies mean.
type Prober struct {
	self  ring.Member
	boot  uint64
	joins bool // the node was started with --join

	rounds     int
	inFlight   map[ring.NodeID]bool  // at most one probe per member; ID 0 stands for the seeds, and its own for ahead
	informed   map[ring.NodeID]bool  // members that have confirmed this node's address
	takenSince map[ring.NodeID]int64 // members at whose address only non-members have answered, without a break
	duplicates member.Duplicates

	restoredAt uint64 // see RestoredAt; 0: no, or the map has had other members since
	ahead      string // the address of a node with a later map, which the next round probes; see Answer
}

// NewProber returns the prober of one boot of a member. joins says that the node was told to join other nodes.
func NewProber(self ring.Member, boot uint64, joins bool) *Prober {
	return &Prober{
		self: self, boot: boot, joins: joins,
		inFlight: map[ring.NodeID]bool{}, informed: map[ring.NodeID]bool{}, takenSince: map[ring.NodeID]int64{},
	}
}

// Outgoing is a probe to send to all of some addresses. The caller must report the replies to Prober.Finish.
type Outgoing struct {
	Probe     Probe
	Addresses []string
}

// Round is the work of one round of probing.
type Round struct {
	Send      []Outgoing
	Searching bool      // some node is missing, so the next round is due soon
	Conflict  *Conflict // nil if there is none
}

// Round begins a round. m has the members' current addresses.
func (p *Prober) Round(now int64, m *ring.Map, seeds []string, connected func(ring.NodeID) bool) (r Round) {
	send := func(to ring.Member, addresses ...string) {
		if p.inFlight[to.ID] {
			return
		}
		p.inFlight[to.ID] = true
		r.Send = append(r.Send, Outgoing{
			Probe{Member: p.self, Boot: p.boot, Cluster: m.Cluster, Epoch: m.Epoch, Members: len(m.Members), For: to},
			addresses,
		})
	}
	r.Searching = len(m.Members) == 1 && p.joins
	taken := 0
	for _, x := range m.Members {
		if x.ID == p.self.ID || connected(x.ID) && p.informed[x.ID] {
			continue
		}
		r.Searching = true
		send(x, x.Peer)
		if since, ok := p.takenSince[x.ID]; ok && now-since > takenAfter {
			taken++
		}
	}
	if len(m.Members) > 1 {
		p.restoredAt = 0
	}
	if p.ahead != "" {
		send(ring.Member{ID: p.self.ID}, p.ahead)
		p.ahead = ""
	}
	if r.Searching && p.rounds%seedsEvery == 0 {
		send(ring.Member{}, seeds...)
	}
	p.rounds++
	if taken > 0 && 2*taken >= len(m.Members) {
		r.Conflict = &Conflict{
			"other nodes have the addresses of at least half of its cluster, so its ring map can never change again",
			Continue,
		}
	}
	return r
}

// Reconnected has a member probed once more. While the two were disconnected, the member may have learned another
// address from a copy of this node's data directory.
func (p *Prober) Reconnected(peer ring.NodeID) { delete(p.informed, peer) }

// Reply is what came back from one address.
type Reply struct {
	From   string // the address
	Silent bool   // the request failed or timed out; the other fields are not set

	Refusal   string
	Node      ring.NodeID
	Map       *ring.Map // nil if the node sent none
	Addresses map[ring.NodeID]Address
	Duplicate *Address // another process with this node's ID, to which the answering node is connected
}

// Local is the state of the probing node.
type Local struct {
	Map       *ring.Map // when the probe was sent
	Alone     bool      // its current map lists no other member; one may have joined since the probe was sent
	Epoch     uint64    // of its current map
	Connected bool      // to at least one member
	Left      bool      // it has left the cluster by request, and waits until the members know that
}

// Findings are what the replies to a probe ask of the node.
type Findings struct {
	Addresses []map[ring.NodeID]Address // to merge into the address book
	Maps      []*ring.Map               // of this cluster, to adopt if they are newer
	KnowsLeft bool                      // the sought member knows that this node has left

	// At most one of these is set.
	Refusal   string    // stop: a member has refused this node
	Duplicate *Address  // stop: the process at this address has the same ID, and precedence
	Forced    *ring.Map // RING FORCE has replaced the cluster: follow this map if it lists this node, else stop
	Outgrown  *ring.Map // the data directory went back in time: restart with this map, and trust no replica
	Conflict  *Conflict

	OutgrownAt uint64 // with Outgrown: the epoch that the node's own map must still have
}

// sighting is what a reply says about the address of the sought member. The largest of all replies counts.
type sighting uint8

const (
	nobody    sighting = iota
	nonMember          // a node outside the cluster has the address
	unclear            // the member may still be there, or elsewhere in the cluster
	found              // the member itself answered
	decisive           // the probing node's own fate is decided, so the address does not matter
)

// Finish evaluates the replies to a probe. An address that turned out to be this process's own has no reply.
func (p *Prober) Finish(now int64, sent Probe, replies []Reply, local Local) (f Findings) {
	seen := nobody
	for i := 0; i < len(replies) && seen != decisive; i++ {
		seen = max(seen, p.evaluate(now, sent, &replies[i], local, &f))
	}
	sought := sent.For.ID
	delete(p.inFlight, sought)
	if seen == found {
		p.informed[sought] = true
	}
	if _, was := p.takenSince[sought]; seen != nonMember {
		delete(p.takenSince, sought)
	} else if !was {
		p.takenSince[sought] = now
	}
	return f
}

func (p *Prober) evaluate(now int64, sent Probe, r *Reply, local Local, f *Findings) sighting {
	switch {
	case r.Silent:
		return unclear
	case r.Refusal != "" && local.Left:
		f.KnowsLeft = true
		return nobody
	case r.Refusal != "":
		f.Refusal = r.Refusal
		return decisive
	case r.Duplicate != nil:
		if !p.duplicates.Report(now, r.Node, p.boot, r.Duplicate.Boot, local.Connected) {
			return unclear
		}
		f.Duplicate = r.Duplicate
		return decisive
	}
	p.duplicates.Clear(r.Node)
	if r.Node == p.self.ID {
		return unclear
	}
	f.Addresses = append(f.Addresses, r.Addresses)
	switch {
	case r.Map == nil && r.Node == sent.For.ID: // the member has not received the map yet
		return unclear
	case r.Map == nil:
		return nonMember
	case r.Map.Cluster == sent.Cluster:
		if _, listed := r.Map.Member(p.self.ID); listed {
			if p.outgrown(r, local, f) {
				return decisive
			}
			f.Maps = append(f.Maps, r.Map)
		}
		if r.Node == sent.For.ID {
			return found
		}
		return unclear // two members may have swapped addresses
	case r.Map.Succeeds(local.Map):
		f.Forced = r.Map
		return decisive
	case local.Map.Succeeds(r.Map): // the other node has not heard of RING FORCE yet
		return unclear
	case sent.Members == 1 && local.Alone && p.joins:
		f.Conflict = &Conflict{fmt.Sprintf(
			"it is the only member of its own cluster, but the --join address %s belongs to another cluster",
			r.From), Stop}
		return decisive
	}
	return nonMember
}
