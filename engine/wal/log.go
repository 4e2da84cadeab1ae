package wal

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"shoal/engine/files"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// segment is a file of the log that is still needed.
type segment struct {
	num   uint32
	write vfs.File // nil for one that an earlier run wrote
	read  vfs.File // opened when first needed
	at    int64    // bytes used
	zeros int64    // where the zeros after those end: see write
	extra int64    // under Log.mu: what it counts for beyond its bytes; see Charge
	last  uint64   // sequence of its last record
	dirty bool     // under Log.mu: has bytes that were not fsynced
	scant bool     // created from the disk reserve, without preallocation; see openSpare
}

// Log is the write-ahead log: a sequence of segments, of which the last is being written. One goroutine appends,
// rotates and recycles; any goroutine may fsync.
//
// No disk I/O happens under mu. Fsyncs run one at a time (syncing), older segments first. A segment is recycled only
// after a checkpoint that began by fsyncing all of it, so none is closed during an fsync.
type Log struct {
	fs      *files.FS
	dir     string
	size    int64        // size at which the log rotates, bytes
	limit   atomic.Int64 // all full segments together, bytes
	reserve uint64
	fail    func(error)

	last     uint64        // sequence of the last record
	appended int64         // see Appended
	padded   []byte        // scratch space for write
	synced   atomic.Uint64 // highest sequence known to be on the disk
	syncs    atomic.Int64
	taken    atomic.Int64 // of all live segments
	spilling atomic.Bool  // segments are about to be recycled

	mu   sync.Mutex
	live []*segment // oldest first

	syncing chan struct{} // semaphore held during an fsync
	lost    error         // under syncing: a failed fsync, which all later calls also return
	spares  spares

	Fsync RunningFsync
}

// New returns the log in dir. Its files take up to most bytes and leave reserve bytes of the disk free. Call Recover
// first. fail is called with any error after which nothing may be written.
func New(fs *files.FS, dir string, most, reserve int64, fail func(error)) *Log {
	l := &Log{fs: fs, dir: dir, fail: fail, reserve: uint64(reserve), syncing: make(chan struct{}, 1)}
	l.size = max(most/sizesInLog, leastSegment)
	l.limit.Store(min(segmentsInLog*l.size, most))
	l.spares.init()
	l.Fsync.born = time.Now()
	return l
}

// The log has up to eight full segments, the current one and the next: ten files, each allocated a quarter more than
// the segment size. That totals less than thirteen segment sizes.
const (
	segmentsInLog = 8
	sizesInLog    = 13
	leastSegment  = 64 << 10
)

// Limit returns what the full segments may take together, in bytes.
func (l *Log) Limit() int64 { return l.limit.Load() }

// LeastLimit returns the limit at which one segment can be written while another is checkpointed.
func (l *Log) LeastLimit() int64 { return min(2*l.size, l.Limit()) }

// SetLimit changes the number of segments that the log may have, and removes the recycled files beyond it.
func (l *Log) SetLimit(bytes int64) {
	l.limit.Store(bytes)
	keep := max(0, (bytes-l.Sealed())/l.size)
	if l.spares.keep.Swap(keep) != keep {
		l.spares.wake()
	}
}

// SegmentSpace returns the disk space allocated for a segment's file.
func (l *Log) SegmentSpace() int64 { return l.size + l.size/4 }

// OnDisk estimates the size of the log's files, including preallocated space.
func (l *Log) OnDisk() (n int64) {
	l.mu.Lock()
	for _, s := range l.live {
		n += s.at
		if s.write != nil && !s.scant {
			n += max(0, l.SegmentSpace()-s.at)
		}
	}
	l.mu.Unlock()
	l.spares.mu.Lock()
	defer l.spares.mu.Unlock()
	return n + int64(len(l.spares.pool)+1)*l.SegmentSpace() // and the next
}

// weight returns what a full segment counts for against the limit. A short one, from a run that ended early, counts for
// more than its size, so that many short segments also trigger a checkpoint.
func (l *Log) weight(s *segment) int64 { return max(s.at+s.extra, l.size/8) }

