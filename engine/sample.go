package engine

import (
	"math"

	"shoal/engine/format"
	"shoal/engine/rows"
	"shoal/internal/causal"
	"shoal/ring"
)

// Sampler finds keys at random, for eviction and RANDOMKEY. Its costs do not depend on the number of keys.
type Sampler struct{ s *reader }

// Sampler returns the store's Sampler.
func (s *reader) Sampler() Sampler { return Sampler{s} }

// Sampled is a candidate for eviction. Its key is valid during the call.
type Sampled struct {
	Slot  ring.Slot
	Key   []byte
	Bytes int64 // its part of Data
	Until int64 // when its last value expires, unix ms; 0: never
	Idle  int64 // ranks the row by the statistic chosen with SetAccessStat: higher means less used
}

// NeverExpires reports whether a row has a value that never expires, in which case Sample does not treat it as
// expiring.
func NeverExpires(row causal.Row) bool { return summarize(row).until == forever }

// NotInMemory is the Idle of a row that has left memory. It exceeds that of every other row.
const NotInMemory = 1 << 40

// sampleLooks is how many cells, or rows of the sorted store, are examined per requested row.
const sampleLooks = 10

// Bytes returns a partition's part of Data.
func (x Sampler) Bytes(p ring.Partition) int64 {
	if r := x.s.replicas.of(p); r != nil {
		return r.counts.data
	}
	return 0
}

// Keys returns the number of a partition's live keys at now (unix ms), or only of those that expire.
func (x Sampler) Keys(p ring.Partition, now int64, expiring bool) int64 {
	r := x.s.replicas.of(p)
	if r == nil {
		return 0
	}
	x.s.stats.settle(now)
	if !expiring {
		return r.counts.live()
	}
	return r.counts.expiring
}

// Sample calls show with up to n live keys of a partition; if expiring is set, only with keys that expire. If some rows
// are not in memory, it first searches the sorted store for them. from must be a random cursor of the partition.
func (x Sampler) Sample(p ring.Partition, from ring.Cursor, now int64, n int, expiring bool, show func(Sampled)) {
	d, ok := x.draw(p, from, now, n)
	if !ok {
		return
	}
	d.expiring, d.frees = expiring, true
	diskFirst := d.notInMemory() > 0
	if diskFirst {
		d.searchDisk(d.weighDatabases(from), show)
		if d.wanted < n {
			return
		}
	}
	d.searchMemory(n*sampleLooks, show)
	if expiring && d.wanted > 0 {
		d.searchDying(show)
	}
	if d.wanted == n && !diskFirst && !x.s.rows.Complete() {
		d.searchDisk(d.weighDatabases(from), show)
	}
}

const (
	randomChoices = 8         // RandomKey chooses among this many neighbors, which evens out the gaps between them
	randomReach   = 256 << 10 // of the sorted store that it examines, roughly
	randomLooks   = 512       // cells that it examines
)

// RandomKey returns a live key of a database in a partition. It returns nil if such keys are too rare among the
// partition's rows to be found by chance. from must be a random cursor of the partition, in the database's slot if it
// has one.
func (x Sampler) RandomKey(p ring.Partition, from ring.Cursor, db int, now int64) (key []byte) {
	d, ok := x.draw(p, from, now, randomChoices)
	if !ok {
		return nil
	}
	d.database, d.diskBytes = db, randomReach
	seen := uint64(0)
	choose := func(s Sampled) {
		seen++
		if d.next()%seen == 0 {
			key = append([]byte{}, s.Key...) // not nil, even for the empty key
		}
	}
	onDisk := d.notInMemory()
	diskFirst := onDisk > 0 && int64(d.next()%uint64(d.r.counts.rows)) < onDisk
	if diskFirst {
		d.searchDisk(from, choose)
	}
	if key == nil {
		d.searchMemory(randomLooks, choose)
	}
	if key == nil && !diskFirst && !x.s.rows.Complete() {
		d.searchDisk(from, choose)
	}
	return key
}

// anyDatabase matches the keys of all databases.
const anyDatabase = -1

// draw is one search for random keys.
type draw struct {
	s      *reader
	r      *replica
	p      ring.Partition
	random uint64
	now    int64

	wanted    int // keys that have yet to be found
	expiring  bool
	frees     bool // only keys whose eviction would reduce Data
	database  int
	diskBytes int // that searchDisk may still examine
}

func (x Sampler) draw(p ring.Partition, from ring.Cursor, now int64, n int) (d draw, ok bool) {
	d = draw{s: x.s, r: x.s.replicas.of(p), p: p, random: uint64(from), now: now, wanted: n, database: anyDatabase}
	d.diskBytes = math.MaxInt
	return d, d.r != nil && n > 0 && x.s.writable() == nil
}

