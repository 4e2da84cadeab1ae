package rows

import (
	"encoding/binary"

	"shoal/internal/wire"
)

// AccessStat selects the access statistic that is kept per row, to choose rows for eviction. As in Redis, it takes 24
// bits per row. They are in the record's header, so a row that has left memory counts as long unused.
type AccessStat uint8

// The available statistics. NoAccessStat costs nothing.
const (
	NoAccessStat AccessStat = iota
	LastUse                 // LRU: time of the last use in seconds, modulo 2^24
	// LFU: 16 bits for the minute of the last use, and 8 for a logarithmic counter that decays by one per minute
	UseRate
)

// uses is the statistic stored in a record.
type uses uint32

func (r Record) uses() uses { return uses(binary.LittleEndian.Uint32(r[12:]) >> 8) }

func (r Record) setUses(u uses) { r[13], r[14], r[15] = byte(u), byte(u>>8), byte(u>>16) }

// useCounter computes the access statistics of records.
type useCounter struct {
	kept   AccessStat
	now    int64 // unix ms, as of the last Maintain
	random uint64

	overlooks bool // see Usage.Overlook
}

// Redis's parameters: lfu-log-factor, and the initial and maximum counter. lfu-decay-time is one minute.
const (
	rateSlows = 10
	RateFirst = 5
	rateMost  = 255
)

func (x *useCounter) seconds() uses { return uses(x.now/1000) & 0xffffff }
func (x *useCounter) minutes() uses { return uses(x.now/60_000) & 0xffff }

// first returns the initial statistic of a new row.
func (x *useCounter) first() uses {
	switch x.kept {
	case LastUse:
		return x.seconds()
	case UseRate:
		return x.minutes()<<8 | RateFirst
	}
	return 0
}

// note records a use. It writes only if the value changes, so that reads do not keep dirtying cache lines.
func (x *useCounter) note(r Record) {
	if x.overlooks {
		return
	}
	was, is := r.uses(), x.seconds()
	if x.kept == UseRate {
		rate := x.rate(was)
		x.random = x.random*6364136223846793005 + 1442695040888963407
		if rate < rateMost && x.random>>32*uint64(max(0, rate-RateFirst)*rateSlows+1) < 1<<32 {
			rate++
		}
		is = x.minutes()<<8 | uses(rate)
	}
	if is != was {
		r.setUses(is)
	}
}

// rate returns the counter after decay.
func (x *useCounter) rate(u uses) int {
	return max(0, int(u&0xff)-int((x.minutes()-u>>8)&0xffff))
}

// idle ranks a row for eviction: higher means less used.
func (x *useCounter) idle(u uses) int64 {
	switch x.kept {
	case LastUse:
		return int64((x.seconds() - u) & 0xffffff)
	case UseRate:
		return int64(rateMost - x.rate(u))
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
func (x Usage) SetAccessStat(u AccessStat) { x.counter.kept, x.counter.now = u, x.m.now() }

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
	return int((x.counter.seconds() - rec.uses()) & 0xffffff), true
}

// SetUse sets the value that UseOf returns, if a statistic is kept.
func (x Usage) SetUse(ref wire.Ref, n int) {
	rec := x.record(ref)
	switch {
	case rec == nil:
	case x.counter.kept == UseRate:
		rec.setUses(x.counter.minutes()<<8 | uses(min(max(0, n), rateMost)))
	default:
		rec.setUses((x.counter.seconds() - uses(min(max(0, n), 0xffffff))) & 0xffffff)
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