// Charge makes the current segment count for a further share of the log's limit. It is for memory that only a
// checkpoint of the segment frees: the log then rotates, calls for checkpoints and reaches its limit that much sooner.
func (l *Log) Charge(share float64) {
	if share > 0 {
		l.mu.Lock()
		l.current().extra += int64(share * float64(l.Limit()))
		l.mu.Unlock()
	}
}

// ChargeFile makes the current segment count for a file of n bytes that is removed with it. One file counts for at most
// a quarter of the log's limit, so that it does not hold back writers alone.
func (l *Log) ChargeFile(n int64) {
	l.appended += n
	l.Charge(min(float64(n)/float64(l.Limit()), 0.25))
}

func (l *Log) current() *segment { return l.live[len(l.live)-1] }

// Seq is the sequence of the last record.
func (l *Log) Seq() uint64 { return l.last }

// Position is Seq for any goroutine.
func (l *Log) Position() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.last
}

// Durable is the highest sequence that is known to be on the disk. Safe for concurrent use.
func (l *Log) Durable() uint64 { return l.synced.Load() }

// End returns the offset at which the records of the current segment end.
func (l *Log) End() int64 { return l.current().at }

// Fsyncs returns the number of fsyncs so far. It is safe for concurrent use.
func (l *Log) Fsyncs() int64 { return l.syncs.Load() }

// Bytes is what the records of all live segments take. Safe for concurrent use.
func (l *Log) Bytes() int64 { return l.taken.Load() }

// Appended returns the bytes of all records that this run has written, and of the files that it has charged.
func (l *Log) Appended() int64 { return l.appended }

// Segments returns the number of live segments, including the current one.
func (l *Log) Segments() int { return len(l.live) }

// At returns the number of the i-th oldest live segment and the offset at which its records end.
func (l *Log) At(i int) (num uint32, end int64) { return l.live[i].num, l.live[i].at }

// Segment returns the number of the current segment.
func (l *Log) Segment() uint32 { return l.current().num }

// LastFull is the number of the newest full segment, if there is one.
func (l *Log) LastFull() (num uint32, any bool) {
	if n := len(l.live); n > 1 {
		return l.live[n-2].num, true
	}
	return 0, false
}

// Append fills in the first HeaderSize bytes of a record and appends it with one write. After an error that wraps
// files.ErrFull, nothing has changed and the record may be retried.
func (l *Log) Append(b []byte) (at int64, err error) {
	s := l.current()
	if s.at+int64(len(b)) > longestSegment {
		return 0, fmt.Errorf("%w: cannot start the next log segment", files.ErrFull)
	}
	sealTick(b, s.num, l.last+1, l.synced.Load())
	if err = l.write(s, b); err != nil {
		if files.IsDiskFull(err) {
			return 0, fmt.Errorf("%w: %w", files.ErrFull, err)
		}
		err = fmt.Errorf("engine: write to the log failed: %w", err)
		l.fail(err)
		return 0, err
	}
	l.mu.Lock()
	at, s.at, s.last, s.dirty = s.at, s.at+int64(len(b)), l.last+1, true
	l.last++
	l.mu.Unlock()
	l.taken.Add(int64(len(b)))
	l.appended += int64(len(b))
	l.Fsync.pending.Add(int64(len(b)))
	return at, nil
}

// Sync fsyncs everything written before the call.
func (l *Log) Sync() error {
	l.syncing <- struct{}{}
	defer func() { <-l.syncing }()
	if l.lost != nil {
		return l.lost
	}
	l.Fsync.begin()
	defer l.Fsync.end()
	var files []*segment
	l.mu.Lock()
	upto := l.last
	for _, s := range l.live {
		if s.dirty {
			s.dirty = false
			files = append(files, s)
		}
	}
	l.mu.Unlock()
	for _, s := range files {
		l.syncs.Add(1)
		if err := s.write.SyncData(); err != nil {
			// Never repeated: the kernel may have dropped the pages and report success the second time.
			err = fmt.Errorf("engine: fsync of the log failed: %w", err)
			l.lost = err
			l.fail(err)
			return err
		}
	}
	if upto > l.synced.Load() { // written only while holding syncing
		l.synced.Store(upto)
	}
	return nil
}