// next returns 32 pseudo-random bits.
func (d *draw) next() uint64 {
	d.random = d.random*6364136223846793005 + 1442695040888963407
	return d.random >> 32
}

// notInMemory estimates the number of the partition's rows that only the sorted store has. It may be too low,
// because memory also has records of absent rows.
func (d *draw) notInMemory() int64 {
	if d.s.rows.Complete() {
		return 0
	}
	return d.r.counts.rows - int64(d.r.rows.Present())
}

// weighDatabases moves a cursor into the slot of a database other than 0, as often as that database's share of the
// partition's keys.
func (d *draw) weighDatabases(from ring.Cursor) ring.Cursor {
	at := int64(d.next() % uint64(max(1, d.r.counts.live())))
	for db := 1; db < ring.Databases; db++ {
		keys, _, _ := d.r.counts.databases[db].keyspace(d.now)
		at -= keys
		if at < 0 {
			return inSlot(ring.SlotOfDatabase(db), from)
		}
	}
	return from
}

// inSlot returns the cursor that has the same position in another slot.
func inSlot(slot ring.Slot, at ring.Cursor) ring.Cursor {
	return ring.CursorAt(slot) | ring.Cursor(at.Hash())
}

// searchDisk shows rows that are not in memory, from a cursor on and around the end of the partition. If the cursor's
// slot has no more rows, it moves to the same position in the next slot that has some. That slot may hold millions,
// and would otherwise always show its first.
func (d *draw) searchDisk(from ring.Cursor, show func(Sampled)) {
	looks, moved := d.wanted*sampleLooks, false
	scan := func(at ring.Cursor, end []byte) {
		// After an error, the caller has fewer keys. Reading them reports it.
		_ = d.s.sorted.Scan(format.AppendCursor(nil, d.p, at), end, func(name, value []byte, err error) bool {
			if slot := format.SlotOfRow(name); !moved && slot != from.Slot() {
				from, moved = inSlot(slot, from), true
				return false
			}
			moved, looks = true, looks-1
			if err == nil && d.s.rows.Peek(d.r.rows, name) == nil {
				d.offer(name, d.summarize(name, value), NotInMemory, show)
			}
			d.diskBytes -= len(name) + len(value)
			if d.diskBytes <= 0 {
				looks = 0
			}
			return d.wanted > 0 && looks > 0
		})
	}
	for range 2 {
		start := from
		scan(start, endOf(d.p))
		if from == start && d.wanted > 0 && looks > 0 {
			scan(0, format.AppendCursor(nil, d.p, start))
		}
		if from == start {
			return
		}
	}
}

// searchMemory shows the rows of some consecutive cells.
func (d *draw) searchMemory(cells int, show func(Sampled)) {
	d.s.rows.From(d.r.rows, d.next(), cells, func(rec rows.Record) bool {
		if rec.Present() && !rec.Deleted() && !(d.expiring && rec.Plain()) {
			d.offerRecord(rec, show)
		}
		return d.wanted > 0
	})
}

// searchDying shows candidates for garbage collection, because expiring rows may be rare among all rows.
func (d *draw) searchDying(show func(Sampled)) {
	dying := d.r.dead.rows
	for looks := min(d.wanted*sampleLooks, len(dying)); d.wanted > 0 && looks > 0; looks-- {
		if rec := d.s.rows.Peek(d.r.rows, []byte(dying[d.next()%uint64(len(dying))].name)); rec.Present() {
			d.offerRecord(rec, show)
		}
	}
}

func (d *draw) offerRecord(rec rows.Record, show func(Sampled)) {
	if rec.Plain() && d.r.Flushed.IsZero() {
		d.offer(rec.Name(), plain(rec.Name(), len(rec.EncodedRow())), d.s.rows.Idle(rec), show)
	} else {
		d.offer(rec.Name(), d.summarize(rec.Name(), rec.Value()), d.s.rows.Idle(rec), show)
	}
}

// summarize returns the zero summary for an unreadable row.
func (d *draw) summarize(name, value []byte) summary {
	row, err := d.s.rows.ScratchDecode(value)
	if err != nil {
		return summary{}
	}
	return d.r.summarize(name, row, rows.StoredSize(row, value))
}

// offer shows a row if it is wanted.
func (d *draw) offer(name []byte, sum summary, idle int64, show func(Sampled)) {
	if sum.until <= d.now || d.frees && sum.dataUntil() <= d.now || d.expiring && sum.until == forever ||
		d.database != anyDatabase && sum.database != d.database {
		return
	}
	ref, ok := format.ParseRowInto(d.s.scratch.key[:0], name)
	if !ok {
		return
	}
	if sum.until == forever {
		sum.until = 0
	}
	d.s.scratch.key = ref.Key
	d.wanted--
	show(Sampled{Slot: ref.Slot, Key: ref.Key, Bytes: sum.bytes, Until: sum.until, Idle: idle})
}
