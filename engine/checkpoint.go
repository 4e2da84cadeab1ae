package engine

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"

	"shoal/engine/format"
	"shoal/engine/rows"
	"shoal/engine/wal"
	"shoal/internal/causal"
	"shoal/ring"
)

// A checkpoint empties the oldest segments of the log, up to through, whose last sequence is mark. What goes to
// Pebble, in one step, is every row whose last write lies in those segments, every replica's clock as it was at mark
// (segmentend.go), and mark itself. A row written again since is left out: the log behind mark has it, and is fsynced
// before the step. So at any moment Pebble holds, of each row, a state not newer than mark, and the log behind mark
// makes up exactly the rest; and Pebble never holds what the log could still lose. Large collections go as they are
// when they are gathered, newer than mark (large.go); the log is needed up to there.
//
// The newest full segments stay out of a checkpoint: a row that is written often is then nearly always written again
// before its turn comes, and never leaves the log.
//
// The single caller gathers the rows, a few per tick: slices of slabs, no copies. The spiller does the rest.
type checkpoint struct {
	through   uint32
	mark      uint64
	needs     uint64        // the last sequence that Pebble counts on, for what the checkpoint leaves out
	segments  []fullSegment // whose dots are to be kept
	states    []pair        // snapshots of replicas
	dots      int64         // kept, with the bytes of their rows
	dotBytes  int64
	horizons  []causal.Vector // by partition: dots up to them are not kept
	droppedAt []uint64        // by partition: nor are those of records before it
	erase     []span          // dots that were forgotten
	hints     []spilledHint
	rows      rows.Spill
	asks      bool   // the spiller gave it back: a segment is damaged, and tell has not seen it
	told      []pair // the dots of what the spiller could not read

	dotsOf      []int // kept, by partition
	compactions []compaction
}

// fullSegment is one as a checkpoint found it.
type fullSegment struct {
	num     uint32
	end     int64 // of its records
	needed  bool  // some owner may still ask for a dot of it
	damaged bool
	from    int64 // where the first record is that cannot be read
	told    bool
}

type pair struct{ name, value []byte }

// span is the names from from up to, and without, to.
type span struct{ from, to []byte }

// beginCheckpoint begins a checkpoint if one is due. No tick may be under way.
func (s *checkpoints) beginCheckpoint() {
	if s.checkpoint != nil || !s.wal.Used(5) {
		return
	}
	if s.dropsWait && !s.wal.Used(7) {
		return
	}
	through, some := s.unneeded(s.wal.Older())
	if !some && !s.wal.Used(6) && s.trimsLately() {
		return
	}
	s.dropsWait = false
	if through, ok := s.endFor(through); ok {
		s.checkpoint = s.newCheckpoint(through)
		s.wal.AwaitRoom()
	}
}

// unneeded is the segment up to which no owner will ask for a dot any more, through at most; if there is none, through
// and false. Under load the owners' word that they have a dot comes about when its segment is due: a segment that is
// waited for, or left to the next checkpoint, then goes as a whole, instead of being read and having its dots written
// to Pebble.
func (s *checkpoints) unneeded(through uint32) (_ uint32, some bool) {
	s.indexDots()
	first, _ := s.wal.At(0)
	last := through
	for _, rep := range s.replicas.all() {
		for i := range rep.dots {
			e := &rep.dots[i]
			if at := e.after(rep.Watermark.Of(e.actor)); at < len(e.dots) { // as a rule its life's oldest entry
				last = min(last, e.dots[at].segment-1)
			}
		}
	}
	if last < first {
		return through, false
	}
	return last, true
}

// trimsLately reports whether the log of dots was trimmed in one of the two newest segments. Else an owner is away, and
// its word is not worth waiting for.
func (s *checkpoints) trimsLately() bool { return s.trimmedIn > 0 && s.trimmedIn+1 >= s.wal.Segment() }

