package load

import (
	"context"
	"fmt"
	"math"
	"math/bits"
	"time"

	"shoal/ring"
)

// slotSet is a set of hash slots.
type slotSet [ring.Slots / 64]uint64

func (s *slotSet) add(slot ring.Slot) { s[slot/64] |= 1 << (slot % 64) }

func (s *slotSet) has(slot int) bool { return s[slot/64]&(1<<(slot%64)) != 0 }

func (s *slotSet) count() (n int) {
	for _, word := range s {
		n += bits.OnesCount64(word)
	}
	return n
}

// merge adds the slots of another set, and reports whether the two had none in common.
func (s *slotSet) merge(other *slotSet) (disjoint bool) {
	disjoint = true
	for i, word := range other {
		disjoint = disjoint && s[i]&word == 0
		s[i] |= word
	}
	return disjoint
}

// noAccident is the probability below which an empty range of slots is not put down to chance.
const noAccident = 1e-9

// gap returns the longest range of slots without a key, if hashing would hardly leave such a range empty.
func (s *slotSet) gap() (first, last int, found bool) {
	longest, length := 0, 0
	for slot := range ring.Slots {
		length++
		if s.has(slot) {
			length = 0
		}
		if length > longest {
			longest, last = length, slot
		}
	}
	used := float64(s.count())
	chance := (used + 1) * math.Pow(1-float64(longest)/ring.Slots, used)
	return last - longest + 1, last, chance < noAccident
}

// checkShards checks snapshots that are meant to be those of the shards of one Redis Cluster.
func (f *Files) checkShards(ctx context.Context, o Options) (*Report, error) {
	s := snapshot{Options: o, report: newReport()}
	var all slotSet
	for i, p := range f.parts {
		s.Progress, s.report.slots = f.progressOf(i, o), slotSet{}
		if err := s.read(ctx, p.in); err != nil {
			return nil, p.located(err)
		}
		if !all.merge(&s.report.slots) || s.report.otherDatabases {
			return nil, fmt.Errorf("%s holds several data sets, which are not the shards of one Redis Cluster: name "+
				"one of %s", f.source, f)
		}
	}
	if first, last, found := all.gap(); found && !o.Partial {
		return nil, fmt.Errorf("no file in %s has a key of the slots %d to %d, so the dump of a shard seems to be "+
			"missing: add it, or add --partial", f.source, first, last)
	}
	if !o.Partial {
		return s.report, f.refuseStaleShard()
	}
	return s.report, nil
}

// maxShardSpread is how far apart the dumps of one Redis Cluster may have been taken.
const maxShardSpread = time.Hour

// refuseStaleShard fails if a dump is much older than another. A dump that does not say its time is accepted.
func (f *Files) refuseStaleShard() error {
	var oldest, newest *part
	for _, p := range f.parts {
		if p.takenAt() == 0 {
			continue
		}
		if oldest == nil || p.takenAt() < oldest.takenAt() {
			oldest = p
		}
		if newest == nil || p.takenAt() > newest.takenAt() {
			newest = p
		}
	}
	if oldest == nil || newest.takenAt()-oldest.takenAt() <= int64(maxShardSpread.Seconds()) {
		return nil
	}
	when := func(p *part) string { return time.Unix(p.takenAt(), 0).UTC().Format(time.RFC3339) }
	return fmt.Errorf("%s was taken at %s and %s at %s, so the first may lack writes: replace it with a newer dump of "+
		"its shard, or add --partial", oldest.name, when(oldest), newest.name, when(newest))
}

// place records where the source has a key.
func (r *Report) place(db int, key []byte) {
	if db == 0 {
		r.slots.add(ring.SlotOf(key))
	} else {
		r.otherDatabases = true
	}
}

// refuseLoneShard fails if the files of one server seem to be those of a shard. It only warns with o.Replace, with
// which shards are imported one after the other.
func (f *Files) refuseLoneShard(o Options, report *Report) error {
	first, last, found := report.slots.gap()
	if !found || report.otherDatabases {
		return nil
	}
	if !o.Partial && !o.Replace {
		return fmt.Errorf("%s has no key of the slots %d to %d, so it seems to be one shard of a Redis Cluster: name "+
			"a directory with the dumps of all shards, or add --partial", f.source, first, last)
	}
	report.Warnings = append(report.Warnings, fmt.Sprintf("no key is in the slots %d to %d: if this is one shard of "+
		"a Redis Cluster, import the others too", first, last))
	return nil
}

// loadShards imports the snapshots of the shards.
func (f *Files) loadShards(ctx context.Context, o Options) (*Report, error) {
	s := snapshot{Options: o, report: newReport(), out: newWriter(ctx, &o)}
	for i, p := range f.parts {
		s.Progress = f.progressOf(i, o)
		if err := s.read(ctx, p.in); err != nil {
			return nil, s.out.close(p.located(err))
		}
	}
	return s.report, s.out.close(nil)
}

// progressOf returns the function that reports offsets of one file as the progress through all.
func (f *Files) progressOf(file int, o Options) func(offset int64) {
	var before int64
	for _, p := range f.parts[:file] {
		before += p.in.Size()
	}
	return func(offset int64) { o.progress(before + offset) }
}
