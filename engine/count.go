package engine

import (
	"shoal/engine/expiries"
	"shoal/engine/format"
	"shoal/engine/rows"
	"shoal/ring"
)

// counts holds the exact counters of one partition. Rows and their bytes are counted as stored; the other counters
// exclude flushed data.
//
// A row that expires is counted until the store's timeline reaches its deadline. The timeline has the rows of each
// counts under an account. Counts that are cleared give up their account, which voids its entries.
type counts struct {
	rows       int64
	bytes      int64   // size of the rows, as in Stats
	data       int64   // bytes of rows with a live value
	inert      int64   // rows that never have anything to garbage-collect
	next       *counts // a recount in progress, which gets every change too; nil: none
	liveCounts         // over all databases

	account uint64 // 0: none yet
	floor   int64  // rows that expire up to this time are not counted; see rewind
	expired int64  // rows that expired since the last call of Expired

	tombstones int64 // rows with tombstones and no value
	values     map[int]int64
	fieldTTLs  byDatabase // hashes with a field that has a TTL
	conflicts  byDatabase
	databases  map[int]*liveCounts // per database, except database 0

	hidden bool // it is the next of another, and not a part of the store's totals
	stale  bool // it may differ from the rows, and is to be counted again
	wrong  bool // it is stale by a whole corrupt block, so clients are not told it
}

// liveCounts counts the rows that have a visible value.
type liveCounts struct {
	lasting  int64 // rows with a value that does not expire
	expiring int64 // rows whose last value expires
	ends     int64 // sum of their expiry times, modulo 2^64
}

func (c *counts) add(s summary, all *counters)    { c.change(s, 1, all) }
func (c *counts) remove(s summary, all *counters) { c.change(s, -1, all) }

func (c *counts) change(s summary, by int64, all *counters) {
	if c.next != nil {
		c.next.change(s, by, all)
	}
	if s.inert {
		c.inert += by
	}
	if s.values == 0 && s.tombstones > 0 {
		c.countTombstones(by, all)
	}
	if s.values > 1 {
		c.countValues(s.values, by, all)
	}
	if s.fieldTTLs {
		c.fieldTTLs.add(s.database, by)
	}
	if s.conflict {
		c.conflicts.add(s.database, by)
	}
	bytes := by * s.bytes
	if s.emptyAt != 0 { // its key is counted until the fields are removed, and has no TTL of theirs
		c.countUntil(s.database, s.emptyAt, 0, bytes, all)
		bytes = 0
	}
	c.countUntil(s.database, s.until, by, bytes, all)
}

// countUntil adds rows of a database, and bytes, until a time. If that has passed, it does nothing.
func (c *counts) countUntil(db int, until, rows, bytes int64, all *counters) {
	if until == forever || c.schedule(db, until, rows, bytes, all) {
		c.countLive(db, until, rows, bytes, all)
	}
}

// schedule enters a deadline into the timeline. It returns false if that has passed.
func (c *counts) schedule(db int, until, rows, bytes int64, all *counters) bool {
	if until <= max(all.settled, c.floor) {
		return false
	}
	// A row that is replaced after its expiry counts as expired. A row that arrives already expired does not.
	if until <= all.now() {
		c.expired -= rows
	}
	if c.account == 0 {
		all.lastAccount++
		c.account = all.lastAccount
		all.accounts[c.account] = c
	}
	account := c.account<<expiries.SubaccountBits | uint64(db)
	all.timeline.Add(expiries.Change{At: until, Account: account, Rows: rows, Bytes: bytes})
	return true
}

// countLive adds live rows of a database, whose last value expires at until, and their bytes.
func (c *counts) countLive(db int, until, rows, bytes int64, all *counters) {
	c.data += bytes
	if !c.hidden {
		all.data += bytes
	}
	c.count(until, rows)
	if db > 0 {
		c.database(db).count(until, rows)
	}
}

func (c *counts) database(db int) *liveCounts {
	if c.databases == nil {
		c.databases = map[int]*liveCounts{}
	}
	x := c.databases[db]
	if x == nil {
		x = &liveCounts{}
		c.databases[db] = x
	}
	return x
}

func (c *counts) countTombstones(by int64, all *counters) {
	c.tombstones += by
	if !c.hidden {
		all.tombstones.Add(by)
	}
}

func (c *counts) countValues(values int, by int64, all *counters) {
	if c.values == nil {
		c.values = map[int]int64{}
	}
	c.values[values] += by
	if !c.hidden {
		all.siblings(values, by)
	}
}

