package discovery

import (
	"fmt"

	"shoal/internal/member"
	"shoal/ring"
)

// Address is where a member can be reached. Its JSON is a wire and disk format.
type Address struct {
	Boot   uint64 `json:"Boot"` // the member's incarnation when it announced the address; larger is newer
	Client string `json:"Client"`
	Peer   string `json:"Peer"`
	TLS    uint16 `json:"TLS,omitempty"`
}

// AddressOf returns the address that a member announced in the given boot.
func AddressOf(x ring.Member, boot uint64) Address { return Address{boot, x.Client, x.Peer, x.TLS} }

// Probe is the request with which a member looks for another. Its JSON is a wire format.
type Probe struct {
	Member  ring.Member    `json:"Member"`  // the sender, with its current addresses
	Boot    uint64         `json:"Boot"`    // the sender's incarnation
	Cluster ring.ClusterID `json:"Cluster"` // the sender's cluster
	Epoch   uint64         `json:"Epoch"`   // of the sender's ring map
	Members int            `json:"Members"` // in the sender's ring map
	For     ring.Member    `json:"For"`     // the member that is sought; zero for a seed address
}

// Response says how to reply to a probe.
type Response uint8

// The responses. Every reply but a refusal carries the ID of the node that answers.
const (
	Identify        Response = iota // send nothing else
	Refuse                          // send only Answer.Refusal, which stops the sender
	Remember                        // pass the probe to Seekers.Add, and send the addresses that it returns
	ShowMap                         // the sender is in another cluster: send the ring map
	ReportDuplicate                 // send the address of the connected process that has the sender's ID
	Welcome                         // record the sender's address; send the ring map and all known addresses
)

// Answer is the decision about a probe that has arrived.
type Answer struct {
	Response Response
	Refusal  string
	Conflict *Conflict // of the node that answers; nil if there is none
	Probe    bool      // a round of probing is due at once
}

// Respond decides about a probe whose sender has been authenticated. m is nil while self has no ring map. duplicate
// says that self is connected to another incarnation of the sender.
func Respond(self ring.Member, m *ring.Map, p Probe, duplicate bool) Answer {
	if err := p.Member.Validate(); err != nil {
		return Answer{Response: Refuse, Refusal: err.Error()}
	}
	namesake := p.For.Name == self.Name && p.For.ID != self.ID // the sender seeks an earlier identity of this node
	switch {
	case m == nil && namesake:
		return Answer{Response: Remember}
	case m == nil:
		return Answer{Response: Identify}
	case m.Cluster != p.Cluster && namesake && len(m.Members) == 1 && p.Members > 1:
		// Clients expect the sender's cluster at this address, and would get other answers from this one.
		return Answer{Response: ShowMap, Conflict: &Conflict{fmt.Sprintf(
			"this node bootstrapped a cluster of its own, but %s at %s lists it as a member of another cluster",
			p.Member.Name, p.Member.Peer), RefuseOperations}}
	case m.Cluster != p.Cluster:
		return Answer{Response: ShowMap}
	}
	switch _, listed := m.Member(p.Member.ID); {
	case !listed && p.Epoch >= m.Epoch: // this node's map is the outdated one
		return Answer{Response: Identify}
	case !listed:
		return Answer{Response: Refuse, Refusal: member.RemovalError(m, p.Member).Error()}
	case p.Member.ID == self.ID: // a copy of this node, which the other members turn away
		return Answer{Response: Identify}
	case duplicate:
		return Answer{Response: ReportDuplicate}
	}
	return Answer{Response: Welcome}
}
