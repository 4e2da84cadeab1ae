package ring

import (
	"cmp"
	"errors"
	"fmt"
	"math/bits"
	"slices"
	"sort"
)

// The reasons why a member cannot be added.
var (
	ErrKnownID   = errors.New("ring: a member with this node id is already in the map")
	ErrKnownName = errors.New("ring: a member with this name is already in the map")
	ErrBadMember = errors.New("ring: bad member")
	ErrFull      = errors.New("ring: the cluster has the maximum number of members")
)

// Map is the ring map: the members and partition owners as of one epoch. It is immutable, so any number of goroutines
// may read it; its fields are exported for reading only. Create one with NewMap, WithMember or DecodeMap.
type Map struct {
	Cluster ClusterID
	// OriginID is the cluster's ID at bootstrap. Forced maps and linked clusters keep it.
	OriginID   ClusterID
	Link       uint8  // the cluster's number among linked clusters; currently 0
	Epoch      uint64 // 1 at bootstrap; the map of epoch e+1 is decided by the members of epoch e
	N          int    // replicas that each partition is to have in all sites, 1..MaxN; see replicas.go
	Q          int    // partitions, fixed at bootstrap, a power of two, 1..Slots
	ContextKey [32]byte
	Members    []Member   // sorted by ID
	Owners     [][]NodeID // per partition, 1 to MostOwners distinct nodes; the first is the preferred coordinator
	Next       [][]NodeID // per partition, the target owners; nil if they equal Owners. See move.go
	// Prior holds, per partition and replica position, the owner's predecessor, or 0 if that is no longer known. It is
	// nil if no position ever changed hands.
	Prior    [][]NodeID
	Left     [][]NodeID // per partition, the nodes that gave up a position without a successor
	Step     uint8      // reserved, 0
	Sections []Section  // the feature level, imports, modes, the preference, sites, and later extensions; sorted by Tag

	span Span // see Within
}

// Section is an optional part of a map. A version that does not know its tag preserves it byte for byte.
type Section struct {
	Tag  uint16
	Body string
}

// setSection replaces a section of a successor, or removes it if the body is empty.
func (m *Map) setSection(tag uint16, body string) {
	hasTag := func(s Section) bool { return s.Tag == tag }
	if slices.ContainsFunc(m.Sections, hasTag) {
		m.Sections = slices.DeleteFunc(slices.Clone(m.Sections), hasTag)
	}
	if body != "" {
		m.Sections = append(slices.Clone(m.Sections), Section{Tag: tag, Body: body})
		slices.SortFunc(m.Sections, func(a, b Section) int { return cmp.Compare(a.Tag, b.Tag) })
	}
}

// NewMap returns the first map of a cluster, with epoch 1. contextKey authenticates the causal contexts that clients
// hold. NewMap panics if an argument is out of range or two members share an ID or a name, so the caller must check
// external input with Member.Validate and ValidateShape.
func NewMap(cluster ClusterID, contextKey [32]byte, n, q int, members ...Member) *Map {
	m := &Map{Cluster: cluster, OriginID: cluster, Epoch: 1, N: n, Q: q, ContextKey: contextKey}
	for _, x := range members {
		m.Members = append(m.Members, x.normal())
	}
	slices.SortFunc(m.Members, func(a, b Member) int { return cmp.Compare(a.ID, b.ID) })
	if err := ValidateShape(n, q); err != nil {
		panic(err)
	}
	m.Owners = assign(m.Members, q, n, nil, 0)
	if err := m.validate(); err != nil {
		panic(err)
	}
	return m
}

// ValidateShape returns an error unless n replicas and q partitions are allowed.
func ValidateShape(n, q int) error {
	if n < 1 || n > MaxN {
		return fmt.Errorf("ring: N is %d, want 1 to %d", n, MaxN)
	}
	if q < 1 || q > Slots || bits.OnesCount(uint(q)) != 1 {
		return fmt.Errorf("ring: Q is %d, want a power of two from 1 to %d", q, Slots)
	}
	return nil
}

// WithMember returns the next map with one more member, moving as few partitions as balance allows. They move
// immediately, so it suits only a cluster without data; see PlanJoin. The error wraps ErrKnownID, ErrKnownName,
// ErrBadMember, ErrFull, ErrSiteRequired, ErrSiteLevel or ErrBadSite.
func (m *Map) WithMember(add Member) (*Map, error) {
	next, err := m.with(add)
	if err != nil {
		return nil, err
	}
	next.Owners = next.targets(nil)
	return next.tidy(), nil
}

func (m *Map) admits(add Member) error {
	if err := add.weighted().Validate(); err != nil {
		return fmt.Errorf("%w: %w", ErrBadMember, err)
	}
	if len(m.Members) == MaxMembers {
		return ErrFull
	}
	for _, have := range m.Members {
		if have.ID == add.ID {
			return fmt.Errorf("%w: %v", ErrKnownID, add.ID)
		}
		if have.Name == add.Name {
			return fmt.Errorf("%w: %q", ErrKnownName, add.Name)
		}
	}
	return nil
}

// PartitionOf returns the partition of a key.
func (m *Map) PartitionOf(key []byte) Partition { return m.PartitionOfSlot(SlotOf(key)) }

// PartitionOfSlot returns the partition that the slot is in.
func (m *Map) PartitionOfSlot(s Slot) Partition { return Partition(int(s) * m.Q / Slots) }

// SlotRange returns the slots of a partition, both ends included.
func (m *Map) SlotRange(p Partition) (first, last Slot) {
	width := Slots / m.Q
	return Slot(int(p) * width), Slot((int(p)+1)*width - 1)
}

// OwnersOf returns the partition's owners in order. The caller must not change the slice.
func (m *Map) OwnersOf(p Partition) []NodeID { return m.Owners[p] }

// Fallbacks returns the staying members that do not own the partition, in the order in which they hold hints for its
// owners. The order varies by partition, is the same on every node, and is stable when a node joins. The owners
// followed by the fallbacks form the partition's preference list. With sites, they are in the site of the first owner.
func (m *Map) Fallbacks(p Partition) []NodeID {
	rest := make([]NodeID, 0, len(m.Members)-len(m.Owners[p]))
	for _, x := range m.Members {
		if m.Position(p, x.ID) < 0 && x.State == Staying && m.Near(x.ID, m.Owners[p][0]) {
			rest = append(rest, x.ID)
		}
	}
	byScore(rest, p)
	return rest
}

// Member returns the member with the id.
func (m *Map) Member(id NodeID) (Member, bool) {
	if i, ok := m.search(id); ok {
		return m.Members[i], true
	}
	return Member{}, false
}

// Position returns the node's replica position, its index among the partition's owners, or -1 if it is not an owner.
func (m *Map) Position(p Partition, id NodeID) int {
	if m.hides(p) {
		return -1
	}
	return slices.Index(m.Owners[p], id)
}

func (m *Map) search(id NodeID) (int, bool) { return searchMembers(m.Members, id) }

// searchMembers finds an ID among members that are sorted by it.
func searchMembers(members []Member, id NodeID) (int, bool) {
	// Search by index, because a Member is expensive to copy.
	i := sort.Search(len(members), func(i int) bool { return members[i].ID >= id })
	return i, i < len(members) && members[i].ID == id
}

// majority returns the size of a quorum of the map's members.
func (m *Map) majority() int { return len(m.Members)/2 + 1 }