// resize adds stored rows and their bytes.
func (c *counts) resize(rows, bytes int64, all *counters) {
	if c.next != nil {
		c.next.resize(rows, bytes, all)
	}
	c.rows += rows
	c.bytes += bytes
	if c.hidden {
		return
	}
	if rows != 0 {
		all.rows.Add(rows)
	}
	all.bytes.Add(bytes)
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

func (c *liveCounts) count(until, by int64) {
	if until == forever {
		c.lasting += by
		return
	}
	c.expiring += by
	c.ends += until * by
}

// live returns the number of rows with a visible value, as of the last call of settle.
func (c *liveCounts) live() int64 { return c.lasting + c.expiring }

// keyspace returns the result of live, the number of rows with a TTL, and the sum of those TTLs at now, in ms.
func (c *liveCounts) keyspace(now int64) (keys, expires, left int64) {
	if c == nil {
		return 0, 0, 0
	}
	return c.live(), c.expiring, c.ends - now*c.expiring
}

// clear resets all counters except those of the stored rows.
func (c *counts) clear(all *counters) {
	c.replace(counts{rows: c.rows, bytes: c.bytes, stale: c.stale, wrong: c.wrong}, all)
}

// replace puts other counts in the place of these, also in the totals, and ends a recount.
func (c *counts) replace(other counts, all *counters) {
	c.endRecount(all)
	delete(all.accounts, c.account)
	all.include(c, -1)
	*c = other
	c.hidden = false
	all.include(c, 1)
	if c.account != 0 {
		all.accounts[c.account] = c
	}
}

func (c *counts) endRecount(all *counters) {
	if c.next != nil {
		delete(all.accounts, c.next.account)
		c.next = nil
	}
}

// doubt records that the rows have changed by an unknown amount.
func (c *counts) doubt() {
	c.stale = true
	if c.next != nil {
		c.next.stale = true
	}
}

// include adds a partition's counts to the totals, or subtracts them if sign is -1.
func (all *counters) include(c *counts, sign int64) {
	all.rows.Add(sign * c.rows)
	all.bytes.Add(sign * c.bytes)
	all.tombstones.Add(sign * c.tombstones)
	all.data += sign * c.data
	for n, keys := range c.values {
		all.siblings(n, sign*keys)
	}
}

// clockSlack is how far the time of a count may be ahead of Options.Now, in ms. A strong database has its leader's
// time. Without a limit, one wrong clock would expire the keys of all partitions.
const clockSlack = 1000

// settle takes the rows that have expired at now out of all counts. If now goes backwards, the latest time applies.
func (all *counters) settle(now int64) {
	if now <= all.settled {
		return
	}
	all.settled = max(all.settled, min(now, all.now()+clockSlack))
	all.timeline.Advance(all.settled, all.expire)
}

func (all *counters) expire(x expiries.Change) {
	if c := all.accounts[x.Account>>expiries.SubaccountBits]; c != nil {
		c.expired += x.Rows
		c.countLive(int(x.Account%ring.Databases), x.At, -x.Rows, -x.Bytes, all)
	}
}

// Expire takes the rows whose last value has expired at now (unix ms) out of Data. Its cost is proportional to the
// number of deadlines that have passed.
func (s *reader) Expire(now int64) { s.stats.settle(now) }

// NextExpiry returns a time (unix ms) before which Expire has nothing to do.
func (s *reader) NextExpiry() int64 { return s.stats.timeline.Next() }

// Count returns the exact number of keys in a partition that have a visible value at now (unix ms). It does no work per
// key, and expired versions drop out automatically. If now goes backwards, the latest time seen applies.
func (s *reader) Count(p ring.Partition, now int64) int64 {
	s.stats.settle(now)
	if r := s.replicas.of(p); r != nil {
		return r.counts.live()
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
	s.stats.settle(now)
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

// Expired returns how many keys of a partition have expired since the last call, or since Open.
func (s *reader) Expired(p ring.Partition, now int64) int64 {
	r := s.replicas.of(p)
	if r == nil {
		return 0
	}
	s.stats.settle(now)
	n := r.counts.expired
	r.counts.expired = 0
	return n
}

// Data returns the size in bytes of all rows that hold a live value as of the last Expire, including their names,
// whether in memory or not. A hash whose fields have all expired holds none. A limit on data applies to this number.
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
	for next := (rows.Position{}); !next.Done(); {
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
