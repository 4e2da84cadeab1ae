package resp

import (
	"math/rand/v2"
	"slices"
	"sync"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// mergingDatabase is a database whose keys are in the cluster's partitions, which it may share with other databases.
type mergingDatabase struct{ c *Conn }

func (d mergingDatabase) keyspace() Keyspace { return keyspaceOf(d.c, ring.OneDatabase(d.c.DB())) }

// isForeign reports whether a key belongs to another database.
func (d mergingDatabase) isForeign(k Key) bool {
	db, _ := ring.DatabaseOf(k.Name)
	return db != d.c.DB()
}

// list skips up to maxScanCount keys of other databases that share the slot.
func (d mergingDatabase) list(from, to ring.Cursor, count int) (page Page, res wire.Result) {
	skipped := 0
	page.Next = from
	for end := to; ; {
		more, res := d.keyspace().List(page.Next, end, count)
		if res.Status != wire.OK {
			if page.Next > from {
				res = wire.Result{}
			}
			return page, res
		}
		found, stalled := len(more.Keys), more.Next == page.Next
		own := slices.DeleteFunc(more.Keys, d.isForeign)
		page.Keys, page.Next = append(page.Keys, own...), more.Next
		skipped += found - len(own)
		if found == len(own) || stalled || page.Next >= to || len(page.Keys) >= count || skipped >= maxScanCount {
			return page, res
		}
		count, end = maxScanCount, min(to, ring.CursorAt(page.Next.Slot()+1))
	}
}

// writeKeys collects all matching keys before it replies, because the reply begins with their number.
func (d mergingDatabase) writeKeys(w *Writer, pattern []byte) {
	c := d.c
	s := types.KeyScan{Pattern: pattern}
	var names [][]byte
	before := c.memory.batch
	defer func() {
		c.memory.batch = before
		c.memory.settle()
	}()
	for from, to := scanRange(&s, c.DB()); from < to; {
		page, res := d.list(from, to, maxScanCount)
		if writeFailure(w, res) {
			return
		}
		found, res := filterKeys(c, &s, page.Keys)
		if writeFailure(w, res) {
			return
		}
		names, from = append(names, found...), page.Next
		for _, name := range found {
			c.memory.batch += len(name) + sliceBytes
		}
		switch {
		case c.memory.batch > maxReplyBytes:
			w.Error("ERR the reply of 'keys' is larger than 256 MiB: use SCAN")
			return
		case !c.reserveMemory():
			w.Error(errClientMemory)
			return
		case c.w.Err() != nil:
			return
		}
	}
	w.Array(len(names))
	for _, name := range names {
		w.Bulk(name)
	}
}

const sliceBytes = 24 // of a slice's header

const randomTries = 10 // a sample may be empty, or its keys removed before they are checked

// randomKey samples the cluster. It falls back to a scan, which finds a few keys among many that are deleted, have
// expired or belong to other databases.
func (d mergingDatabase) randomKey() wire.Result {
	for range randomTries {
		page, res := d.c.backend.Sample(d.c.DB())
		if res.Status != wire.OK {
			return res
		}
		if r, done := d.pickKey(page.Keys); done {
			return r
		}
		switch keys, res := d.c.backend.DBSize(d.c.DB()); {
		case res.Status != wire.OK:
			return res
		case keys == 0:
			return wire.Result{Form: types.Null}
		}
	}
	var all types.KeyScan
	for from, to := scanRange(&all, d.c.DB()); from < to; {
		page, res := d.list(from, to, all.Limit())
		if res.Status != wire.OK {
			return res
		}
		if r, done := d.pickKey(page.Keys); done {
			return r
		}
		from = page.Next
	}
	return wire.Result{Form: types.Null}
}

// pickKey returns a random one of the keys that exist in this database, or an error. done is false if none exists.
func (d mergingDatabase) pickKey(keys []Key) (r wire.Result, done bool) {
	names, res := filterKeys(d.c, &types.KeyScan{}, slices.DeleteFunc(keys, d.isForeign))
	if len(names) == 0 {
		return res, res.Status != wire.OK
	}
	return wire.Result{Form: types.Bulk, Value: names[rand.IntN(len(names))]}, true
}

func (d mergingDatabase) conflictRange(s *types.KeyScan) (from, to ring.Cursor) {
	return scanRange(s, d.c.DB())
}

// flush drops the partitions that hold no other database, and removes keys one by one from the others.
func (d mergingDatabase) flush() wire.Result {
	backend := d.keyspace()
	if db := d.c.DB(); db > 0 {
		slot := ring.SlotOfDatabase(db)
		dropped := dropKeys(backend, db, ring.CursorAt(slot), ring.CursorAt(slot+1))
		return dropped.result()
	}
	m := backend.Ring()
	var shared []ring.Partition
	for db := 1; db < ring.Databases; db++ {
		if p := m.PartitionOfSlot(ring.SlotOfDatabase(db)); !slices.Contains(shared, p) {
			shared = append(shared, p)
		}
	}
	var whole flushOutcome
	parts := make([]flushOutcome, len(shared))
	var all sync.WaitGroup
	if len(shared) < m.Q {
		all.Go(func() { whole.add(backend.Flush(shared)) })
	}
	for i, p := range shared {
		first, last := m.SlotRange(p)
		all.Go(func() { parts[i] = dropKeys(backend, 0, ring.CursorAt(first), ring.CursorAt(last+1)) })
	}
	all.Wait()
	for _, part := range parts {
		whole.applied = whole.applied || part.applied
		if part.failed.Status != wire.OK {
			whole.add(part.failed)
		}
	}
	return whole.result()
}

// dropKeys removes the keys of a database in a range of cursors. It stops at the first failure.
func dropKeys(backend Keyspace, db int, from, to ring.Cursor) (o flushOutcome) {
	for from < to {
		page, r := backend.List(from, to, maxScanCount)
		if r.Status != wire.OK {
			o.add(r)
			return o
		}
		from = page.Next
		ops := make([]wire.Op, 0, len(page.Keys))
		for _, k := range page.Keys {
			if is, _ := ring.DatabaseOf(k.Name); is == db {
				ops = append(ops, wire.Op{Code: types.Drop, Key: k.Name})
			}
		}
		for some := range slices.Chunk(ops, batchOps) {
			res := make([]wire.Result, len(some))
			backend.Exec(some, res)
			o.add(res...)
			if o.failed.Status != wire.OK {
				return o
			}
		}
	}
	return o
}
