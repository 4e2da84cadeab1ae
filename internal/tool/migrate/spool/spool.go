package spool

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/engine/files"
)

const (
	headerSize = 8
	maxFrame   = 1 << 20
	maxSegment = 16 << 20
	extension  = ".spool"
)

var (
	crcTable    = crc32.MakeTable(crc32.Castagnoli)
	errBadFrame = errors.New("a frame is truncated or has a wrong checksum")
)

// Spool has one goroutine that appends, one that reads and releases, and any that sync.
type Spool struct {
	dir   string
	limit int64
	room  chan struct{} // signals that the reader has advanced

	writing sync.Mutex // guards last, and is held during an fsync; taken before mu
	last    *os.File

	mu                sync.Mutex
	segments          []int64 // their first offsets, ascending
	end, synced, read int64

	// The reader's own state.
	file   *os.File
	next   int64  // the offset of the file's next frame
	unread []byte // of the current frame
}

// Open opens the spool in an existing directory for reading at the offset from. If there is none, it creates one that
// begins there. Append waits while limit bytes are unread.
func Open(dir string, from, limit int64) (*Spool, error) {
	s := &Spool{dir: dir, limit: limit, room: make(chan struct{}, 1), end: from, read: from}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	for _, e := range entries { // sorted by name, and so by offset
		if name, ok := strings.CutSuffix(e.Name(), extension); ok {
			if offset, err := strconv.ParseInt(name, 10, 64); err == nil {
				s.segments = append(s.segments, offset)
			}
		}
	}
	if len(s.segments) == 0 {
		err = s.addSegment()
	} else if err = s.recoverTail(); err == nil && (from < s.segments[0] || from > s.end) {
		err = fmt.Errorf("the spool in %s has offsets %d to %d, but not %d", dir, s.segments[0], s.end, from)
	}
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}
	s.synced = s.end
	return s, nil
}

func (s *Spool) path(segment int64) string {
	return filepath.Join(s.dir, fmt.Sprintf("%020d%s", segment, extension))
}

// recoverTail cuts the last segment after its last intact frame, and makes it durable.
func (s *Spool) recoverTail() (err error) {
	s.end = s.segments[len(s.segments)-1]
	if s.last, err = os.OpenFile(s.path(s.end), os.O_RDWR, 0); err != nil {
		return err
	}
	var size int64
	for {
		data, err := readFrame(s.last)
		if errors.Is(err, io.EOF) || errors.Is(err, errBadFrame) {
			break
		} else if err != nil {
			return err
		}
		s.end, size = s.end+int64(len(data)), size+headerSize+int64(len(data))
	}
	_, err = s.last.Seek(size, io.SeekStart)
	return errors.Join(err, s.last.Truncate(size), s.last.Sync())
}

// readFrame returns io.EOF at the end of a segment.
func readFrame(r io.Reader) ([]byte, error) {
	var header [headerSize]byte
	if _, err := io.ReadFull(r, header[:]); errors.Is(err, io.ErrUnexpectedEOF) {
		return nil, errBadFrame
	} else if err != nil {
		return nil, err
	}
	size := binary.LittleEndian.Uint32(header[:])
	if size == 0 || size > maxFrame {
		return nil, errBadFrame
	}
	data := make([]byte, size)
	_, err := io.ReadFull(r, data)
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) ||
		err == nil && crc32.Checksum(data, crcTable) != binary.LittleEndian.Uint32(header[4:]) {
		return nil, errBadFrame
	}
	return data, err
}

func (s *Spool) addSegment() error {
	if s.last != nil {
		if err := errors.Join(s.last.Sync(), s.last.Close()); err != nil {
			return err
		}
	}
	var err error
	if s.last, err = os.OpenFile(s.path(s.end), os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600); err != nil {
		return err
	}
	s.mu.Lock()
	s.segments = append(s.segments, s.end)
	s.mu.Unlock()
	return files.SyncDir(vfs.Default, s.dir)
}

// End returns the offset after the last appended byte.
func (s *Spool) End() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.end
}

// Full reports whether Append would wait.
func (s *Spool) Full() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.end-s.read >= s.limit
}

// Append adds bytes, which become readable after the next Sync. After an error of the disk, the spool must be closed.
func (s *Spool) Append(ctx context.Context, p []byte) error {
	for s.Full() {
		select {
		case <-s.room:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	s.writing.Lock()
	defer s.writing.Unlock()
	for data := range slices.Chunk(p, maxFrame) {
		frame := binary.LittleEndian.AppendUint32(make([]byte, 0, headerSize+len(data)), uint32(len(data)))
		frame = binary.LittleEndian.AppendUint32(frame, crc32.Checksum(data, crcTable))
		if _, err := s.last.Write(append(frame, data...)); err != nil {
			return err
		}
		s.mu.Lock()
		s.end += int64(len(data))
		filled := s.end-s.segments[len(s.segments)-1] >= min(maxSegment, s.limit/4)
		s.mu.Unlock()
		if filled {
			if err := s.addSegment(); err != nil {
				return err
			}
		}
	}
	return nil
}

// Sync makes the appended bytes durable, and returns the offset at which they end.
func (s *Spool) Sync() (int64, error) {
	s.writing.Lock()
	defer s.writing.Unlock()
	if s.synced < s.end {
		if err := s.last.Sync(); err != nil {
			return 0, err
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		s.synced = s.end
	}
	return s.synced, nil
}

// Read returns only durable bytes, so that nothing is applied that a crash could make the importer forget. It returns
// io.EOF while there are none.
func (s *Spool) Read(p []byte) (int, error) {
	s.mu.Lock()
	synced := s.synced
	s.mu.Unlock()
	if s.read == synced {
		return 0, io.EOF
	}
	for len(s.unread) == 0 {
		if err := s.nextFrame(); err != nil {
			return 0, fmt.Errorf("the spool in %s is corrupt at offset %d: %w", s.dir, s.next, err)
		}
	}
	n := copy(p, s.unread)
	s.unread = s.unread[n:]
	s.mu.Lock()
	s.read += int64(n)
	s.mu.Unlock()
	select {
	case s.room <- struct{}{}:
	default:
	}
	return n, nil
}

// nextFrame reads a frame, and keeps the part of it that follows the reader's offset.
func (s *Spool) nextFrame() (err error) {
	s.mu.Lock()
	after, _ := slices.BinarySearch(s.segments, s.read+1)
	segment := s.segments[after-1]
	s.mu.Unlock()
	if s.file == nil || s.file.Name() != s.path(segment) {
		if s.file != nil {
			_ = s.file.Close() // it was only read
		}
		if s.file, err = os.Open(s.path(segment)); err != nil {
			return err
		}
		s.next = segment
	}
	data, err := readFrame(s.file)
	if errors.Is(err, io.EOF) {
		return errBadFrame
	} else if err != nil {
		return err
	}
	s.unread = data[min(s.read-s.next, int64(len(data))):]
	s.next += int64(len(data))
	return nil
}

// Release deletes the segments that end at or before an offset that has been read.
func (s *Spool) Release(offset int64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for len(s.segments) > 1 && s.segments[1] <= offset {
		if err := os.Remove(s.path(s.segments[0])); err != nil {
			return err
		}
		s.segments = s.segments[1:]
	}
	return nil
}

// Close closes the files. No other call may be running.
func (s *Spool) Close() (err error) {
	for _, f := range []*os.File{s.last, s.file} {
		if f != nil {
			err = errors.Join(err, f.Close())
		}
	}
	return err
}
