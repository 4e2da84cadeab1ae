package ring

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// Limits of a map. They bound its encoding and the memory that a decoder may use.
const (
	MaxMembers  = 1024
	MaxN        = 16
	MaxWeight   = 1_000_000
	MaxName     = 64  // bytes of a name or a zone
	MaxAddress  = 255 // bytes of a host:port
	MaxMapBytes = 2 << 20
	MaxMore     = 256      // bytes of Member.More
	MaxSections = 64 << 10 // bytes of all Sections, including a 6-byte header for each
)

// Member is a node as the map lists it.
type Member struct {
	ID     NodeID      `json:"ID"`
	Name   string      `json:"Name"`   // unique in the map; letters, digits and ._-
	Client string      `json:"Client"` // host:port advertised to clients
	Peer   string      `json:"Peer"`   // host:port that other nodes dial
	Zone   string      `json:"Zone"`   // failure domain; members without one share the zone ""
	Weight uint32      `json:"Weight"` // relative load, 1..MaxWeight; NewMap and WithMember treat 0 as 1
	State  MemberState `json:"State"`
	// TLS is the port for TLS clients on the host of Client, or 0. If it equals the port of Client, the node accepts
	// only TLS clients. It is not stored in the map.
	TLS uint16 `json:"TLS"`
	// Site is the name of the site that a node asks to be in, or empty. A map stores only its ID: see Map.SiteOf.
	Site string `json:"Site,omitempty"`
	More string `json:"More,omitempty"` // the site's ID and later extensions, preserved byte for byte
}

// MemberState is a member's stage in its life cycle.
type MemberState uint8

const (
	Staying MemberState = iota
	Leaving             // gives up its partitions, takes no hints, and is removed once it has no data
	Lost                // declared lost by an operator: like Leaving, but no node waits for its data
	memberStates
)

// Validate returns an error if the member cannot be part of a map.
func (m Member) Validate() error {
	switch {
	case m.ID == 0:
		return errors.New("the node id is zero")
	case m.Name == "" || !plainName(m.Name):
		return fmt.Errorf("name %q: want 1 to %d letters, digits or any of ._-", m.Name, MaxName)
	case !plainName(m.Zone):
		return fmt.Errorf("zone %q: want at most %d letters, digits or any of ._-", m.Zone, MaxName)
	case !plainName(m.Site):
		return ValidateSiteName(m.Site)
	case !address(m.Client):
		return fmt.Errorf("client address %q: want host:port", m.Client)
	case !address(m.Peer):
		return fmt.Errorf("peer address %q: want host:port", m.Peer)
	case m.Weight == 0 || m.Weight > MaxWeight:
		return fmt.Errorf("weight %d: want 1 to %d", m.Weight, MaxWeight)
	case len(m.More) > MaxMore:
		return fmt.Errorf("%d bytes that this version does not know", len(m.More))
	case m.State >= memberStates:
		return fmt.Errorf("state %d", m.State)
	}
	return nil
}

// normal returns the member as a map holds it. A map must equal its decoded encoding, or the node that built it would
// take the members of the next map for changed ones.
func (m Member) normal() Member {
	m.TLS, m.Site = 0, ""
	return m.weighted()
}

func (m Member) weighted() Member {
	if m.Weight == 0 {
		m.Weight = 1
	}
	return m
}

// plainName reports whether s is short and needs no quoting. Names and zones appear unquoted in text replies.
func plainName(s string) bool {
	if len(s) > MaxName {
		return false
	}
	for i := range len(s) {
		c := s[i]
		letter := 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9'
		if !letter && c != '.' && c != '_' && c != '-' {
			return false
		}
	}
	return true
}

// address reports whether s is host:port, without the characters that delimit fields in CLUSTER NODES.
func address(s string) bool {
	if len(s) > MaxAddress {
		return false
	}
	colon := strings.LastIndexByte(s, ':')
	if colon <= 0 {
		return false
	}
	for i := range len(s) {
		if c := s[i]; c <= ' ' || c > '~' || c == ',' || c == '@' || c == '"' || c == '\\' {
			return false
		}
	}
	port, err := strconv.ParseUint(s[colon+1:], 10, 16)
	return err == nil && port > 0
}
