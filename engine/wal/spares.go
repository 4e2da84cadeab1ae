package wal

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"shoal/engine/files"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// spares makes the next segment of the log ready before it is needed, in a goroutine of its own: its blocks allocated
// or taken over from a segment given back, its name fsynced. So going on to the next segment costs nothing, and inside
// a segment there is room even when the disk is full.
type spares struct {
	ready   chan *segment
	freed   chan struct{} // something changed that may let the next one be made
	stop    chan struct{}
	stopped chan struct{}
	upset   chan struct{} // trouble began
	started bool
	made    bool                  // one was made in this run; the goroutine's own
	ample   atomic.Bool           // one was made with room of its own
	trouble atomic.Pointer[error] // why none can be made
	tight   atomic.Pointer[error] // one is ready, and the disk has less left than is to stay free

	next uint32 // number of the next segment; the goroutine's own

	mu   sync.Mutex
	pool []uint32 // numbers of files to be used again
}

func (p *spares) init() {
	p.ready, p.freed = make(chan *segment), make(chan struct{}, 1)
	p.stop, p.stopped, p.upset = make(chan struct{}), make(chan struct{}), make(chan struct{}, 1)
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
			s, err := l.makeSpare()
			switch {
			case err != nil:
				p.trouble.Store(&err)
				select {
				case p.upset <- struct{}{}:
				default:
				}
				select {
				case <-time.After(remakeEvery):
				case <-p.freed:
				case <-p.stop:
					return
				}
			case s == nil: // as many as there may be
				p.trouble.Store(nil) // a checkpoint makes room; if the disk has none for it, that says so
				select {
				case <-p.freed:
				case <-p.stop:
					return
				}
			default:
				p.trouble.Store(nil)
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

// offer waits until the segment is needed and looks after the disk meanwhile: a tick may be larger than what a segment
// has room for, so that there must be some beside. false: the store is being closed.
func (l *Log) offer(s *segment) bool {
	p := &l.spares
	for {
		if err := l.RoomFor(0); err != nil {
			p.tight.Store(&err)
		} else {
			p.tight.Store(nil)
		}
		select {
		case p.ready <- s:
			return true
		case <-time.After(remakeEvery):
		case <-p.stop:
			return false
		}
	}
}

// makeSpare returns the next segment, nil when the log is at its limit.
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
	if err != nil {
		return nil, fmt.Errorf("engine: create log segment %d: %w", num, err)
	}
	p.next++
	p.made = true
	return &segment{num: num, write: f, scant: scant}, nil
}

// openSpare makes a segment's file. When the disk is full the first of a run is taken from the reserve, so that a node
// which is started then goes on reading; it gets no room before there is need, and Full counts on none in it.
func (l *Log) openSpare(num, old uint32) (f vfs.File, scant bool, err error) {
	if old != 0 {
		// Not ReuseForWrite: in Pebble's memory file system it can block for ever beside a CrashClone.
		if err = l.fs.Rename(l.Path(old), l.Path(num)); err == nil {
			f, err = l.fs.OpenReadWrite(l.Path(num), vfs.WriteCategoryUnspecified)
		}
	} else {
		err = l.RoomFor(l.size)
		if scant = err != nil && !l.spares.made; err == nil || scant {
			f, err = l.fs.Create(l.Path(num), vfs.WriteCategoryUnspecified)
		}
	}
	if err != nil {
		return nil, false, err
	}
	if !scant {
		if err = f.Preallocate(0, l.Room()); files.NoRoom(err) && !l.spares.made {
			scant, err = true, nil // it began without, too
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

// RoomFor fails when the disk would have less than the reserve left.
func (l *Log) RoomFor(n int64) error {
	usage, err := l.fs.GetDiskUsage(l.dir)
	if err != nil { // not known here: the write will tell
		return nil
	}
	if usage.AvailBytes < l.reserve+uint64(n) {
		return fmt.Errorf("%w: the disk has %d bytes free, and %d are reserved",
			files.ErrFull, usage.AvailBytes, l.reserve+uint64(n))
	}
	return nil
}

// problem is why no segment can be made, nil while nothing is wrong.
func (p *spares) problem() error {
	if err := p.trouble.Load(); err != nil {
		return *err
	}
	return nil
}

// sealed is what the live segments but the current one count for.
func (l *Log) sealed() int64 {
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
