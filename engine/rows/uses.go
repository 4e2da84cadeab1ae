package rows

import (
	"encoding/binary"

	"shoal/internal/wire"
)

// Uses is what is remembered of the use of rows, so that those which are needed least can be found. It is Redis's: 24
// bits a row, in the header of its record, so that a row which has left memory is remembered as one that was not used
// for long.
type Uses uint8

// What can be remembered. NoUses costs nothing.
const (
	NoUses  Uses = iota
	LastUse      // the second of the last one, modulo 2^24
	// how often: 16 bits for the minute of the last one, 8 for a counter that grows ever more slowly and falls by one a
	// minute
	UseRate
)

// uses is what a record says.
type uses uint32

func (r Record) uses() uses { return uses(binary.LittleEndian.Uint32(r[12:]) >> 8) }

func (r Record) setUses(u uses) { r[13], r[14], r[15] = byte(u), byte(u>>8), byte(u>>16) }

// Usage remembers.
type Usage struct {
	kept   Uses
	now    int64 // unix ms, as of the last Maintain
	random uint64

	overlooks bool // see Overlook

	m *Memory
}

// Redis's parameters: lfu-log-factor, lfu-decay-time (minutes), and what a new key begins with.
const (
	rateSlows = 10
	RateFirst = 5
	rateMost  = 255
)

func (x *Usage) seconds() uses { return uses(x.now/1000) & 0xffffff }
func (x *Usage) minutes() uses { return uses(x.now/60_000) & 0xffff }

// first is what a new row begins with.
func (x *Usage) first() uses {
	switch x.kept {
	case LastUse:
		return x.seconds()
	case UseRate:
		return x.minutes()<<8 | RateFirst
	}
	return 0
}

// note notes a use. It writes only what has changed, so that reading does not dirty the processor's cache all the time.
func (x *Usage) note(r Record) {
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

// rate is the counter as it is by now.
func (x *Usage) rate(u uses) int {
	return max(0, int(u&0xff)-int((x.minutes()-u>>8)&0xffff))
}

// idle says how little a row is needed: the more the less.
func (x *Usage) idle(u uses) int64 {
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
	if m.uses.kept != NoUses {
		m.uses.note(rec)
	}
}

// Idle says how little a record is needed: the more the less.
func (m *Memory) Idle(rec Record) int64 { return m.uses.idle(rec.uses()) }

// Usage is what callers ask and say of the use of rows.
func (m *Memory) Usage() *Usage { return &m.uses }

// Remember begins to remember something else. What is known is not translated: it is right when rows have been used for
// a while.
func (x *Usage) Remember(u Uses) { x.kept, x.now = u, x.m.now() }

// Overlook says whether rows that are read from now on are not used by that.
func (x *Usage) Overlook(yes bool) { x.overlooks = yes }

// UseOf is what is remembered of a key: the seconds since its last use, or with UseRate how often it was used, a
// counter of 8 bits. ok is false when nothing is, since the key is not in memory or nothing is remembered.
func (x *Usage) UseOf(ref wire.Ref) (n int, ok bool) {
	rec := x.record(ref)
	switch {
	case rec == nil:
		return 0, false
	case x.kept == UseRate:
		return x.rate(rec.uses()), true
	}
	return int((x.seconds() - rec.uses()) & 0xffffff), true
}

// SetUse makes what UseOf answers n, if something is remembered.
func (x *Usage) SetUse(ref wire.Ref, n int) {
	rec := x.record(ref)
	switch {
	case rec == nil:
	case x.kept == UseRate:
		rec.setUses(x.minutes()<<8 | uses(min(max(0, n), rateMost)))
	default:
		rec.setUses((x.seconds() - uses(min(max(0, n), 0xffffff))) & 0xffffff)
	}
}

// record is the record of a key whose use is remembered, nil: there is none.
func (x *Usage) record(ref wire.Ref) Record {
	r := x.m.part(ref.Partition)
	if r == nil || x.kept == NoUses {
		return nil
	}
	_, i := x.m.look(r, x.m.names.of(ref))
	if i < 0 {
		return nil
	}
	return x.m.slabs.at(r.cells[i].slab, r.cells[i].off)
}
