package resp

import (
	"time"

	"shoal/internal/durable"
	"shoal/internal/wire"
	"shoal/ring"
)

// slotGroups is the resolution at which a connection remembers where it has written.
const slotGroups = 1024

// unsyncedWrites is what a connection remembers of its writes until WAITAOF has found them fsynced on all owners.
type unsyncedWrites struct {
	groups  [slotGroups / 64]uint64 // a bit for each group of slots
	count   int                     // of those bits
	since   time.Time               // no later than the first write that no node is known to have fsynced
	quorum  int                     // the lowest W since the first write
	atHome  bool                    // see durable.Writes.AtHome; until W owners in this site have fsynced the write
	fsynced durable.Progress        // as of the last WAITAOF, if nothing was written since
}

func (u *unsyncedWrites) empty() bool { return u.count == 0 }

// strongWrites is what a connection remembers of its writes to strong databases, which only a majority is known to
// have. They limit WAITAOF until it has answered for them, and the client has gone on to write to a merging database.
// So a client that only repeats WAITAOF never gets a higher number for them.
type strongWrites struct {
	dbs      ring.DatabaseSet
	answered bool
}

func (s *strongWrites) add(dbs ring.DatabaseSet) {
	if dbs != 0 {
		s.dbs |= dbs
		s.answered = false
	}
}

// noteWrites records the writes among operations that are about to run.
func (c *Conn) noteWrites(ops []wire.Op) {
	begun := false
	for i := range ops {
		if !ops[i].Code.Write() {
			continue
		}
		if c.strong.HasKey(ops[i].Key) {
			db, _ := ring.DatabaseOf(ops[i].Key)
			c.wroteStrong.add(ring.OneDatabase(db))
			continue
		}
		if !begun {
			begun = true
			c.beginWrite()
		}
		if c.sites != nil && !c.written.atHome {
			c.written.atHome = c.sites.KeptAtHome(&ops[i])
		}
		if c.written.count < slotGroups {
			c.written.add(int(ring.SlotOf(ops[i].Key)) * slotGroups / ring.Slots)
		} else if c.strong == 0 && c.sites == nil {
			return
		}
	}
}

// noteFlush records a write to all keys of some databases.
func (c *Conn) noteFlush(dbs ring.DatabaseSet) {
	c.wroteStrong.add(dbs & c.strong)
	if dbs&^c.strong == 0 {
		return
	}
	c.beginWrite()
	for group := range slotGroups {
		c.written.add(group)
	}
}

func (c *Conn) beginWrite() {
	if c.wroteStrong.answered {
		c.wroteStrong = strongWrites{}
	}
	u, w := &c.written, int(c.settings.Copies.Load())
	if u.empty() {
		u.since, u.quorum = time.Now(), w
	}
	u.quorum, u.fsynced = min(u.quorum, w), durable.Progress{}
}

func (u *unsyncedWrites) has(group int) bool { return u.groups[group/64]&(1<<(group%64)) != 0 }

func (u *unsyncedWrites) add(group int) {
	if !u.has(group) {
		u.groups[group/64] |= 1 << (group % 64)
		u.count++
	}
}

// partitions returns the partitions that may have been written.
func (u *unsyncedWrites) partitions(m *ring.Map) (list []ring.Partition) {
	for p := range ring.Partition(m.Q) {
		first, last := m.SlotRange(p)
		for group := int(first) * slotGroups / ring.Slots; group <= int(last)*slotGroups/ring.Slots; group++ {
			if u.has(group) {
				list = append(list, p)
				break
			}
		}
	}
	return list
}

// confirm records the outcome of a WAITAOF that began at the given time.
func (u *unsyncedWrites) confirm(p durable.Progress, began time.Time) {
	switch {
	case p.Complete || p.Lost:
		*u = unsyncedWrites{}
	case p.Local || p.Replicas > 0:
		u.since, u.fsynced, u.atHome = began, p, u.atHome && !p.InSite
	}
}
