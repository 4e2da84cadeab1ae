package wal

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"shoal/engine/files"
	"shoal/engine/format"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Mark says how far the sorted store has advanced: it has everything up to the last record of the checkpointed
// segments.
type Mark struct {
	Through uint32 // the last of those segments
	Seq     uint64 // of their last record
	Needs   uint64 // the sorted store depends on the log up to this sequence
	Exact   bool   // Needs is known
}

// Recovery describes what was found in the log. After the mark, the log is read in order until the sequence breaks: at
// a torn tail, which is truncated, or at corruption.
type Recovery struct {
	Mark
	Corrupt bool   // the disk lost data that had been fsynced
	Cut     bool   // a record follows the end: an incomplete one, or one after a gap
	Next    uint64 // the sequence that continues the log; 0: not begun

	Aside   []uint32 // segments with data after the corruption
	found   []*segment
	unused  []uint32 // files that hold nothing, to be used again
	stray   []uint32 // files with records after the end, to be removed before any write
	highest uint32
	behind  int64 // in the last segment that was found: where the intact records after the end of the log end
}

// last is the segment in which the log ends, nil: it has no record.
func (r *Recovery) last() *segment {
	if len(r.found) == 0 {
		return nil
	}
	return r.found[len(r.found)-1]
}

// Recover reads the log from the beginning and passes each record to replay. It changes nothing on disk. afterStop says
// that the previous run stopped cleanly, so no record can be torn.
func (l *Log) Recover(m Mark, afterStop bool, replay func(segment uint32, rec *Record) error) (*Recovery, error) {
	r := &Recovery{Mark: m, highest: m.Through}
	if err := l.recover(r, afterStop, replay); err != nil {
		r.close()
		return nil, err
	}
	return r, nil
}

// close closes the segments that were found.
func (r *Recovery) close() {
	for _, seg := range r.found {
		seg.close()
	}
}

func (l *Log) recover(r *Recovery, afterStop bool, replay func(segment uint32, rec *Record) error) error {
	nums, err := List(l.fs, l.dir)
	if err != nil {
		return err
	}
	var rest []uint32 // segments after the last one that continued the log
	for _, num := range nums {
		r.highest = max(r.highest, num)
		if num <= r.Through {
			r.unused = append(r.unused, num)
			continue
		}
		went, err := l.recoverSegment(r, num, replay)
		if err != nil {
			return err
		}
		if len(r.unused) > 0 && r.unused[len(r.unused)-1] == num { // prepared but never written: keep its space
			continue
		}
		if went {
			r.stray = append(r.stray, rest...)
			rest = nil
		} else {
			rest = append(rest, num)
		}
	}
	r.stray = append(r.stray, rest...)
	if r.Next == 0 {
		r.Next = r.Seq + 1
	}
	if r.Next <= r.Seq {
		return fmt.Errorf("engine: %w: the write-ahead log ends at record %d, but record %d was durable",
			format.ErrUnreadable, r.Next-1, r.Seq)
	}
	return l.judgeEnd(r, rest, afterStop)
}

// List returns the numbers of the segments in a directory, in order, including empty ones.
func List(disk vfs.FS, dir string) ([]uint32, error) {
	names, err := disk.List(dir)
	if err != nil {
		return nil, err
	}
	var nums []uint32
	for _, name := range names {
		if num, ok := ParseName(name); ok {
			nums = append(nums, num)
		}
	}
	slices.Sort(nums)
	return nums, nil
}

func (l *Log) readSegmentNumber(num uint32) (vfs.File, []byte, error) {
	f, err := l.fs.Open(l.Path(num))
	if err != nil {
		return nil, nil, err
	}
	b, err := ReadFile(f)
	if err != nil {
		return nil, nil, errors.Join(fmt.Errorf("engine: read log segment %d: %w", num, err), f.Close())
	}
	return f, b, nil
}

// recoverSegment replays a segment and reports whether it continues the log.
func (l *Log) recoverSegment(r *Recovery, num uint32, replay func(uint32, *Record) error) (bool, error) {
	f, b, err := l.readSegmentNumber(num)
	if err != nil {
		return false, err
	}
	rec, ok := RecordAt(b, 0, num)
	if ok && (r.Next != 0 && rec.Seq != r.Next || r.Next == 0 && rec.Seq > r.Mark.Seq+1) {
		ok = false // it follows records that did not reach the disk
	}
	if !ok {
		if len(b) == 0 {
			r.unused = append(r.unused, num)
		}
		return false, f.Close()
	}
	seg := &segment{num: num, read: f}
	for ok {
		if err := replay(num, &rec); err != nil {
			return false, errors.Join(fmt.Errorf("engine: segment %d at %d: %w", num, rec.at, err), f.Close())
		}
		r.Next = rec.Seq + 1
		seg.at, seg.last = int64(rec.End()), rec.Seq
		if rec, ok = RecordAt(b, rec.End(), num); ok && rec.Seq != r.Next {
			ok = false
		}
	}
	r.found = append(r.found, seg)
	return true, nil
}

