package member

import (
	"slices"

	"shoal/internal/strong"
	"shoal/internal/wire"
	"shoal/ring"
)

// A shard is a merging partition or a strong database. Its number is the same on all nodes: a partition's own, or Q
// plus the number of the database. The store keeps a strong database in partitions that differ from node to node,
// beside others with Raft logs and unfinished snapshots.

// Replica is a partition of the store that holds keys of clients.
type Replica struct {
	Stored ring.Partition
	Shard  ring.Partition
}

// strongDatabase returns the database of a stored key, and whether Raft keeps it.
func (m *Member) strongDatabase(key []byte) (db int, ok bool) {
	databases := m.Map().RaftDatabases()
	if databases == 0 {
		return 0, false
	}
	db, _ = ring.DatabaseOf(key)
	return db, databases.Has(db)
}

// Locate returns where this member would store a key. ok is false if it has no ring map, or no replica of the key's
// strong database.
func (m *Member) Locate(key []byte) (ref wire.Ref, ok bool) {
	if m.Map() == nil {
		return ref, false
	}
	ref, ok = wire.RefOf(m.Map(), key), true
	if db, isStrong := m.strongDatabase(key); isStrong {
		ref.Partition, ok = m.Strong.Rows(db)
	}
	return ref, ok
}

// LocateShard returns the partition in which this member would store a shard. ok is as for Locate.
func (m *Member) LocateShard(shard ring.Partition) (stored ring.Partition, ok bool) {
	if m.Map() == nil {
		return 0, false
	}
	switch db := int(shard) - m.Map().Q; {
	case db < 0:
		return shard, true
	case db < ring.Databases && m.Strong != nil:
		return m.Strong.Rows(db)
	}
	return 0, false
}

// HomeSlot returns the slot whose owners store a key. All keys of a strong database have the slot of their database.
func (m *Member) HomeSlot(key []byte) ring.Slot {
	if db, isStrong := m.strongDatabase(key); isStrong {
		return ring.SlotOfDatabase(db)
	}
	return ring.SlotOf(key)
}

// Nearest returns the coordinator or the leader of a key or, if that is not connected, a node that hears it.
func (m *Member) Nearest(ref wire.Ref) ring.NodeID {
	if db, isStrong := m.strongDatabase(ref.Key); isStrong {
		return m.Strong.Nearest(db)
	}
	nearest, _ := m.Coord.Election.Nearest(ref.Partition)
	return nearest
}

// Coordinator returns the node that sees every use of a shard's keys, or 0 if none is known.
func (m *Member) Coordinator(shard ring.Partition) ring.NodeID {
	if db := int(shard) - m.Map().Q; db >= 0 {
		return m.Strong.Leader(db)
	}
	nearest, _ := m.Coord.Election.Nearest(shard)
	return nearest
}

// MergingPartitions removes those of strong databases from an ordered list of the store's partitions.
func (m *Member) MergingPartitions(all []ring.Partition) []ring.Partition {
	if m.Map() == nil {
		return all
	}
	end, _ := slices.BinarySearch(all, ring.Partition(m.Map().Q))
	return all[:end]
}

// Replicas returns the member's replicas in the order of their shards, given the store's partitions in order.
func (m *Member) Replicas(all []ring.Partition) (list []Replica) {
	for _, p := range m.MergingPartitions(all) {
		list = append(list, Replica{p, p})
	}
	for _, db := range m.Map().RaftDatabases().List() {
		if rows, ok := m.Strong.Rows(db); ok {
			list = append(list, Replica{rows, ring.Partition(m.Map().Q + db)})
		}
	}
	return list
}

// Overhead returns how many of the store's bytes do not count as data, given the size of each partition: Raft logs,
// unfinished snapshots, and the smaller copy of a database that has two because of a switch of modes.
func (m *Member) Overhead(sizeOf func(ring.Partition) int64) (bytes int64) {
	if m.Strong == nil || !m.Strong.Active() {
		return 0
	}
	for i := range strong.Partitions {
		if p := ring.Partition(m.Map().Q + i); m.cfg.Span.HasDatabase(strong.DatabaseOf(m.Map().Q, p)) {
			bytes += sizeOf(p)
		}
	}
	for db, x := range m.Map().Modes() {
		rows, live := m.Strong.Rows(db)
		if !live {
			continue
		}
		bytes -= sizeOf(rows)
		if x.Mode != ring.Strong || x.Attempt != 0 {
			bytes += min(sizeOf(rows), sizeOf(m.Map().Home(db)))
		}
	}
	return bytes
}

// ShardOf returns the shard of a stored key. The member must have a ring map.
func (m *Member) ShardOf(key []byte) ring.Partition {
	if db, isStrong := m.strongDatabase(key); isStrong {
		return ring.Partition(m.Map().Q + db)
	}
	return m.Map().PartitionOfSlot(ring.SlotOf(key))
}

// SlotOfShard returns a slot in the span of a shard. The member must have a ring map.
func (m *Member) SlotOfShard(shard ring.Partition) ring.Slot {
	if db := int(shard) - m.Map().Q; db >= 0 {
		return wire.DatabaseSlot(db)
	}
	first, _ := m.Map().SlotRange(shard)
	return first
}

// SeesAllWrites reports whether this member stores every write to a shard, at the latest shortly after the write is
// acknowledged, or has reached its site.
func (m *Member) SeesAllWrites(shard ring.Partition) bool {
	if db := int(shard) - m.Map().Q; db >= 0 {
		return m.Strong.Follows(db)
	}
	replica := m.store.Replica(shard)
	if replica == nil || replica.Syncing || m.Full() || m.Map().Position(shard, m.cfg.Self) < 0 ||
		!m.Syncer.InSync(shard) || !m.Syncer.Current(shard) {
		return false
	}
	return !slices.ContainsFunc(m.SiteMap().OwnersOf(shard), func(o ring.NodeID) bool {
		return o != m.cfg.Self && !m.Connected(o)
	})
}

// DiskShortage is Disks.Shortage for the keys of a home slot.
func (m *Member) DiskShortage(slot ring.Slot) wire.DiskSpace {
	if m.Map() == nil || !m.Disks.AnyShort() {
		return wire.SpaceAmple
	}
	return m.Disks.Shortage(m.storersOf(slot))
}

// TooLargeForOwners reports whether too few owners of a home slot have room for a copy that takes that many bytes.
func (m *Member) TooLargeForOwners(slot ring.Slot, bytes int) bool {
	if m.Map() == nil {
		return false
	}
	owners, isStrong := m.storersOf(slot)
	return m.Disks.tooLarge(owners, isStrong, int64(bytes))
}

// storersOf returns the owners of a home slot in this site, or the voters if it is that of a strong database.
func (m *Member) storersOf(slot ring.Slot) (_ []ring.NodeID, isStrong bool) {
	r := m.Map()
	for db := range ring.Databases {
		if ring.SlotOfDatabase(db) == slot && r.RaftDatabases().Has(db) {
			return strong.Voters(r, db), true
		}
	}
	return m.SiteMap().OwnersOf(r.PartitionOfSlot(slot)), false
}
