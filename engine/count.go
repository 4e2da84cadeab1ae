package engine

import (
	"container/heap"

	"shoal/engine/format"
	"shoal/engine/rows"
	"shoal/ring"
)

// counts holds the exact counters of one partition. Rows and their bytes are counted as stored; the other counters
// exclude flushed data.
type counts struct {
	rows       int64
	bytes      int64 // size of the rows, as in Stats
	tombstones int64 // rows with tombstones and no value
	data       int64 // bytes of rows with a value, until Expire finds that the last one has expired
	queued     int64 // the earliest time under which counters.due has the partition; 0: none
	values     map[int]int64
	fieldTTLs  byDatabase // hashes with a field that has a TTL
	conflicts  byDatabase

	liveCounts                     // over all databases
	databases  map[int]*liveCounts // per database, except database 0
}

// liveCounts counts the rows that have a visible value.
type liveCounts struct {
	lasting int64 // rows with a value that does not expire

	// Rows whose last value expires: at holds their number for each expiry time after settled. A time whose count fell
	// to zero may stay in the heap for a while.
	expiring int64
	at       map[int64]amount
	times    timeHeap
	settled  int64
	ends     int64 // sum of the expiry times, modulo 2^64
	expired  int64 // rows that expired since the last call of Expired
	freed    int64 // bytes of expired rows that Expire has yet to subtract

	// leaving is an expiry time whose number in at is one too high, or 0. A write removes a row and then adds its
	// successor, usually with the same expiry time, which then costs no access to at or times.
	leaving, leavingBytes int64
}

// amount is a number of rows and their bytes.
type amount struct{ rows, bytes int64 }

func (c *counts) add(s summary, all *counters)    { c.change(s, 1, all) }
func (c *counts) remove(s summary, all *counters) { c.change(s, -1, all) }

func (c *counts) change(s summary, by int64, all *counters) {
	if s.values == 0 && s.tombstones > 0 {
		c.tombstones += by
		all.tombstones.Add(by)
	}
	if s.until > c.settled {
		c.data += by * s.bytes
		all.data += by * s.bytes
		c.queue(s.until, all)
	}
	if s.values > 1 {
		if c.values == nil {
			c.values = map[int]int64{}
		}
		c.values[s.values] += by
		all.siblings(s.values, by)
	}
	if s.fieldTTLs {
		c.fieldTTLs.add(s.database, by)
	}
	if s.conflict {
		c.conflicts.add(s.database, by)
	}
	// A row that is replaced after its expiry counts as expired. A row that arrives already expired does not.
	if s.until != forever && s.until > c.settled && s.until <= all.now() {
		c.expired -= by
	}
	c.count(s.until, by, s.bytes)
	if s.database > 0 && s.until > 0 {
		if c.databases == nil {
			c.databases = map[int]*liveCounts{}
		}
		if c.databases[s.database] == nil {
			c.databases[s.database] = &liveCounts{settled: c.settled}
		}
		c.databases[s.database].count(s.until, by, 0)
	}
}

// byDatabase holds a number of rows for each database. No entry is 0.
type byDatabase map[int]int64

func (m *byDatabase) add(db int, by int64) {
	if *m == nil {
		*m = byDatabase{}
	}
	(*m)[db] += by
	if (*m)[db] == 0 {
		delete(*m, db)
	}
}

// count adjusts the number of rows whose last value expires at until. An until of 0 means that they have no value.
func (c *liveCounts) count(until, by, bytes int64) {
	switch {
	case until == forever:
		c.lasting += by
	case until > c.settled:
		c.expire(until, by, bytes)
	}
}

func (c *liveCounts) expire(at, by, bytes int64) {
	c.expiring += by
	c.ends += at * by
	switch {
	case by == 1 && at == c.leaving && bytes == c.leavingBytes:
		c.leaving = 0
	case by == -1:
		c.applyLeaving()
		c.leaving, c.leavingBytes = at, bytes
	default:
		c.countAt(at, by, bytes)
	}
}

// applyLeaving makes at exact.
func (c *liveCounts) applyLeaving() {
	if c.leaving != 0 {
		c.countAt(c.leaving, -1, c.leavingBytes)
		c.leaving = 0
	}
}

func (c *liveCounts) countAt(at, by, bytes int64) {
	if c.at == nil {
		c.at = map[int64]amount{}
	}
	n, known := c.at[at]
	n = amount{n.rows + by, n.bytes + by*bytes}
	if n.rows == 0 {
		delete(c.at, at)
		return
	}
	c.at[at] = n
	if known {
		return
	}
	if len(c.times) > 2*len(c.at)+64 { // keys whose TTL is extended leave stale times behind
		c.times = c.times[:0]
		for t := range c.at {
			c.times = append(c.times, t)
		}
		heap.Init(&c.times)
		return
	}
	heap.Push(&c.times, at)
}

// live returns the number of rows with a visible value at now. If now goes backwards, the latest time seen applies.
func (c *liveCounts) live(now int64) int64 {
	c.applyLeaving()
	for len(c.times) > 0 && c.times[0] <= now {
		at := heap.Pop(&c.times).(int64)
		n := c.at[at].rows
		c.freed += c.at[at].bytes
		c.expiring, c.ends, c.expired = c.expiring-n, c.ends-n*at, c.expired+n
		delete(c.at, at)
	}
	c.settled = max(c.settled, now)
	return c.lasting + c.expiring
}

