package rows

import "shoal/internal/causal"

// A row may be read from the sorted store by another goroutine, and installed later. Meanwhile it may be written,
// checkpointed and evicted, and the value that was read would then be stale.
//
// The row was not in memory when the read began, so a later write belongs to the log segment that was current then, or
// to a newer one. The row stays in memory until a checkpoint covers that segment. So if there has been no such
// checkpoint, and the row is still not in memory, it has not been written.

// Lacks reports whether Find would have to read the sorted store.
func (m *Memory) Lacks(r *Part, name []byte) bool {
	if m.complete {
		return false
	}
	_, i := m.look(r, name)
	return i < 0
}

// Install puts a sealed value from the sorted store into memory, unless it may be stale. A nil value records that the
// row is absent. since is what Segment returned when Lacks was true, before the read began. The caller must ensure that
// neither Drop nor Discard has been called in between. An error means that the value cannot be decoded.
func (m *Memory) Install(r *Part, name, value []byte, since uint32) error {
	if m.spilled >= since || !m.Lacks(r, name) {
		return nil
	}
	m.reclaim(reclaimPerRead)
	if value == nil { // stored like a deletion that the sorted store has, so reclamation drops it
		id, off := m.slabs.add(name, nil, 0, 0, m.uses.first())
		m.insert(r, Cell{hashOf(name), id, off})
		m.barren = 0
		return nil
	}
	c, err := m.Unpack(value)
	if err == nil {
		m.admit(r, hashOf(name), name, value, c)
	}
	return err
}

// Large returns a large row that is in memory, and otherwise the zero Row. That does not count as a use.
func (m *Memory) Large(r *Part, name []byte) causal.Row {
	if rec := m.Peek(r, name); rec != nil {
		if l := m.slabs.large.of(rec.Value()); l != nil {
			return l.row
		}
	}
	return causal.Row{}
}
