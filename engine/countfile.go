package engine

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math"
	"slices"

	"shoal/engine/expiries"
	"shoal/engine/wal"
	"shoal/internal/binread"
	"shoal/ring"
)

// The counts are saved with the timeline (engine/expiries), as of one record of the log. Open takes them when its
// replay has passed that record, and counts the later records as a write does: by the row that each replaces.
//
// That needs the rows as they were at the saved record. Pebble and the log yield every state from the mark's Needs on,
// and no earlier one. So the counts are saved before each checkpoint is ingested, and Open refuses those from before
// Needs. It also refuses, and removes, those of a record that the log has lost, because its number will be used again.
// Refused, missing or corrupt counts cost a scan and are otherwise harmless.
//
// The note of the timeline consists of varints:
//
//	version, sequence of the record, settled time, last account, number of partitions
//	per partition: number, 1 when a sweep goes on, the numbers of counts.scalars,
//	  and as a number of entries and the entries: rows by their number of values; hashes with field TTLs by
//	  database; keys in conflict by database; live counts by database
//
// A partition whose counts are stale is left out, and Open scans it.
const (
	countsDir = "expiries"
	// countsVersion must be raised whenever a row gets another summary.
	countsVersion = 2
	// oldCountsFile is where earlier releases save the counts at a clean stop.
	oldCountsFile = "counts"
)

// scanAtMost is the number of rows in a directory up to which Open scans. A store with at most its share of them saves
// no counts. The scan loads a small store into memory at once, and the store then knows every row that exists.
const scanAtMost = 500_000

// Between checkpoints, the counts are saved after saveWork rows and dots, which limits the rows that Open looks up.
const (
	saveWork  = 128 << 10
	saveEvery = 1000 // ms, at least
)

var errCounts = errors.New("malformed key counts")

// countSaving decides when the counts are saved.
type countSaving struct {
	work   int   // rows and dots since the last time
	wanted bool  // Open would have to scan some rows
	at     int64 // the last time, unix ms
}

// newTimeline returns the timeline of an opening store.
func (s *base) newTimeline() *expiries.Timeline {
	return expiries.New(expiries.Config{
		FS: s.fs, Dir: s.id.countsPath(s.fs, s.opt.Dir), HeapChanges: s.opt.heapChanges,
		Accounts: s.stats.accountsInUse, Room: s.wal.CheckSpace, Prepare: s.wal.Sync, Lost: s.lostExpiries,
		Failed: func(err error) {
			if _, due := s.stats.failureLog.Due(failureLogEvery); due {
				s.log.Warn("cannot write the key counts; a start may have to count all rows", "error", err)
			}
		},
	})
}

func (all *counters) accountsInUse() map[uint64]bool {
	out := make(map[uint64]bool, len(all.accounts))
	for account := range all.accounts {
		out[account] = true
	}
	return out
}

// tendCounts advances the timeline's background work, and saves the counts if that is due. No tick may be in progress.
func (s *checkpoints) tendCounts() {
	x, timeline := &s.saving, s.stats.timeline
	timeline.Tend()
	if x.work < saveWork && !x.wanted && !timeline.HasRetired() || timeline.Saving() {
		return
	}
	if now := s.opt.Now(); now >= x.at+saveEvery || now < x.at {
		s.stageCounts()
		timeline.WriteStagedSoon()
	}
}

// saveCounts durably replaces or removes the saved counts.
func (s *checkpoints) saveCounts() error {
	s.stageCounts()
	return s.stats.timeline.WriteStaged()
}

// stageCounts takes the counts as of the last record, for the timeline to save.
func (s *checkpoints) stageCounts() {
	s.saving = countSaving{at: s.opt.Now()}
	timeline := s.stats.timeline
	if !s.stats.anyExpires() { // the timeline has only void entries, and those that cancel each other
		timeline.Clear()
	}
	if s.stats.rows.Load()*int64(s.id.count) <= s.opt.scanAtMost || s.tick.Len() > 0 {
		timeline.Stage(nil)
		return
	}
	saved := savedCounts{seq: s.wal.Seq(), settled: s.stats.settled, lastAccount: s.stats.lastAccount}
	holes := s.sorted.Holes.Spans()
	for p, r := range s.replicas.all() {
		if !r.gone && !r.counts.stale && !hasHole(holes, p) {
			saved.partitions = append(saved.partitions, savedPartition{p, s.sweepsPartition(p) == 1, r.counts})
		}
	}
	timeline.Stage(saved.append(nil))
}

// anyExpires reports whether a counted row may still expire.
func (all *counters) anyExpires() bool {
	for _, c := range all.accounts {
		if c.expiring != 0 || len(c.fieldTTLs) > 0 || c.stale || c.hidden {
			return true
		}
	}
	return false
}