// Rotate switches to the next segment if one is ready, and reports whether it did.
func (l *Log) Rotate() bool {
	select {
	case s := <-l.spares.ready:
		l.mu.Lock()
		l.live = append(l.live, s)
		l.mu.Unlock()
		return true
	default:
		return false
	}
}

// Full reports whether the current segment is full, so that the log should rotate.
func (l *Log) Full() bool { return l.current().at+l.current().extra >= l.size }

// Used reports whether the full segments take at least this many eighths of their limit.
func (l *Log) Used(eighths int64) bool { return l.Sealed() >= l.Limit()*eighths/8 }

// AtLimit reports whether one more full segment would exceed the limit.
func (l *Log) AtLimit() bool { return l.Sealed()+l.size > l.Limit() }

// ExpectRecycle announces that segments are about to be recycled. Until then, no new one is created while the log is at
// its limit.
func (l *Log) ExpectRecycle() {
	l.spilling.Store(true)
	l.spares.nextRound()
}

// Recycle releases the segments up to through for reuse.
func (l *Log) Recycle(through uint32) {
	for len(l.live) > 0 && l.live[0].num <= through {
		s := l.live[0]
		l.mu.Lock()
		l.live = l.live[1:]
		l.mu.Unlock()
		l.taken.Add(-s.at)
		s.close()
		if s.at > 2*l.size { // grown by a large tick; reusing it would keep that space forever
			_ = l.fs.Remove(l.Path(s.num)) // else removed at the next Open
			l.spares.wake()
			continue
		}
		l.spares.giveBack(s.num)
	}
	l.spilling.Store(false)
	l.spares.nextRound()
}

func (s *segment) close() {
	if s.write != nil {
		_ = s.write.Close() // it is on the disk, or has been reported
	}
	if s.read != nil {
		_ = s.read.Close()
	}
	s.write, s.read = nil, nil
}

// Read passes the records of a full segment, up to end, to show. It returns the offset of the first unreadable record,
// or end. It is safe for concurrent use until the segment is recycled.
func (l *Log) Read(num uint32, end int64, show func(rec *Record) error) (upTo int64, err error) {
	f, b, err := l.readSegmentNumber(num)
	if err == nil {
		err = f.Close()
	}
	if err != nil {
		return 0, err
	}
	for at := 0; int64(at) < end; {
		rec, ok := RecordAt(b, at, num)
		if !ok {
			return int64(at), nil
		}
		if err := show(&rec); err != nil {
			return 0, err
		}
		at = rec.End()
	}
	return end, nil
}

// Reader returns a handle for reading a live segment, nil when the segment is not live.
func (l *Log) Reader(num uint32) (vfs.File, error) {
	for _, s := range l.live {
		if s.num != num {
			continue
		}
		var err error
		if s.read == nil {
			s.read, err = l.fs.Open(l.Path(num))
		}
		return s.read, err
	}
	return nil, nil
}

// Dir is the directory of the segments.
func (l *Log) Dir() string { return l.dir }

// Path is the file of a segment.
func (l *Log) Path(num uint32) string { return l.fs.PathJoin(l.dir, Name(num)) }

// Close ends the goroutine and closes the files. Data that was not fsynced stays with the operating system.
func (l *Log) Close() {
	l.spares.close()
	l.syncing <- struct{}{}
	defer func() { <-l.syncing }()
	l.mu.Lock()
	live := l.live
	l.live = nil
	l.mu.Unlock()
	for _, s := range live {
		s.close()
	}
}

// Older returns the newest full segment that is followed by full segments worth a quarter of the limit, or else the
// oldest.
func (l *Log) Older() uint32 {
	l.mu.Lock()
	defer l.mu.Unlock()
	i, keep := len(l.live)-2, l.Limit()/4
	for ; i > 0 && keep > 0; i-- {
		keep -= l.weight(l.live[i])
	}
	return l.live[max(i, 0)].num
}
