package rows

import (
	"encoding/binary"

	"shoal/internal/wire"
)

// AccessStat selects the access statistic that is kept per row, to choose rows for eviction. It takes 32 bits of the
// record's header, so a row that has left memory counts as long unused. Those are Redis's 24 bits, and 8 more for the
// time: with whole seconds, a cache that turns over quickly could not tell keys in use from keys that nobody reads.
type AccessStat uint8

// The available statistics. NoAccessStat costs nothing.
const (
	NoAccessStat AccessStat = iota
	LastUse                 // LRU: time of the last use in 256ths of a second, modulo 2^32
	// LFU: 24 bits for the time of the last use in 256ths of a minute, and 8 for a logarithmic counter that decays by
	// one per minute
	UseRate
)

// uses is the statistic stored in a record.
type uses uint32

func (r Record) uses() uses { return uses(binary.LittleEndian.Uint32(r[13:])) }

func (r Record) setUses(u uses) { binary.LittleEndian.PutUint32(r[13:], uint32(u)) }

// useCounter computes the access statistics of records.
type useCounter struct {
	kept   AccessStat
	now    uses // the statistic of a row that is used at this moment, with a counter of 0
	random uint64

	overlooks bool // see Usage.Overlook
}

// Redis's parameters: lfu-log-factor, and the initial and maximum counter. lfu-decay-time is one minute.
const (
	rateSlows = 10
	RateFirst = 5
	rateMost  = 255
)

const maxIdleSeconds = 1<<24 - 1

// setTime takes the time in Unix ms. A small step back is ignored, since all rows that were used meanwhile would look
// the oldest.
func (x *useCounter) setTime(ms int64) {
	now, minute := uses(ms<<8/1000), uses(60<<8)
	if x.kept == UseRate {
		now, minute = uses(ms<<8/60_000)<<8, 1<<16
	}
	if x.now == 0 || x.now-now > minute {
		x.now = now
	}
}

// first returns the initial statistic of a new row.
func (x *useCounter) first() uses {
	switch x.kept {
	case LastUse:
		return x.now
	case UseRate:
		return x.now | RateFirst
	}
	return 0
}

// rewritten returns the statistic of a row that replaces a record. A write is a use also on a replica that has not read
// the row, and a key that was deleted starts anew.
func (x *useCounter) rewritten(old Record) uses {
	if x.kept == UseRate && old.Present() && !old.Deleted() {
		return old.uses()
	}
	return x.first()
}

// note records a use. It writes only if the value changes, so that reads do not keep dirtying cache lines.
func (x *useCounter) note(r Record) {
	if x.overlooks {
		return
	}
	was, is := r.uses(), x.now
	if x.kept == UseRate {
		rate := x.rate(was)
		x.random = x.random*6364136223846793005 + 1442695040888963407
		if rate < rateMost && x.random>>32*uint64(max(0, rate-RateFirst)*rateSlows+1) < 1<<32 {
			rate++
		}
		is |= uses(rate)
	}
	if is != was {
		r.setUses(is)
	}
}

// rate returns the counter after decay.
func (x *useCounter) rate(u uses) int {
	return max(0, int(u&0xff)-int((x.now>>16-u>>16)&0xffff))
}

// idle ranks a row for eviction: higher means less used. Among equal frequencies, that is the longer unused.
func (x *useCounter) idle(u uses) int64 {
	switch x.kept {
	case LastUse:
		return int64(x.now - u)
	case UseRate:
		return int64(rateMost-x.rate(u))<<24 | int64((x.now-u&^0xff)>>8)
	}
	return 0
}

// Use notes that a record was read.
func (m *Memory) Use(rec Record) {
	if m.uses.kept != NoAccessStat {
		m.uses.note(rec)
	}
}

// Idle ranks a record for eviction: higher means less used.
func (m *Memory) Idle(rec Record) int64 { return m.uses.idle(rec.uses()) }

// Usage is a view of a Memory that reads and sets access statistics by key.
type Usage struct {
	counter *useCounter
	m       *Memory
}

// Usage returns the access statistics.
func (m *Memory) Usage() Usage { return Usage{&m.uses, m} }

// SetAccessStat switches to another statistic. Existing values are not converted; they become accurate as rows are
// used.
func (x Usage) SetAccessStat(u AccessStat) {
	if u != x.counter.kept {
		x.counter.kept, x.counter.now = u, 0
	}
	x.counter.setTime(x.m.now())
}

// SetUseTime sets the time of the following uses, in Unix ms. Tend does so too, but rarely while the store is idle.
func (x Usage) SetUseTime(ms int64) {
	if x.counter.kept != NoAccessStat {
		x.counter.setTime(ms)
	}
}

// Overlook sets whether subsequent reads are excluded from the statistics.
func (x Usage) Overlook(yes bool) { x.counter.overlooks = yes }

// UseOf returns a key's statistic: the seconds since its last use or, with UseRate, its 8-bit frequency counter. ok is
// false if the key is not in memory or no statistic is kept.
func (x Usage) UseOf(ref wire.Ref) (n int, ok bool) {
	rec := x.record(ref)
	switch {
	case rec == nil:
		return 0, false
	case x.counter.kept == UseRate:
		return x.counter.rate(rec.uses()), true
	}
	return int((x.counter.now>>8 - rec.uses()>>8) & maxIdleSeconds), true
}

// SetUse sets the value that UseOf returns, if a statistic is kept.
func (x Usage) SetUse(ref wire.Ref, n int) {
	rec := x.record(ref)
	switch {
	case rec == nil:
	case x.counter.kept == UseRate:
		rec.setUses(x.counter.now | uses(min(max(0, n), rateMost)))
	default:
		rec.setUses(x.counter.now - uses(min(max(0, n), maxIdleSeconds))<<8)
	}
}

// record returns the record of a key, or nil if it is not in memory or no statistic is kept.
func (x Usage) record(ref wire.Ref) Record {
	r := x.m.part(ref.Partition)
	if r == nil || x.counter.kept == NoAccessStat {
		return nil
	}
	_, i := x.m.look(r, x.m.names.of(ref))
	if i < 0 {
		return nil
	}
	return x.m.slabs.at(r.cells[i].slab, r.cells[i].off)
}
