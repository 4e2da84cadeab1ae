package engine

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"

	"shoal/engine/format"
	"shoal/engine/rows"
	"shoal/engine/sorted"
	"shoal/engine/wal"
	"shoal/internal/causal"
	"shoal/ring"
)

// A checkpoint frees the oldest log segments, up to segment through, whose last sequence number is mark. It writes to
// Pebble, atomically: every row whose last write is in those segments, every replica's clock as of mark
// (segmentend.go), and mark itself. A row that was rewritten later is omitted, because the log after mark has it and is
// fsynced first. So no row in Pebble is newer than mark, the log after mark supplies exactly the rest, and Pebble never
// holds what the log could still lose. Large collections are the exception: they are written as of when they are
// gathered, which is after mark (rows/large.go), so the log is needed up to that point.
//
// The newest full segments are excluded. A frequently written row is then almost always rewritten before its segment is
// checkpointed, and never leaves the log.
//
// The store's caller gathers the rows, a few per tick, as slices of slabs rather than copies. The spiller does the
// rest.
type checkpoint struct {
	through      uint32
	mark         uint64
	needs        uint64        // last sequence that Pebble depends on for what the checkpoint omits
	segments     []fullSegment // segments whose dots must be preserved
	states       []pair        // snapshots of replicas
	dots         int64         // number of dots preserved; dotBytes is the size of their rows
	dotBytes     int64
	watermarks   []causal.Vector // by partition; dots at or below it are not preserved
	droppedAt    []uint64        // by partition; dots of earlier records are not preserved
	erase        []span          // ranges of trimmed dots
	hints        []spilledHint
	rows         rows.Spill
	needsSalvage bool   // the spiller returned it: a corrupt segment needs salvage
	lacksSpace   bool   // the spiller returned it: the disk has no room for its rows
	salvaged     []pair // dots from the parts that the spiller could not read

	dotsOf      []int // number of dots preserved, by partition
	compactions []compaction

	erasure    erasure // comes first
	onlyErases bool    // no other field is set
}

// fullSegment describes a full log segment as the checkpoint found it.
type fullSegment struct {
	num       uint32
	end       int64 // offset of the end of its records
	needed    bool  // an owner may still request one of its dots
	corrupt   bool
	from      int64 // offset of the first unreadable record
	salvaged  bool
	preserved bool // its dots are in Pebble
}

type pair struct{ name, value []byte }

// span is the half-open range of names [from, to).
type span struct{ from, to []byte }

// beginCheckpoint starts a checkpoint if one is due. No tick may be in progress.
func (s *checkpoints) beginCheckpoint() {
	if s.checkpoint != nil || !s.wal.Used(5) && !(s.space.tight && len(s.ends) > 0) {
		return
	}
	if s.dropsWait && !s.wal.Used(7) && !(s.space.tight && s.wal.Full()) {
		return
	}
	through, _ := s.wal.At(0) // if space is tight, one segment at a time, which frees its file for the next
	if !s.space.tight {
		var some bool
		if through, some = s.unneeded(s.wal.Older()); !some && !s.wal.Used(6) && s.trimsLately() {
			return
		}
	}
	s.dropsWait = false
	if through, ok := s.endFor(through); ok {
		s.checkpoint = s.newCheckpoint(through)
		s.wal.ExpectRecycle()
	}
}

// unneeded returns the last segment, at most through, up to which no owner will request a dot any more. If there is
// none, it returns through and false. Under load, owners acknowledge a dot at about the time its segment is due.
// Waiting for that, or leaving the segment to the next checkpoint, lets it be recycled without reading it and writing
// its dots to Pebble.
func (s *checkpoints) unneeded(through uint32) (_ uint32, some bool) {
	s.indexDots()
	first, _ := s.wal.At(0)
	last := through
	for _, rep := range s.replicas.all() {
		for i := range rep.dots {
			e := &rep.dots[i]
			if at := e.after(rep.Watermark.Of(e.actor)); at < len(e.dots) { // usually the actor's oldest entry
				last = min(last, e.dots[at].segment-1)
			}
		}
	}
	if last < first {
		return through, false
	}
	return last, true
}

// trimsLately reports whether the replication log was trimmed in one of the two newest segments. If not, an owner is
// unreachable, and its acknowledgement is not worth waiting for.
func (s *checkpoints) trimsLately() bool { return s.trimmedIn > 0 && s.trimmedIn+1 >= s.wal.Segment() }