// clear resets all counters except those of the stored rows.
func (c *counts) clear(all *counters) {
	all.tombstones.Add(-c.tombstones)
	all.data -= c.data
	for n, keys := range c.values {
		all.siblings(n, -keys)
	}
	*c = counts{rows: c.rows, bytes: c.bytes, liveCounts: liveCounts{settled: c.settled}}
}

type timeHeap []int64

func (h timeHeap) Len() int           { return len(h) }
func (h timeHeap) Less(i, j int) bool { return h[i] < h[j] }
func (h timeHeap) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *timeHeap) Push(x any)        { *h = append(*h, x.(int64)) }
func (h *timeHeap) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}

// Count returns the exact number of keys in a partition that have a visible value at now (unix ms). It does no work per
// key, and expired versions drop out automatically. If now goes backwards, the latest time seen applies.
func (s *reader) Count(p ring.Partition, now int64) int64 {
	if r := s.replicas.of(p); r != nil {
		return r.counts.live(now)
	}
	return 0
}

// CountDatabase returns the exact number of live keys of a database in a partition, how many of them have a TTL, and
// the sum of those TTLs in ms.
func (s *reader) CountDatabase(p ring.Partition, db int, now int64) (keys, expires, left int64) {
	r := s.replicas.of(p)
	if r == nil {
		return 0, 0, 0
	}
	if db > 0 {
		return r.counts.databases[db].keyspace(now)
	}
	keys, expires, left = r.counts.keyspace(now)
	for _, other := range r.counts.databases {
		k, e, l := other.keyspace(now)
		keys, expires, left = keys-k, expires-e, left-l
	}
	return keys, expires, left
}

// CountFieldTTLs returns how many hashes of a database in a partition have a field with a TTL, even an expired one.
func (s *Store) CountFieldTTLs(p ring.Partition, db int) int64 {
	if r := s.replicas.of(p); r != nil {
		return r.counts.fieldTTLs[db]
	}
	return 0
}

// keyspace returns the result of live, the number of rows with a TTL, and the sum of those TTLs in ms.
func (c *liveCounts) keyspace(now int64) (keys, expires, left int64) {
	if c == nil {
		return 0, 0, 0
	}
	keys = c.live(now)
	return keys, c.expiring, c.ends - now*c.expiring
}

// Expired returns how many keys of a partition have expired since the last call, or since Open.
func (s *reader) Expired(p ring.Partition, now int64) int64 {
	r := s.replicas.of(p)
	if r == nil {
		return 0
	}
	r.counts.live(now)
	n := r.counts.expired
	r.counts.expired = 0
	return n
}

// Expire takes the rows whose last value has expired at now (unix ms) out of Data. It visits only the partitions that
// have such rows.
func (s *reader) Expire(now int64) {
	all := &s.stats
	for len(all.due) > 0 && all.due[0].at <= now {
		due := heap.Pop(&all.due).(dueCounts)
		c := due.counts
		if due.at != c.queued {
			continue
		}
		c.live(now)
		c.data -= c.freed
		all.data -= c.freed
		c.freed, c.queued = 0, 0
		if len(c.times) > 0 {
			c.queue(c.times[0], all)
		}
	}
}

// NextExpiry returns a time (unix ms) before which Expire has nothing to do.
func (s *reader) NextExpiry() int64 {
	if len(s.stats.due) == 0 {
		return forever
	}
	return s.stats.due[0].at
}

// queue makes Expire visit the partition at a time, or earlier.
func (c *counts) queue(at int64, all *counters) {
	if at != forever && (c.queued == 0 || at < c.queued) {
		c.queued = at
		heap.Push(&all.due, dueCounts{at, c})
	}
}

type dueCounts struct {
	at     int64
	counts *counts
}

type dueHeap []dueCounts

func (h dueHeap) Len() int           { return len(h) }
func (h dueHeap) Less(i, j int) bool { return h[i].at < h[j].at }
func (h dueHeap) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *dueHeap) Push(x any)        { *h = append(*h, x.(dueCounts)) }
func (h *dueHeap) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}

// Data returns the size in bytes of all rows that hold a live value as of the last Expire, including their names,
// whether in memory or not. A limit on data applies to this number.
func (s *reader) Data() int64 { return s.stats.data }

// CountSlot returns the exact number of keys in a slot that have a visible value at now. It examines all of the
// partition's rows in memory, and reads the slot's remaining rows from the sorted store.
func (s *reader) CountSlot(p ring.Partition, slot ring.Slot, now int64) (n int64, err error) {
	r := s.replicas.of(p)
	if r == nil {
		return 0, nil
	}
	if err := s.writable(); err != nil {
		return 0, err
	}
	count := func(value []byte) {
		if c, err := s.rows.ScratchDecode(value); err == nil {
			if v, _ := r.visible(c, now); v != nil {
				n++
			}
		}
	}
	plain := r.Flushed.IsZero()
	for next := uint64(0); next < rows.AllSlices; {
		var some []rows.Record
		some, next = s.rows.Slice(r.rows, next, 1024)
		for _, rec := range some {
			switch {
			case !rec.Present() || format.SlotOfRow(rec.Name()) != slot:
			case plain && rec.Plain():
				n++
			default:
				count(rec.Value())
			}
		}
	}
	if s.rows.Complete() {
		return n, nil
	}
	prefix := format.AppendSlot(nil, format.SpaceData, p, slot)
	err = s.sorted.Scan(prefix, format.After(prefix), func(name, value []byte, err error) bool {
		if err == nil && s.rows.Peek(r.rows, name) == nil {
			count(value)
		}
		return true
	})
	return n, err
}
