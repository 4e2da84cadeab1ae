package ring

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"shoal/internal/binread"
)

// The first byte of an encoded map. A map in which no replica position ever changed hands uses mapFormat.
const (
	mapFormat       = 1
	mapFormatMoving = 2
)

// noMember is written in place of a member index for an ID that is not in the map.
const noMember = 0xFFFF

// Append appends the map's canonical encoding: equal maps have equal bytes. All integers are big-endian. The layout is
// format u8, cluster 16, founding 16, link u8, epoch u64, context key 32, n u8, q u16, step u8, members u16, per member
// {id u64, weight u32, name, client, peer, zone: length u8 and bytes; more: length u16 and bytes}, per partition and
// owner the member's index u16, and to the end sections {tag u16, length u32, bytes}. In the second format each member
// ends with its state u8, and each partition has four lists, Owners, Next, Prior and Left: length u8, indexes. At most
// MaxMapBytes.
func (m *Map) Append(b []byte) []byte {
	format := byte(mapFormat)
	if m.moved() {
		format = mapFormatMoving
	}
	b = append(b, format)
	b = append(b, m.Cluster[:]...)
	b = append(append(b, m.OriginID[:]...), m.Link)
	b = binary.BigEndian.AppendUint64(b, m.Epoch)
	b = append(b, m.ContextKey[:]...)
	b = append(b, uint8(m.N))
	b = binary.BigEndian.AppendUint16(b, uint16(m.Q))
	b = append(b, m.Step)
	b = binary.BigEndian.AppendUint16(b, uint16(len(m.Members)))
	for _, x := range m.Members {
		b = binary.BigEndian.AppendUint64(b, uint64(x.ID))
		b = binary.BigEndian.AppendUint32(b, x.Weight)
		for _, s := range []string{x.Name, x.Client, x.Peer, x.Zone} {
			b = appendStr(b, s)
		}
		b = append(binary.BigEndian.AppendUint16(b, uint16(len(x.More))), x.More...)
		if format == mapFormatMoving {
			b = append(b, byte(x.State))
		}
	}
	for p, list := range m.Owners {
		if format == mapFormat {
			b = m.appendIndexes(b, list)
			continue
		}
		for _, list := range [][]NodeID{list, of(m.Next, p), of(m.Prior, p), of(m.Left, p)} {
			b = m.appendIndexes(append(b, uint8(len(list))), list)
		}
	}
	for _, s := range m.Sections {
		b = binary.BigEndian.AppendUint16(b, s.Tag)
		b = append(binary.BigEndian.AppendUint32(b, uint32(len(s.Body))), s.Body...)
	}
	return b
}

func (m *Map) appendIndexes(b []byte, list []NodeID) []byte {
	for _, id := range list {
		i, ok := m.search(id)
		if !ok {
			i = noMember
		}
		b = binary.BigEndian.AppendUint16(b, uint16(i))
	}
	return b
}

// moved reports whether the map contains anything that mapFormat cannot express.
func (m *Map) moved() bool {
	return m.Next != nil || m.Prior != nil || m.Left != nil ||
		slices.ContainsFunc(m.Members, func(x Member) bool { return x.State != Staying }) ||
		slices.ContainsFunc(m.Owners, func(list []NodeID) bool { return len(list) != min(m.N, len(m.Members)) })
}

