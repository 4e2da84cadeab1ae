package rowfiles

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"slices"

	"shoal/engine/files"
	"shoal/engine/format"
	"shoal/internal/btree"
	"shoal/internal/causal"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// writeBytes is the size of one write to a file.
const writeBytes = 256 << 10

// Write makes the leaves of a collection durable in a new file, which replaces any that waits for the same name. It
// does nothing for a small or paged collection, or any other row. It keeps the name.
func (s *Set) Write(name []byte, row causal.Row) error {
	if !s.enabled.Load() || !row.Large() || row.Paged() || row.Elements.Size() < s.cfg.MinBytes {
		return nil
	}
	if err := s.cfg.CheckSpace(int64(row.Size())); err != nil {
		return err
	}
	w := &waitingFile{file: file{num: s.last.Add(1)}, row: name}
	if err := s.create(w, row); err != nil {
		_ = s.cfg.FS.Remove(s.path(w.num)) // it may not exist
		return err
	}
	w.since = s.cfg.Now()
	s.bytes.Add(w.size)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.abandon(func(old *waitingFile) bool { return bytes.Equal(old.row, name) })
	if s.waiting = append(s.waiting, w); len(s.waiting) > maxWaiting {
		oldest := s.waiting[0]
		s.abandon(func(old *waitingFile) bool { return old == oldest })
	}
	return nil
}

// create writes the file, and fsyncs it and its name. A log entry can therefore never be durable before its file is.
func (s *Set) create(w *waitingFile, row causal.Row) error {
	f, err := s.cfg.FS.Create(s.path(w.num), vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	if err = w.fill(f, row); err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}
	return files.SyncDir(s.cfg.FS, s.cfg.Dir)
}

func (w *waitingFile) fill(f io.Writer, row causal.Row) error {
	out := bufio.NewWriterSize(f, writeBytes)
	write := func(b []byte) {
		w.size, w.sum = w.size+int64(len(b)), format.FileSum(w.sum, b)
		for piece := range slices.Chunk(b, writeBytes) { // a larger one would bypass the buffer, and f may change it
			_, _ = out.Write(piece) // Flush reports any error
		}
	}
	causal.AppendLarge(nil, row, func(t btree.Tree, b []byte) []byte {
		w.image.Add(t, write)
		return b
	})
	return out.Flush()
}
