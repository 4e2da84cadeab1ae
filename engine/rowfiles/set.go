package rowfiles

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"shoal/engine/files"
	"shoal/engine/format"
	"shoal/engine/wal"
	"shoal/internal/btree"
	"shoal/internal/causal"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// MinBytes is the size of a collection from which it is worth a file and two fsyncs.
const MinBytes = 2 << 20

// A file that waits for its log entry keeps its collection in memory. These constants bound that.
const (
	maxWaiting = 16     // files
	maxWait    = 60_000 // ms
)

// Config configures a Set.
type Config struct {
	FS         vfs.FS
	Dir        string
	MinBytes   int
	Now        func() int64        // ms
	CheckSpace func(n int64) error // fails unless the disk has room for n bytes
}

// Set is the row files of one log. Write, Enable and Bytes are safe for concurrent use. All other methods belong to the
// goroutine that appends to the log.
type Set struct {
	cfg      Config
	enabled  atomic.Bool
	last     atomic.Uint64 // the highest number that a file or a log entry has
	bytes    atomic.Int64  // of waiting and logged files
	logged   []loggedFile  // in log order
	removing sync.WaitGroup

	mu      sync.Mutex // never held during I/O
	waiting []*waitingFile
}

type file struct {
	num  uint64
	size int64
}

// waitingFile is a durable file that no log entry refers to yet.
type waitingFile struct {
	file
	row   []byte // the name
	sum   uint32
	image btree.Image
	since int64
}

// loggedFile is a file that an entry in a live segment refers to.
type loggedFile struct {
	file
	segment uint32
}

// New returns a Set. Replay the log with Read, and call RemoveUnused, before the first Write.
func New(cfg Config) *Set { return &Set{cfg: cfg} }

// Enable lets Write create files. The data directory must have a format that older releases refuse.
func (s *Set) Enable() { s.enabled.Store(true) }

// Bytes is the size of the files.
func (s *Set) Bytes() int64 { return s.bytes.Load() }

func fileName(num uint64) string { return fmt.Sprintf("%010d%s", num, files.RowSuffix) }

func (s *Set) path(num uint64) string { return s.cfg.FS.PathJoin(s.cfg.Dir, fileName(num)) }

// Take returns the value to log, in the given segment, for the full state of a large collection, and the size of the
// file that it refers to. The value is nil if no file has any of the row's leaves.
func (s *Set) Take(name []byte, row causal.Row, segment uint32) (value []byte, size int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	i := slices.IndexFunc(s.waiting, func(w *waitingFile) bool { return bytes.Equal(w.row, name) })
	if i < 0 {
		return nil, 0
	}
	w := s.waiting[i]
	filed := format.Filed{File: w.num, Sum: w.sum}
	filed.Rest = causal.AppendLarge(nil, row, func(t btree.Tree, b []byte) []byte {
		return w.image.Append(b, t, filed.Insert)
	})
	if len(filed.Parts) == 0 {
		return nil, 0
	}
	s.waiting, s.logged = slices.Delete(s.waiting, i, i+1), append(s.logged, loggedFile{w.file, segment})
	return filed.Sealed(name), w.size
}

// Expire removes the files that have waited too long.
func (s *Set) Expire() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.abandon(func(w *waitingFile) bool { return s.cfg.Now()-w.since > maxWait })
}

// abandon removes some of the waiting files. mu is held.
func (s *Set) abandon(unwanted func(*waitingFile) bool) {
	s.waiting = slices.DeleteFunc(s.waiting, func(w *waitingFile) bool {
		gone := unwanted(w)
		if gone {
			s.remove(w.file)
		}
		return gone
	})
}

// Recycle removes the files of the segments up to through, which a durable checkpoint covers.
func (s *Set) Recycle(through uint32) {
	for ; len(s.logged) > 0 && s.logged[0].segment <= through; s.logged = s.logged[1:] {
		s.remove(s.logged[0].file)
	}
}

// remove deletes a file in the background, because that takes time in proportion to its size. After a failure, the
// next RemoveUnused deletes it.
func (s *Set) remove(f file) {
	s.bytes.Add(-f.size)
	s.removing.Go(func() { _ = s.cfg.FS.Remove(s.path(f.num)) })
}

// Close removes the waiting files, and returns when all removals have ended. No Write may be in progress.
func (s *Set) Close() {
	s.mu.Lock()
	s.abandon(func(*waitingFile) bool { return true })
	s.mu.Unlock()
	s.removing.Wait()
}

// Read returns the sealed row for a value that Take returned, while its segment is replayed. The error
// wraps format.ErrUnreadable if the file is missing or corrupt.
func (s *Set) Read(name, value []byte, segment uint32) ([]byte, error) {
	filed, err := format.DecodeFiled(value)
	if err != nil {
		return nil, err
	}
	s.last.Store(max(s.last.Load(), filed.File))
	content, err := s.content(filed.File)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("engine: %w: row file %d is missing", format.ErrUnreadable, filed.File)
	}
	if err != nil {
		return nil, fmt.Errorf("engine: read row file %d: %w", filed.File, err)
	}
	size := int64(len(content))
	s.logged = append(s.logged, loggedFile{file{filed.File, size}, segment})
	s.bytes.Add(size)
	return filed.Join(name, content)
}

func (s *Set) content(num uint64) ([]byte, error) {
	f, err := s.cfg.FS.Open(s.path(num))
	if err != nil {
		return nil, err
	}
	b, err := wal.ReadFile(f)
	return b, errors.Join(err, f.Close())
}

// RemoveUnused removes the files that Read has not found a log entry for. The end of the log must be durable.
func (s *Set) RemoveUnused() error {
	names, err := s.cfg.FS.List(s.cfg.Dir)
	if err != nil {
		return err
	}
	for _, name := range names {
		num, err := strconv.ParseUint(strings.TrimSuffix(name, files.RowSuffix), 10, 64)
		if err != nil || name != fileName(num) ||
			slices.ContainsFunc(s.logged, func(f loggedFile) bool { return f.num == num }) {
			continue
		}
		if err := s.cfg.FS.Remove(s.path(num)); err != nil {
			return err
		}
	}
	return nil
}
