package wal

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"shoal/engine/files"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// spares prepares the next segment in its own goroutine, before it is needed: it allocates a file or reuses a recycled
// one, and fsyncs the name. Rotation therefore costs nothing, and a segment has space even when the disk is full.
type spares struct {
	ready   chan *segment
	freed   chan struct{} // something changed that may let the next one be made
	stop    chan struct{}
	stopped chan struct{}
	failing chan struct{} // signalled when an attempt fails
	started bool
	made    bool                    // a segment was created in this run; used only by the goroutine
	ample   atomic.Bool             // a segment was created with preallocated space
	failed  atomic.Pointer[failure] // why no segment can be created
	round   atomic.Uint64           // counts the beginnings and ends of checkpoints
	tight   atomic.Bool             // see SetTight
	keep    atomic.Int64            // files in the pool; see SetLimit

	next uint32 // number of the next segment; used only by the goroutine

	mu   sync.Mutex
	pool []uint32 // numbers of files to be used again
}

// failure is the error of an attempt to create a segment, and the round in which the attempt began.
type failure struct {
	err   error
	round uint64
}

func (p *spares) init() {
	p.keep.Store(math.MaxInt64)
	p.ready, p.freed = make(chan *segment), make(chan struct{}, 1)
	p.stop, p.stopped, p.failing = make(chan struct{}), make(chan struct{}), make(chan struct{}, 1)
}

func (p *spares) wake() {
	select {
	case p.freed <- struct{}{}:
	default:
	}
}

func (p *spares) giveBack(num uint32) {
	p.mu.Lock()
	p.pool = append(p.pool, num)
	p.mu.Unlock()
	p.wake()
}

// close ends the goroutine, if it was started.
func (p *spares) close() {
	if !p.started {
		return
	}
	select {
	case <-p.stop:
	default:
		close(p.stop)
	}
	<-p.stopped
}

// remakeEvery is how long background work waits after an error before it tries again.
const remakeEvery = time.Second

// prepare starts the goroutine; numbers begin at next.
func (l *Log) prepare(next uint32) {
	l.spares.next, l.spares.started = next, true
	go func() {
		p := &l.spares
		defer close(p.stopped)
		for {
			round := p.round.Load()
			s, err := l.makeSpare()
			switch {
			case err != nil:
				p.failed.Store(&failure{err, round})
				select {
				case p.failing <- struct{}{}:
				default:
				}
				select {
				case <-time.After(remakeEvery):
				case <-p.freed:
				case <-p.stop:
					return
				}
			case s == nil: // the log is at its limit, or the disk is
				p.failed.Store(nil) // a checkpoint will free space, or report its own error
				select {
				case <-p.freed:
				case <-p.stop:
					return
				}
			default:
				p.failed.Store(nil)
				if !s.scant {
					p.ample.Store(true)
					l.fs.TakeBallast()
				}
				if !l.offer(s) {
					s.close() // found empty at the next Open
					return
				}
			}
		}
	}()
}

// offer waits until the segment is needed. It returns false if the store is closing.
func (l *Log) offer(s *segment) bool {
	p := &l.spares
	for {
		for _, num := range p.takeSurplus() {
			_ = l.fs.Remove(l.Path(num)) // else removed at the next Open
		}
		select {
		case p.ready <- s:
			return true
		case <-p.freed:
		case <-p.stop:
			return false
		}
	}
}

// SetTight sets whether disk space is tight. The log then keeps no recycled file beyond the next segment.
func (l *Log) SetTight(tight bool) {
	if l.spares.tight.Swap(tight) != tight {
		l.spares.wake()
	}
}

// takeSurplus takes the files out of the pool that are not to be kept.
func (p *spares) takeSurplus() []uint32 {
	p.mu.Lock()
	defer p.mu.Unlock()
	keep := min(p.keep.Load(), int64(len(p.pool)))
	if p.tight.Load() {
		keep = 0
	}
	surplus := slices.Clone(p.pool[keep:])
	p.pool = p.pool[:keep]
	return surplus
}

// makeSpare returns the next segment, or nil if it must wait for a checkpoint.
func (l *Log) makeSpare() (*segment, error) {
	p := &l.spares
	if l.spilling.Load() && l.AtLimit() { // a checkpoint is about to make room
		return nil, nil
	}
	p.mu.Lock()
	num := p.next
	var old uint32
	if n := len(p.pool); n > 0 {
		old = p.pool[n-1]
		p.pool = p.pool[:n-1] // if the rest fails the file waits for the next Open
	}
	p.mu.Unlock()
	f, scant, err := l.openSpare(num, old)
	if errors.Is(err, files.ErrFull) && l.spilling.Load() {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("engine: create log segment %d: %w", num, err)
	}
	p.next++
	p.made = true
	return &segment{num: num, write: f, scant: scant}, nil
}

// openSpare creates a segment's file. On a full disk, the first segment of a run comes from the reserve, so that the
// node can start and serve reads. That segment is not preallocated, and Refuses assumes that it has no space.
func (l *Log) openSpare(num, old uint32) (f vfs.File, scant bool, err error) {
	if old != 0 {
		// Not ReuseForWrite: in Pebble's in-memory file system it can deadlock with a concurrent CrashClone.
		if err = l.fs.Rename(l.Path(old), l.Path(num)); err == nil {
			f, err = l.fs.OpenReadWrite(l.Path(num), vfs.WriteCategoryUnspecified)
		}
	} else {
		// Deletions free space only through a checkpoint, which needs a second segment. So two may use the reserve.
		need := l.size
		l.mu.Lock()
		if len(l.live) < 2 || !l.spares.made {
			need = l.SegmentSpace() - int64(l.reserve)*15/16
		}
		l.mu.Unlock()
		err = l.CheckSpace(need)
		if scant = err != nil && !l.spares.made; err == nil || scant {
			f, err = l.fs.Create(l.Path(num), vfs.WriteCategoryUnspecified)
		}
	}
	if err != nil {
		return nil, false, err
	}
	if !scant {
		if err = f.Preallocate(0, l.SegmentSpace()); files.IsDiskFull(err) && !l.spares.made {
			scant, err = true, nil // start without preallocation
		}
	}
	if err == nil {
		err = f.Sync()
	}
	if err == nil {
		err = files.SyncDir(l.fs, l.dir)
	}
	if err != nil {
		_ = f.Close()
		return nil, false, err
	}
	return f, scant, nil
}

// CheckSpace fails if writing n bytes would leave less than the reserve free.
func (l *Log) CheckSpace(n int64) error {
	usage, err := l.fs.GetDiskUsage(l.dir)
	if err != nil { // unknown here; the write will report a full disk
		return nil
	}
	if need := uint64(int64(l.reserve) + n); usage.AvailBytes < need {
		return fmt.Errorf("%w: the disk has %d bytes free, and %d are reserved",
			files.ErrFull, usage.AvailBytes, need)
	}
	return nil
}

// problem returns why no segment can be created, or nil. A lack of space no longer counts once a checkpoint has begun
// or ended, because the next attempt reuses a segment or waits for one.
func (p *spares) problem() error {
	last := p.failed.Load()
	if last == nil || last.round != p.round.Load() && errors.Is(last.err, files.ErrFull) {
		return nil
	}
	return last.err
}

// nextRound has the goroutine try again, after the beginning or the end of a checkpoint.
func (p *spares) nextRound() {
	p.round.Add(1)
	p.wake()
}

// Sealed returns the total weight of the live segments other than the current one.
func (l *Log) Sealed() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	var n int64
	for i, s := range l.live {
		if i < len(l.live)-1 {
			n += l.weight(s)
		}
	}
	return n
}