// DecodeMap is the inverse of Append. It accepts arbitrary bytes, keeps no reference to them, and returns only maps
// that satisfy all invariants of Map. The error wraps ErrCorrupt.
func DecodeMap(b []byte) (*Map, error) {
	if len(b) > MaxMapBytes {
		return nil, fmt.Errorf("%w: a map of %d bytes", ErrCorrupt, len(b))
	}
	r := binread.New(b)
	format := r.Uint8()
	if format != mapFormat && format != mapFormatMoving {
		return nil, fmt.Errorf("%w: map format %d, this version knows %d and %d",
			ErrCorrupt, format, mapFormat, mapFormatMoving)
	}
	m := &Map{}
	copy(m.Cluster[:], r.Take(len(m.Cluster)))
	copy(m.OriginID[:], r.Take(len(m.OriginID)))
	m.Link = r.Uint8()
	m.Epoch = r.Uint64()
	copy(m.ContextKey[:], r.Take(len(m.ContextKey)))
	m.N, m.Q, m.Step = int(r.Uint8()), int(r.Uint16()), r.Uint8()
	m.Members = readMembers(r, format)
	if r.Failed() {
		return nil, fmt.Errorf("%w: truncated map", ErrCorrupt)
	}
	if err := m.validateHead(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	if format == mapFormat {
		m.Owners = readOwners(r, m)
	} else {
		readLists(r, m)
		if !m.moved() { // the encoding is canonical, so such a map must use mapFormat
			r.Fail()
		}
	}
	for r.More() {
		m.Sections = append(m.Sections, Section{Tag: r.Uint16(), Body: string(r.Take(int(r.Uint32())))})
	}
	if r.Failed() {
		return nil, fmt.Errorf("%w: map of wrong length", ErrCorrupt)
	}
	if err := errors.Join(m.validateOwners(), m.validateSections()); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	return m, nil
}

func readMembers(r *binread.Reader, format byte) []Member {
	n := int(r.Uint16())
	if n == 0 || n > MaxMembers {
		r.Fail()
		return nil
	}
	var out []Member
	for i := 0; i < n && !r.Failed(); i++ {
		out = append(out, Member{
			ID: NodeID(r.Uint64()), Weight: r.Uint32(),
			Name: readStr(r), Client: readStr(r), Peer: readStr(r), Zone: readStr(r),
			More: string(r.Take(int(r.Uint16()))),
		})
		if format == mapFormatMoving {
			out[i].State = MemberState(r.Uint8())
		}
	}
	return out
}

// readOwners reads the owner lists of a map with a valid head. The lists share one array.
func readOwners(r *binread.Reader, m *Map) [][]NodeID {
	width := min(m.N, len(m.Members))
	if r.Len() < m.Q*width*2 {
		r.Fail()
		return nil
	}
	all := make([]NodeID, m.Q*width)
	for i := range all {
		x := int(r.Uint16())
		if x >= len(m.Members) {
			r.Fail()
			return nil
		}
		all[i] = m.Members[x].ID
	}
	return slices.Collect(slices.Chunk(all, width))
}

// readLists reads the four lists of each partition.
func readLists(r *binread.Reader, m *Map) {
	m.Owners, m.Next, m.Prior, m.Left = make([][]NodeID, m.Q), make([][]NodeID, m.Q), make([][]NodeID, m.Q),
		make([][]NodeID, m.Q)
	for p := range m.Q {
		for _, lists := range [][][]NodeID{m.Owners, m.Next, m.Prior, m.Left} {
			lists[p] = readList(r, m)
		}
	}
	m.tidy()
}

func readList(r *binread.Reader, m *Map) []NodeID {
	n := int(r.Uint8())
	if n > MaxMembers || 2*n > r.Len() {
		r.Fail()
	}
	if n == 0 || r.Failed() {
		return nil
	}
	out := make([]NodeID, n)
	for i := range out {
		x := int(r.Uint16())
		if x < len(m.Members) {
			out[i] = m.Members[x].ID
		} else if x != noMember {
			r.Fail()
		}
	}
	return out
}

func (m *Map) validate() error {
	if err := m.validateHead(); err != nil {
		return err
	}
	return errors.Join(m.validateOwners(), m.validateSections())
}

// validateHead checks everything but the owners.
func (m *Map) validateHead() error {
	if err := ValidateShape(m.N, m.Q); err != nil {
		return err
	}
	switch {
	case m.Cluster == ClusterID{} || m.OriginID == ClusterID{}:
		return errors.New("ring: the cluster id is zero")
	case m.Epoch == 0 || m.Epoch+1 == 0:
		return fmt.Errorf("ring: epoch %d", m.Epoch)
	case m.Step != 0:
		return errors.New("ring: unsupported kind of partition move")
	case len(m.Members) == 0 || len(m.Members) > MaxMembers:
		return fmt.Errorf("ring: %d members", len(m.Members))
	}
	names := make(map[string]bool, len(m.Members))
	for i, x := range m.Members {
		if err := x.Validate(); err != nil {
			return fmt.Errorf("%w: %w", ErrBadMember, err)
		}
		if i > 0 && m.Members[i-1].ID >= x.ID {
			return errors.New("ring: members out of order")
		}
		if names[x.Name] {
			return fmt.Errorf("%w: %q", ErrKnownName, x.Name)
		}
		names[x.Name] = true
	}
	return nil
}

// validateOwners checks that every partition has 1 to MostOwners distinct owners, and lists only members.
func (m *Map) validateOwners() error {
	if len(m.Owners) != m.Q {
		return fmt.Errorf("ring: owners of %d partitions instead of %d", len(m.Owners), m.Q)
	}
	most := m.MostOwners()
	for p, list := range m.Owners {
		if len(list) == 0 || len(list) > most {
			return fmt.Errorf("ring: partition %d has %d owners", p, len(list))
		}
		if prior := of(m.Prior, p); prior != nil && len(prior) != len(list) {
			return fmt.Errorf("ring: partition %d has %d owners after %d", p, len(list), len(prior))
		}
		if next := of(m.Next, p); len(next) > m.N {
			return fmt.Errorf("ring: partition %d has %d target owners", p, len(next))
		}
		for _, list := range [][]NodeID{list, of(m.Next, p), of(m.Left, p)} {
			for i, id := range list {
				if _, ok := m.search(id); !ok || slices.Contains(list[:i], id) {
					return fmt.Errorf("ring: partition %d lists %v twice or lists a non-member", p, id)
				}
			}
		}
	}
	return nil
}

func (m *Map) validateSections() error {
	size := 0
	for i, s := range m.Sections {
		if i > 0 && m.Sections[i-1].Tag >= s.Tag {
			return errors.New("ring: sections out of order")
		}
		if err := validateLevel(s); err != nil {
			return err
		}
		if err := m.validateImports(s); err != nil {
			return err
		}
		if err := m.validateImportOwners(s); err != nil {
			return err
		}
		if err := m.validateModes(s); err != nil {
			return err
		}
		if err := m.validatePreference(s); err != nil {
			return err
		}
		if err := m.validateResized(s); err != nil {
			return err
		}
		if err := m.validateSites(s); err != nil {
			return err
		}
		size += 6 + len(s.Body)
	}
	if size > MaxSections {
		return fmt.Errorf("ring: sections of %d bytes", size)
	}
	return nil
}
