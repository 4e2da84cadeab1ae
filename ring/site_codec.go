package ring

import (
	"encoding/binary"
	"errors"
	"slices"

	"shoal/internal/binread"
)

// sitesTag is the tag of the section that holds the Sites. It exists once a site has been named or a rule made, and
// only from Level4 on.
const sitesTag = 0x0104

func (m *Map) sitesSection() string {
	if m != nil {
		for i := range m.Sections {
			if m.Sections[i].Tag == sitesTag {
				return m.Sections[i].Body
			}
		}
	}
	return ""
}

// append appends the body of the section. All integers are big-endian. The layout is sites u8, per site {id u8,
// replicas u8, name: length u8 and bytes}, home u8, the move {to u8, since u64, round u64, members u16, id u64 each},
// rules u16, per rule {database + 1 u8, place u8, prefix: length u8 and bytes}.
func (s Sites) append(b []byte) []byte {
	b = append(b, byte(len(s.List)))
	for _, x := range s.List {
		b = appendStr(append(b, byte(x.ID), byte(x.Replicas)), x.Name)
	}
	b = append(b, byte(s.Home), byte(s.Move.To))
	b = binary.BigEndian.AppendUint64(b, s.Move.Since)
	b = binary.BigEndian.AppendUint64(b, s.Move.round)
	b = binary.BigEndian.AppendUint16(b, uint16(len(s.Move.handedOver)))
	for _, id := range s.Move.handedOver {
		b = binary.BigEndian.AppendUint64(b, uint64(id))
	}
	b = binary.BigEndian.AppendUint16(b, uint16(len(s.Rules)))
	for _, r := range s.Rules {
		b = appendStr(append(b, byte(r.Database+1), byte(r.Place)), r.Prefix)
	}
	return b
}

func countSites(body string) int {
	if body == "" {
		return 0
	}
	return int(body[0])
}

func decodeSites(body string) (s Sites, ok bool) {
	if body == "" {
		return s, false
	}
	r := binread.New([]byte(body))
	for n := r.Uint8(); n > 0 && !r.Failed(); n-- {
		s.List = append(s.List, Site{ID: SiteID(r.Uint8()), Replicas: int(r.Uint8()), Name: readStr(r)})
	}
	s.Home = SiteID(r.Uint8())
	s.Move = HomeMove{To: SiteID(r.Uint8()), Since: r.Uint64(), round: r.Uint64()}
	for n := r.Uint16(); n > 0 && !r.Failed(); n-- {
		s.Move.handedOver = append(s.Move.handedOver, NodeID(r.Uint64()))
	}
	for n := r.Uint16(); n > 0 && !r.Failed(); n-- {
		s.Rules = append(s.Rules, SiteRule{Database: int(r.Uint8()) - 1, Place: Place(r.Uint8()), Prefix: readStr(r)})
	}
	return s, !r.Failed() && !r.More()
}

// siteFieldHead begins the Member.More of a member outside site 0: a tag and a length. The site's ID follows.
const siteFieldHead = "\x01\x01"

func siteField(id SiteID) string {
	if id == 0 {
		return ""
	}
	return siteFieldHead + string([]byte{byte(id)})
}

func siteIn(more string) SiteID {
	if n := len(siteFieldHead); len(more) > n && more[:n] == siteFieldHead {
		return SiteID(more[n])
	}
	return 0
}

func (m *Map) validateSites(section Section) error {
	if section.Tag != sitesTag {
		return nil
	}
	s, ok := decodeSites(section.Body)
	if !ok || m.Level() < Level4 || !s.valid() || s.replicas() != m.N {
		return errors.New("ring: invalid list of sites")
	}
	if slices.ContainsFunc(m.Members, func(x Member) bool { return s.index(siteIn(x.More)) < 0 }) {
		return errors.New("ring: a member is in an unknown site")
	}
	for _, site := range s.List {
		if site.Replicas > 0 && !m.hasStaying(site.ID) {
			return errors.New("ring: a site has replicas, but no member for them")
		}
	}
	return nil
}

func (s Sites) valid() bool {
	for i, x := range s.List {
		first, _ := s.ByName(x.Name)
		if x.ID >= MaxSites || i > 0 && s.List[i-1].ID >= x.ID || ValidateSiteName(x.Name) != nil || first.ID != x.ID {
			return false
		}
	}
	for i, r := range s.Rules {
		if r.validate() != nil || i > 0 && compareRules(s.Rules[i-1], r) >= 0 {
			return false
		}
	}
	if s.Move.Active() && (s.Move.To == s.Home || s.ByID(s.Move.To).Replicas == 0) {
		return false
	}
	return s.ByID(s.Home).Replicas > 0 && len(s.Rules) <= MaxSiteRules
}