// newCheckpoint prepares a checkpoint up to a segment that has an end, when no tick is under way.
func (s *checkpoints) newCheckpoint(through uint32) *checkpoint {
	r := &checkpoint{through: through, rows: s.rows.Spill(through)}
	r.mark, r.states = s.takeEnds(through)
	for i := range s.wal.Segments() {
		if num, end := s.wal.At(i); num <= through {
			r.segments = append(r.segments, fullSegment{num: num, end: end})
		}
	}
	r.horizons, r.droppedAt = make([]causal.Vector, len(s.replicas)), make([]uint64, len(s.replicas))
	for p, rep := range s.replicas.all() {
		r.horizons[p] = rep.Watermark // never changed in place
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

// gather collects up to limit rows; done says that all are.
func (s *checkpoints) gather(r *checkpoint, limit int) (done bool) {
	if !s.rows.Gather(&r.rows, limit) {
		return false
	}
	r.needs = s.wal.Seq()
	s.findNeeded(r)
	return true
}

// findNeeded notes which segments have a dot above the horizons. While every owner is there none has: the index holds
// the dots of the last seconds, all of newer segments. While one is away all have, which is seen soon.
func (s *checkpoints) findNeeded(r *checkpoint) {
	s.indexDots()
	left := len(r.segments)
	for _, rep := range s.replicas.all() {
		for i := range rep.dots {
			e := &rep.dots[i]
			for _, d := range e.dots[e.after(rep.Watermark.Of(e.actor)):] {
				// the index still has some of segments that are gone
				if d.segment > r.through || d.segment <= s.rows.SpilledTo() {
					continue
				}
				at, _ := slices.BinarySearchFunc(r.segments, d.segment, func(x fullSegment, num uint32) int {
					return cmp.Compare(x.num, num)
				})
				if seg := &r.segments[at]; !seg.needed {
					if seg.needed = true; left == 1 {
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
			s.spiller.in <- s.checkpoint // room for one, and there is one
			s.handed = true
		}
		return
	}
	select {
	case <-s.spiller.done:
		s.spiltOrAsked()
	default:
	}
}

func (s *checkpoints) spiltOrAsked() {
	if !s.checkpoint.asks {
		s.finish()
		return
	}
	s.tell(s.checkpoint)
	s.spiller.in <- s.checkpoint
}

// tell finds the dots in what the spiller could not read: the index knows them all, and most entries can be read one by
// one. Those that cannot stay in the log as unreadable. Left out they would look like dots that nobody needs, and
// whoever pulls would take over our clock without their rows.
//
// What was trimmed since the checkpoint began, or logged again, the index does not find in the segment, so it is left
// out. The log says why: if it came to end before that, the dots would be owed again, and be nowhere. So it is needed
// up to here.
func (s *checkpoints) tell(r *checkpoint) {
	r.asks, r.needs = false, s.wal.Seq()
	s.indexDots()
	for i := range r.segments {
		seg := &r.segments[i]
		if !seg.damaged || seg.told {
			continue
		}
		seg.told = true
		s.sorted.Damage.Count()
		lost := 0
		for p, rep := range s.replicas.all() {
			for _, e := range rep.dots {
				for _, at := range e.dots {
					d := causal.Dot{Actor: e.actor, Seq: at.seq}
					if at.segment != seg.num || int64(at.off) < seg.from || r.horizons[p].Covers(d) {
						continue
					}
					name := format.AppendDot(nil, p, d)
					row := pair{name, []byte{0}} // no seal: unreadable
					if _, err := s.liveEntry(d, at); err == nil {
						row.value = format.AppendDotRow(nil, name, &s.scratch.entry)
					} else {
						lost++
					}
					r.told = append(r.told, row)
				}
			}
		}
		s.log.Error("write-ahead log segment is corrupt; its rows are intact in memory",
			"segment", seg.num, "at", seg.from, "unreadable_entries", lost)
	}
}

// finish notes that the checkpoint is in Pebble.
func (s *checkpoints) finish() {
	r := s.checkpoint
	s.checkpoint, s.handed = nil, false
	s.rows.Spilled(r.through)
	s.hintsSpilled(r.hints, r.through)
	s.cap.note(r)
	s.noteCompactions(r)
	s.wal.Recycle(r.through)
	s.indexDots() // those of the segments given back among them
	s.forgetting = s.Partitions()
	s.stats.spills.Add(1)
	s.stats.spilledRows.Add(int64(r.rows.Len()))
	s.measure()
	s.beginCheckpoint()
}

// waitForRoom holds up the caller while the log is at its limit, until checkpoints have made room. When they cannot go
// on it returns at once, and Full says why.
func (s *checkpoints) waitForRoom() {
	if s.checkpoint == nil || !s.wal.AtLimit() {
		return // the next segment is only not ready yet
	}
	s.stats.stalls.Add(1)
	s.waitWhile(s.wal.AtLimit)
}

// endCheckpoints holds up the caller until no checkpoint is under way. It reports false when they cannot go on. No
// tick may be under way.
func (s *checkpoints) endCheckpoints() bool {
	s.waitWhile(func() bool { s.dropsWait = true; return true }) // the next one begins only if it must
	s.dropsWait = false
	return s.checkpoint == nil
}

// waitWhile drives checkpoints as fast as they go, as long as they can and that is needed.
func (s *checkpoints) waitWhile(needed func() bool) {
	s.spiller.hurry.Store(true)
	for s.checkpoint != nil && needed() && s.spiller.trouble() == nil && s.failure() == nil {
		for !s.handed {
			s.advance(1 << 20)
		}
		select {
		case <-s.spiller.done:
			s.spiltOrAsked()
		case <-s.spiller.upset:
		}
	}
}

const markName = "spilled"

// markRow says how far Pebble has come: the last segment, its last sequence, and the sequence up to which the log is
// needed for rows and log entries that were left out.
func markRow(m wal.Mark) pair {
	name := format.AppendMeta(nil, markName)
	b := make([]byte, format.SealSize, format.SealSize+20)
	b = binary.BigEndian.AppendUint32(b, m.Through)
	b = binary.BigEndian.AppendUint64(b, m.Seq)
	b = binary.BigEndian.AppendUint64(b, m.Needs)
	format.Seal(name, b)
	return pair{name, b}
}

// readMark reads what markRow wrote. What is needed is not known in stores of old.
func (s *checkpoints) readMark() (m wal.Mark, err error) {
	v, err := s.sorted.Load(format.AppendMeta(nil, markName))
	if err != nil || v == nil {
		return wal.Mark{Exact: true}, err
	}
	v = v[format.SealSize:]
	if len(v) != 12 && len(v) != 20 {
		return wal.Mark{}, fmt.Errorf("engine: %w: checkpoint mark in the sorted store", ErrUnreadable)
	}
	m.Through, m.Seq = binary.BigEndian.Uint32(v), binary.BigEndian.Uint64(v[4:])
	if m.Exact = len(v) == 20; m.Exact {
		m.Needs = binary.BigEndian.Uint64(v[12:])
	}
	return m, nil
}

// snapshotRow is the replica's state as kept in Pebble and, without its name, in entries of the log.
func snapshotRow(p ring.Partition, r *replica) pair {
	name := format.AppendSpace(nil, format.SpaceReplica, p)
	b := appendReplica(make([]byte, format.SealSize, 256), r, &r.logged)
	format.Seal(name, b)
	return pair{name, b}
}

// What follows the horizon in a snapshot: one byte of flags, missing in snapshots of old, then, in Pebble, the dots
// that the log has entries of.
const (
	snapshotFilling = 1 << iota
	snapshotLogged
	snapshotGone // there is no replica any more
)

// guestUnit is the lowest of the upper two bits of the flags, which are the kind of a guest.
const guestUnit = 1 << 6

// appendReplica appends a snapshot. logged is nil in entries of the log.
func appendReplica(b []byte, r *replica, logged *dotSet) []byte {
	b = binary.BigEndian.AppendUint64(b, uint64(r.ActorID)) // for a reader of the file: each boot begins another
	b = format.AppendBlock(b, r.Clock.Append(nil))
	b = format.AppendBlock(b, r.Flushed.Append(nil))
	b = r.Watermark.Append(b)
	var flags byte
	if r.Syncing {
		flags |= snapshotFilling
	}
	if r.gone {
		flags |= snapshotGone
	}
	flags |= byte(r.Learner) * guestUnit
	if logged == nil {
		return append(b, flags)
	}
	return logged.append(append(b, flags|snapshotLogged))
}