// judgeEnd classifies what follows the end of the log: nothing, a torn tail, or proof that more was durable.
func (l *Log) judgeEnd(r *Recovery, rest []uint32, afterStop bool) error {
	from := 0
	if n := len(r.found); n > 0 {
		rest = append([]uint32{r.found[n-1].num}, rest...)
		from = int(r.found[n-1].at)
	}
	for _, num := range rest {
		f, b, err := l.readSegmentNumber(num)
		if err != nil {
			return err
		}
		if err := f.Close(); err != nil {
			return err
		}
		behind := endBehind(b, from, num, r.Next)
		if last := r.last(); last != nil && last.num == num {
			r.behind = int64(behind)
		}
		lost := behind > 0 && durableBehind(b, from, num, r.Next, afterStop)
		begun := behind > 0 || begunRecord(b, from, num, r.Next)
		if begun {
			r.Aside = append(r.Aside, num)
		}
		// A clean stop leaves no torn record. Less than a header may be left over from an earlier use of the file.
		lost = lost || begun && afterStop && len(b)-from >= HeaderSize
		r.Corrupt = r.Corrupt || lost
		r.Cut = r.Cut || begun
		from = 0
	}
	r.Corrupt = r.Corrupt || r.Next <= r.Needs
	if n := len(r.found); r.Corrupt && n > 0 && !slices.Contains(r.Aside, r.found[n-1].num) {
		r.Aside = append(r.Aside, r.found[n-1].num)
	}
	return nil
}

// Unsound reports whether Pebble may depend on a part of the log that is lost.
func (r *Recovery) Unsound() bool { return r.Next <= r.Needs || r.Corrupt && !r.Exact }

// begunRecord reports whether a record, or the beginning of the next one, follows the end of the log. Leftovers from an
// earlier use of the file are neither.
func begunRecord(b []byte, at int, num uint32, next uint64) bool {
	if len(b)-at < HeaderSize {
		return len(b) > at
	}
	_, whole := RecordAt(b, at, num)
	return whole || binary.LittleEndian.Uint64(b[at+8:]) == next
}

// Settle makes what was recovered durable and the log ready for this run, which begins with a new segment.
func (l *Log) Settle(r *Recovery) error {
	for _, seg := range r.found {
		if err := seg.read.Sync(); err != nil {
			return err
		}
		l.taken.Add(seg.at)
	}
	if err := l.shrinkLast(r); err != nil {
		return err
	}
	for _, num := range r.stray {
		if err := l.fs.Remove(l.Path(num)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if err := files.SyncDir(l.fs, l.dir); err != nil {
		return err
	}
	l.live = r.found
	l.last = r.Next - 1
	l.synced.Store(l.last)
	for len(r.unused) > usedAtOnce { // free the space of the others
		_ = l.fs.Remove(l.Path(r.unused[0]))
		r.unused = r.unused[1:]
	}
	l.spares.pool = r.unused
	return l.begin(r.highest + 1)
}

// usedAtOnce is how many files a run starts with: the current segment and the next.
const usedAtOnce = 2

// shrinkLast frees the unused space of the previous run's last segment, if that is most of it. Otherwise every restart
// would take another segment's space. The other segments are full, or were shrunk by an earlier run.
func (l *Log) shrinkLast(r *Recovery) error {
	if len(r.found) == 0 {
		return nil
	}
	seg := r.found[len(r.found)-1]
	if seg.at > l.size/2 || l.CheckSpace(seg.at) != nil {
		return nil
	}
	b := make([]byte, seg.at)
	if n, err := seg.read.ReadAt(b, 0); n < len(b) {
		return fmt.Errorf("engine: read log segment %d: %w", seg.num, err)
	}
	err := seg.read.Close()
	seg.read = nil // opened again when needed
	return errors.Join(err, files.Replace(l.fs, l.dir, Name(seg.num), b))
}

// begin waits for the first segment of this run.
func (l *Log) begin(next uint32) error {
	l.prepare(next)
	select {
	case seg := <-l.spares.ready:
		l.mu.Lock()
		l.live = append(l.live, seg)
		l.mu.Unlock()
		return nil
	case <-l.spares.failing:
		return l.spares.problem()
	}
}
