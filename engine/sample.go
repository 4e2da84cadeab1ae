package engine

import (
	"shoal/engine/format"
	"shoal/engine/rows"
	"shoal/internal/causal"
	"shoal/ring"
)

// Sampled is a row that somebody may do without. Its key is valid during the call.
type Sampled struct {
	Slot  ring.Slot
	Key   []byte
	Until int64 // when its last value expires, unix ms; 0: never
	// how little it is needed, by what Remember says: the more the less. Rows that left memory are needed least
	Idle int64
}

// Lasts reports whether a row has a value that never expires, so that Sample does not take it for an expiring one.
func Lasts(row causal.Row) bool { return summarize(row).until == forever }

// outOfMemory is above every Idle of a row in memory.
const outOfMemory = 1 << 24

// sampleLooks is how many cells, or rows of the sorted store, are looked at for each row that is asked for.
const sampleLooks = 10

// Sample shows up to n rows of a partition that hold a value; with expiring only those that expire. Where it begins to
// look follows from a random number and, for rows that are not in memory, from a random place in the partition: one
// search in the sorted store, if there are any.
func (s *reader) Sample(p ring.Partition, random uint64, from ring.Cursor, n int, expiring bool, show func(Sampled)) {
	r := s.replicas.of(p)
	if r == nil || n <= 0 || s.writable() != nil {
		return
	}
	one := func(name, value []byte, plain bool, idle int64) bool {
		sum := summary{values: 1, until: forever}
		if !plain {
			c, err := s.rows.ScratchDecode(value)
			if err != nil {
				return false
			}
			sum = summarize(r.View(c))
		}
		ref, ok := format.ParseRow(name)
		if !ok || sum.values == 0 || expiring && sum.until == forever {
			return false
		}
		if sum.until == forever {
			sum.until = 0
		}
		show(Sampled{ref.Slot, ref.Key, sum.until, idle})
		return true
	}
	if !s.rows.Complete() && r.counts.rows > int64(r.rows.Len()) {
		found, looks := 0, n*sampleLooks
		err := s.sorted.Scan(format.AppendCursor(nil, p, from), endOf(p), func(name, value []byte, err error) bool {
			if err == nil && s.rows.Peek(r.rows, name) == nil && one(name, value, false, outOfMemory) {
				found++
			}
			looks--
			return found < n && looks > 0
		})
		if err != nil || found > 0 {
			return
		}
	}
	if expiring && len(r.dead.rows) > 0 {
		s.sampleDying(r, random, n, one)
		return
	}
	s.rows.From(r.rows, random>>32, n*sampleLooks, func(rec rows.Record) bool {
		if rec.Present() && !(expiring && rec.Plain()) &&
			one(rec.Name(), rec.Value(), rec.Plain() && r.Flushed.IsZero(), s.rows.Idle(rec)) {
			n--
		}
		return n > 0
	})
}

// sampleDying looks at rows that were noted because they expire: there may be few of them among many others.
func (s *reader) sampleDying(
	r *replica, random uint64, n int, one func(name, value []byte, plain bool, idle int64) bool,
) {
	for looks := min(n*sampleLooks, len(r.dead.rows)); n > 0 && looks > 0; looks-- {
		random = random*6364136223846793005 + 1442695040888963407
		name := []byte(r.dead.rows[random>>32%uint64(len(r.dead.rows))].name)
		if rec := s.rows.Peek(r.rows, name); rec.Present() && one(name, rec.Value(), false, s.rows.Idle(rec)) {
			n--
		}
	}
}