// newCheckpoint prepares a checkpoint up to a segment that has a segmentEnd. No tick may be in progress.
func (s *checkpoints) newCheckpoint(through uint32) *checkpoint {
	r := &checkpoint{through: through, rows: s.rows.Spill(through), erasure: s.takeErasure()}
	r.mark, r.states = s.takeEnds(through)
	for i := range s.wal.Segments() {
		if num, end := s.wal.At(i); num <= through {
			r.segments = append(r.segments, fullSegment{num: num, end: end})
		}
	}
	r.watermarks, r.droppedAt = make([]causal.Vector, len(s.replicas)), make([]uint64, len(s.replicas))
	for p, rep := range s.replicas.all() {
		r.watermarks[p] = rep.Watermark // never changed in place
		r.droppedAt[p] = rep.droppedAt
		for _, d := range rep.erase {
			r.erase = append(r.erase, span{
				format.AppendDot(nil, p, causal.Dot{Actor: d.Actor}), append(format.AppendDot(nil, p, d), 0),
			})
		}
		rep.erase = nil
	}
	r.dotsOf, r.compactions = make([]int, len(s.replicas)), s.dueCompactions()
	r.hints = s.spillHints(through)
	return r
}

// gather collects up to limit rows and reports whether all have been collected.
func (s *checkpoints) gather(r *checkpoint, limit int) (done bool) {
	if !s.rows.Gather(&r.rows, limit) {
		return false
	}
	r.needs = s.wal.Seq()
	s.findNeeded(r)
	return true
}

// findNeeded marks the segments that have a dot above the GC watermarks. While all owners are reachable there are none:
// the index holds only the last few seconds of dots, all in newer segments. While an owner is unreachable every segment
// has one, and the loop ends early.
func (s *checkpoints) findNeeded(r *checkpoint) {
	s.indexDots()
	left := len(r.segments)
	for _, rep := range s.replicas.all() {
		for i := range rep.dots {
			e := &rep.dots[i]
			for _, d := range e.dots[e.after(rep.Watermark.Of(e.actor)):] {
				// The index may still hold dots of recycled segments.
				if d.segment > r.through || d.segment <= s.rows.SpilledTo() {
					continue
				}
				at, _ := slices.BinarySearchFunc(r.segments, d.segment, func(x fullSegment, num uint32) int {
					return cmp.Compare(x.num, num)
				})
				if seg := &r.segments[at]; !seg.needed {
					seg.needed = true
					if left == 1 {
						return
					}
					left--
				}
			}
		}
	}
}

const (
	gatherPerWork = 4 // rows gathered per row written
	gatherLeast   = 64
)

func (s *checkpoints) advance(limit int) {
	if !s.handed {
		if s.gather(s.checkpoint, limit) {
			s.hand()
		}
		return
	}
	select {
	case <-s.spiller.done:
		s.finishOrSalvage()
	default:
	}
}

func (s *checkpoints) finishOrSalvage() {
	if r := s.checkpoint; r.lacksSpace {
		s.rows.DropReplaced(&r.rows, r.through)
		r.lacksSpace, r.needs = false, s.wal.Seq()
		s.hand()
		return
	}
	if !s.checkpoint.needsSalvage {
		s.finish()
		return
	}
	s.salvage(s.checkpoint)
	s.hand()
}

// hand passes the checkpoint to the spiller, with counts that are as new as the log that it needs.
func (s *checkpoints) hand() {
	s.stageCounts()
	s.spiller.in <- s.checkpoint // never blocks: the buffer holds one, and only one exists
	s.handed = true
}

// salvage recovers the dots in the parts of segments that the spiller could not read. The index knows all of them, and
// most entries can still be read individually. The others are preserved as unreadable entries: if omitted, they would
// look like dots that nobody needs, and a syncing peer would adopt this clock without their rows.
//
// Dots that were trimmed or logged again since the checkpoint began are no longer indexed under the segment, so they
// are omitted. Only later log records justify that. If those were lost, the dots would be required again but exist
// nowhere, so the checkpoint depends on the log up to the current sequence.
func (s *checkpoints) salvage(r *checkpoint) {
	r.needsSalvage, r.needs = false, s.wal.Seq()
	s.indexDots()
	for i := range r.segments {
		seg := &r.segments[i]
		if !seg.corrupt || seg.salvaged {
			continue
		}
		seg.salvaged = true
		s.sorted.Corruption.Count()
		lost := 0
		for p, rep := range s.replicas.all() {
			for _, e := range rep.dots {
				for _, at := range e.dots {
					d := causal.Dot{Actor: e.actor, Seq: at.seq}
					if at.segment != seg.num || int64(at.off) < seg.from || r.watermarks[p].Covers(d) {
						continue
					}
					name := format.AppendDot(nil, p, d)
					row := pair{name, []byte{0}} // no seal: unreadable
					if _, err := s.liveEntry(d, at); err == nil {
						row.value = format.AppendDotRow(nil, name, &s.scratch.entry)
					} else {
						lost++
					}
					r.salvaged = append(r.salvaged, row)
				}
			}
		}
		s.log.Error("write-ahead log segment is corrupt; its rows are intact in memory",
			"dir", s.wal.Dir(), "segment", seg.num, "at", seg.from, "unreadable_entries", lost)
	}
}

