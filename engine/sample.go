package engine

import (
	"shoal/engine/format"
	"shoal/engine/rows"
	"shoal/internal/causal"
	"shoal/ring"
)

// Sampled is a candidate for eviction. Its key is valid during the call.
type Sampled struct {
	Slot  ring.Slot
	Key   []byte
	Until int64 // when its last value expires, unix ms; 0: never
	// Idle ranks the row by the statistic chosen with SetAccessStat: higher means less used. Rows that are not in
	// memory rank highest.
	Idle int64
}

// NeverExpires reports whether a row has a value that never expires, in which case Sample does not treat it as
// expiring.
func NeverExpires(row causal.Row) bool { return summarize(row).until == forever }

// outOfMemory exceeds the Idle of every row in memory.
const outOfMemory = 1 << 24

// sampleLooks is how many cells, or rows of the sorted store, are examined per requested row.
const sampleLooks = 10

// Sample calls show with up to n rows of a partition that hold a value; if expiring is set, only with rows that expire.
// random selects where it starts in memory. If some rows are not in memory, it first does one search in the sorted
// store, starting at the random cursor from.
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

// sampleDying samples the candidates for garbage collection, because expiring rows may be rare among all rows.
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