// savedCounts is the note of the timeline.
type savedCounts struct {
	seq         uint64
	settled     int64
	lastAccount uint64
	partitions  []savedPartition
}

type savedPartition struct {
	p      ring.Partition
	sweeps bool
	counts counts
}

func appendNumbers(b []byte, numbers ...int64) []byte {
	for _, n := range numbers {
		b = binary.AppendVarint(b, n)
	}
	return b
}

func (x *savedCounts) append(b []byte) []byte {
	b = appendNumbers(b, countsVersion, int64(x.seq), x.settled, int64(x.lastAccount))
	b = binary.AppendUvarint(b, uint64(len(x.partitions)))
	for i := range x.partitions {
		p, sweeps := &x.partitions[i], byte(0)
		if p.sweeps {
			sweeps = 1
		}
		b = p.counts.append(append(binary.AppendUvarint(b, uint64(p.p)), sweeps))
	}
	return b
}

func (c *counts) scalars() []*int64 {
	return append(c.liveCounts.scalars(), &c.rows, &c.bytes, &c.data, &c.inert, &c.tombstones)
}

func (c *liveCounts) scalars() []*int64 { return []*int64{&c.lasting, &c.expiring, &c.ends} }

func appendScalars(b []byte, scalars []*int64) []byte {
	for _, n := range scalars {
		b = binary.AppendVarint(b, *n)
	}
	return b
}

func (c *counts) append(b []byte) []byte {
	b = appendScalars(binary.AppendUvarint(b, c.account), c.scalars())
	for _, m := range []map[int]int64{c.values, c.fieldTTLs, c.conflicts} {
		b = binary.AppendUvarint(b, uint64(len(m)))
		for _, key := range slices.Sorted(maps.Keys(m)) {
			b = binary.AppendVarint(binary.AppendUvarint(b, uint64(key)), m[key])
		}
	}
	b = binary.AppendUvarint(b, uint64(len(c.databases)))
	for _, db := range slices.Sorted(maps.Keys(c.databases)) {
		b = appendScalars(binary.AppendUvarint(b, uint64(db)), c.databases[db].scalars())
	}
	return b
}

// minItemBytes is the size of the smallest item of any list in the note: a pair of numbers.
const minItemBytes = 2

func decodeCounts(b []byte) (*savedCounts, error) {
	r := binread.New(b)
	if version := r.Varint(); version != countsVersion {
		return nil, fmt.Errorf("key counts of version %d, but this release reads %d", version, countsVersion)
	}
	out := &savedCounts{seq: uint64(r.Varint()), settled: r.Varint(), lastAccount: uint64(r.Varint())}
	for range r.Count(minItemBytes) {
		p := savedPartition{p: ring.Partition(r.UvarintUpTo(math.MaxUint16)), sweeps: r.Bool()}
		p.counts.read(r)
		out.partitions = append(out.partitions, p)
	}
	if !r.Done() {
		return nil, errCounts
	}
	return out, nil
}

func readScalars(r *binread.Reader, scalars []*int64) {
	for _, n := range scalars {
		*n = r.Varint()
	}
}

func (c *counts) read(r *binread.Reader) {
	c.account = r.Uvarint()
	readScalars(r, c.scalars())
	for _, m := range []*byDatabase{(*byDatabase)(&c.values), &c.fieldTTLs, &c.conflicts} {
		for range r.Count(minItemBytes) {
			m.add(int(r.UvarintUpTo(math.MaxInt32)), r.Varint())
		}
	}
	for range r.Count(minItemBytes) {
		readScalars(r, c.database(int(r.UvarintUpTo(ring.Databases-1))).scalars())
	}
}

// forgetCounts removes the saved counts of all stores, after a run that may not have kept them valid.
func (s *shared) forgetCounts(dir string, logs []storeID) error {
	if err := s.fs.Remove(s.fs.PathJoin(dir, oldCountsFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, id := range append(slices.Clone(logs), soleStore) {
		err := expiries.New(expiries.Config{FS: s.fs, Dir: id.countsPath(s.fs, dir)}).Forget()
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// loadCounts reads the saved counts, if they are usable with a mark.
func (s *opening) loadCounts(m wal.Mark) {
	note, err := s.stats.timeline.Load()
	if err == nil && note != nil {
		s.saved, err = decodeCounts(note)
	}
	if err != nil {
		s.log.Warn("saved key counts are unusable; recounting all rows", "error", err)
	}
	if s.saved != nil && (!m.Exact || s.saved.seq < m.Needs) {
		s.saved = nil
	}
}