// finish records that the checkpoint is in Pebble.
func (s *checkpoints) finish() {
	r := s.checkpoint
	s.checkpoint, s.handed = nil, false
	s.endErasure(&r.erasure)
	if r.onlyErases {
		s.beginCheckpoint()
		return
	}
	s.rows.Spilled(r.through)
	s.rows.AdoptPages(&r.rows)
	s.hintsSpilled(r.hints, r.through)
	s.cap.note(r)
	s.noteCompactions(r)
	s.wal.Recycle(r.through)
	s.rowFiles.Recycle(r.through)
	s.indexDots() // including the dots of the recycled segments
	s.forgetting = s.Partitions()
	s.stats.spills.Add(1)
	s.stats.spilledRows.Add(int64(r.rows.Len()))
	s.measure()
	s.beginCheckpoint()
}

// waitForRoom blocks while the log is at its size limit, until checkpoints have freed space. If checkpoints are failing
// it returns at once, and Full reports why.
func (s *checkpoints) waitForRoom() {
	if s.checkpoint == nil || !s.wal.AtLimit() {
		return // the next segment just is not ready yet
	}
	s.stats.stalls.Add(1)
	s.waitWhile(s.wal.AtLimit)
}

// endCheckpoints blocks until no checkpoint is in progress. It returns false if checkpoints are failing. No tick may be
// in progress.
func (s *checkpoints) endCheckpoints() bool {
	s.waitWhile(func() bool { s.dropsWait = true; return true }) // the next one begins only if it must
	s.dropsWait = false
	return s.checkpoint == nil
}

// waitWhile runs checkpoints at full speed while needed returns true and they make progress.
func (s *checkpoints) waitWhile(needed func() bool) {
	s.spiller.hurry.Store(true)
	for s.checkpoint != nil && needed() && s.spiller.lastError() == nil && s.failure() == nil {
		for !s.handed {
			s.advance(1 << 20)
		}
		select {
		case <-s.spiller.done:
			s.finishOrSalvage()
		case <-s.spiller.failing:
		}
	}
}

// markRow encodes how far Pebble has advanced in a log: the last segment, its last sequence, and the sequence up to
// which the log is needed for omitted rows and log entries.
func markRow(id storeID, m wal.Mark) pair {
	name := id.markName()
	b := make([]byte, format.SealSize, format.SealSize+20)
	b = binary.BigEndian.AppendUint32(b, m.Through)
	b = binary.BigEndian.AppendUint64(b, m.Seq)
	b = binary.BigEndian.AppendUint64(b, m.Needs)
	format.Seal(name, b)
	return pair{name, b}
}

// readMark reads what markRow wrote. Stores in an older format do not record the needed sequence.
func readMark(store *sorted.Store, id storeID) (m wal.Mark, err error) {
	v, err := store.Header(id.markName())
	if err != nil || v == nil {
		return wal.Mark{Exact: true}, err
	}
	if len(v) != 12 && len(v) != 20 {
		return wal.Mark{}, fmt.Errorf("engine: %w: checkpoint mark in the sorted store", ErrUnreadable)
	}
	m.Through, m.Seq = binary.BigEndian.Uint32(v), binary.BigEndian.Uint64(v[4:])
	if m.Exact = len(v) == 20; m.Exact {
		m.Needs = binary.BigEndian.Uint64(v[12:])
	}
	return m, nil
}

// snapshotRow encodes a replica's state as it is stored in Pebble and, without the name, in log entries.
func snapshotRow(p ring.Partition, r *replica) pair {
	name := format.AppendSpace(nil, format.SpaceReplica, p)
	b := appendReplica(make([]byte, format.SealSize, 256), r, &r.logged)
	format.Seal(name, b)
	return pair{name, b}
}

// In a snapshot, the GC watermark is followed by one byte of flags (absent in older formats) and, in Pebble only, by
// the set of dots that have log entries.
const (
	snapshotSyncing = 1 << iota
	snapshotLogged
	snapshotGone // the replica was dropped
)

// learnerUnit is the lower of the top two flag bits, which hold the kind of learner.
const learnerUnit = 1 << 6

// appendReplica appends a snapshot of a replica. For a log entry, logged is nil.
func appendReplica(b []byte, r *replica, logged *dotSet) []byte {
	b = binary.BigEndian.AppendUint64(b, uint64(r.ActorID)) // informational: each start takes a new actor ID
	b = format.AppendBlock(b, r.Clock.Append(nil))
	b = format.AppendBlock(b, r.Flushed.Append(nil))
	b = r.Watermark.Append(b)
	var flags byte
	if r.Syncing {
		flags |= snapshotSyncing
	}
	if r.gone {
		flags |= snapshotGone
	}
	flags |= byte(r.Learner) * learnerUnit
	if logged == nil {
		return append(b, flags)
	}
	return logged.append(append(b, flags|snapshotLogged))
}
