package backup

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"shoal/internal/snapshot"
	"shoal/internal/tool/room"
)

// Checked is what a restore has found in the cluster after its last write.
type Checked struct {
	Missing Absent
	Evicted int64 // keys, of the backup or not, that the cluster evicted during the restore
	// These say why Missing or Evicted may be too low. They are nil after a complete check.
	KeysUnchecked, MemoryUnchecked error
}

// MayLackKeys reports whether a key is missing, or keys were evicted and could not be looked up.
func (c Checked) MayLackKeys() bool {
	return c.Missing.Keys > 0 || c.Evicted > 0 && c.KeysUnchecked != nil
}

// roomError means that the keys do not fit under the cluster's maxmemory.
type roomError struct{ error }

// LacksRoom reports whether a restore was refused before its first write, because of the cluster's maxmemory.
func LacksRoom(err error) bool { return errors.As(err, new(roomError)) }

// IsOutOfMemory reports whether a node has refused a write because of its maxmemory.
func IsOutOfMemory(err error) bool { return hasCode(err, "OOM") && !lacksClientMemory(err) }

// checkRoom fails if the keys that the restore would add do not fit. It reads the files only if their whole content
// would not.
func (r *restorer) checkRoom(ctx context.Context, memory room.Reading, partitions []Partition) error {
	var most int64
	for _, p := range partitions {
		most += p.RawBytes
	}
	if r.IgnoreMaxMemory || memory.Fits(most) == nil {
		return nil
	}
	added, err := r.findAbsent(ctx, "Measuring", partitions)
	if hasCode(err, "NOPERM") { // any key may be new
		var all absentCounter
		err = r.eachBatch(ctx, "Measuring", partitions, func(_ context.Context, b batch) error {
			all.add(b.entries)
			return nil
		})
		added = all.total
	}
	if err != nil {
		return err
	}
	if err := memory.Fits(added.Bytes); err != nil {
		return roomError{err}
	}
	return nil
}

// checkTarget counts the evictions since a reading, and then looks up every selected key.
func (r *restorer) checkTarget(ctx context.Context, before room.Reading, partitions []Partition) (err error) {
	c := &r.report.Checked
	c.Evicted, c.MemoryUnchecked = before.Evicted(ctx)
	if before.Unchecked != nil {
		c.MemoryUnchecked = before.Unchecked
	}
	c.Missing, err = r.findAbsent(ctx, "Looking up", partitions)
	switch {
	case hasCode(err, "NOPERM"):
		c.KeysUnchecked = errors.New("the user may not run EXISTS on them (allow it with +exists)")
	case err != nil:
		return fmt.Errorf("the keys are written, but cannot be looked up: %w", err)
	}
	return nil
}

// findAbsent looks up the selected keys in the cluster, except those that were left out.
func (r *restorer) findAbsent(ctx context.Context, task string, partitions []Partition) (Absent, error) {
	var absent absentCounter
	err := r.eachBatch(ctx, task, partitions, func(ctx context.Context, b batch) error {
		entries, err := r.cluster.lacks(ctx, b)
		absent.add(slices.DeleteFunc(entries, func(e snapshot.Entry) bool { return r.isLeftOut(b.db, e.Key) }))
		return err
	})
	return absent.total, err
}
