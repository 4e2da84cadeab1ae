package expiries

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"sync"

	"shoal/engine/files"
	"shoal/engine/format"
	"shoal/internal/binread"
)

// The saved file is a sealed value of varints:
//
//	length of the note, the note
//	number of runs, per run: its number, its size, the block and the time of its next change
//	number of changes in memory, the changes as in a run
const savedName = "saved" + files.CountsSuffix

// image is a Timeline at one moment.
type image struct {
	note    []byte // nil: nothing is to be saved
	runs    []position
	changes []Change
	retired []*cursor // to be deleted once the image has replaced the saved file
}

// saver writes images in the order in which they were taken. A newer one replaces an older one that is still waiting.
type saver struct {
	dir     directory
	prepare func() error

	mu      sync.Mutex
	staged  *image
	failure error // of a write in the background, until Stage reports it

	turn       chan struct{} // semaphore, held while an image is written
	exists     bool          // the saved file may; guarded by turn
	background sync.WaitGroup
}

// Stage takes an image of the Timeline for WriteStaged, with a note that Load will return. A nil note stages the
// removal of what was saved. Either way, the files of retired runs are deleted afterwards.
func (t *Timeline) Stage(note []byte) {
	im := &image{note: note, retired: t.retired}
	t.retired = nil
	if note != nil {
		im.changes = slices.Concat(t.recent, t.writing, []Change{t.last})
		for _, c := range t.runs {
			if !c.ended() {
				im.runs, c.run.named = append(im.runs, c.position()), true
			}
		}
	}
	s := &t.saver
	s.mu.Lock()
	if s.staged != nil {
		im.retired = append(im.retired, s.staged.retired...)
	}
	failure := s.failure
	s.staged, s.failure = im, nil
	s.mu.Unlock()
	if failure != nil {
		t.cfg.Failed(failure)
	}
}

// HasRetired reports whether files wait for Stage and WriteStaged to delete them.
func (t *Timeline) HasRetired() bool { return len(t.retired) > 0 }

// WriteStaged durably saves the newest image. If it cannot, as on a full disk, it removes what was saved. So after a
// nil error, Load never returns an older image. It is safe for concurrent use.
func (t *Timeline) WriteStaged() error {
	t.saver.turn <- struct{}{}
	return t.saver.writeInTurn()
}

// WriteStagedSoon runs WriteStaged in the background, unless Saving is true.
func (t *Timeline) WriteStagedSoon() {
	s := &t.saver
	select {
	case s.turn <- struct{}{}:
		s.background.Go(func() { _ = s.writeInTurn() }) // Stage reports the failure
	default:
	}
}

// Saving reports whether an image is being written.
func (t *Timeline) Saving() bool { return len(t.saver.turn) > 0 }

func (s *saver) writeInTurn() error {
	defer func() { <-s.turn }()
	s.mu.Lock()
	im := s.staged
	s.staged = nil
	s.mu.Unlock()
	if im == nil {
		return nil
	}
	var failure, err error
	if im.note != nil {
		failure = s.write(im)
	}
	if im.note == nil || failure != nil {
		err = s.remove()
	}
	for _, c := range im.retired { // even after an error: Load refuses an image whose run is missing
		s.dir.delete(c)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.failure = errors.Join(failure, err)
	if err != nil && s.staged == nil {
		s.staged = &image{} // the older image is still to be removed
	}
	return err
}

func (s *saver) write(im *image) error {
	if err := s.prepare(); err != nil {
		return err
	}
	for _, p := range im.runs {
		if p.run.synced {
			continue
		}
		if err := p.run.file.Sync(); err != nil {
			return err
		}
		p.run.synced = true
	}
	s.exists = true
	return files.Replace(s.dir.fs, s.dir.dir, savedName, im.encode())
}

func (s *saver) remove() error {
	if !s.exists {
		return nil
	}
	if err := s.dir.fs.Remove(s.dir.path(savedName)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	err := files.SyncDir(s.dir.fs, s.dir.dir)
	s.exists = err != nil
	return err
}

// close waits for the background, and returns the retired runs that were not deleted.
func (s *saver) close() (retired []*cursor) {
	s.background.Wait()
	if s.staged != nil {
		retired = s.staged.retired
	}
	s.staged = nil
	return retired
}

func (im *image) encode() []byte {
	b := format.AppendBlock(make([]byte, format.SealSize), im.note)
	b = binary.AppendUvarint(b, uint64(len(im.runs)))
	for _, p := range im.runs {
		for _, n := range []uint64{p.run.number, uint64(p.run.bytes), uint64(p.index), uint64(p.from)} {
			b = binary.AppendUvarint(b, n)
		}
	}
	changes, previous := condense(im.changes), int64(0)
	b = binary.AppendUvarint(b, uint64(len(changes)))
	for _, c := range changes {
		b, previous = c.append(b, previous), c.At
	}
	format.Seal([]byte(savedName), b)
	return b
}

// minItemBytes is the size of the smallest run or change in the saved file.
const minItemBytes = 4

func decodeImage(b []byte) (*image, error) {
	payload, err := format.Unseal([]byte(savedName), b)
	if err != nil {
		return nil, err
	}
	r := binread.New(payload)
	number := func() int64 { return int64(r.UvarintUpTo(Never / 2)) }
	im := &image{note: r.Bytes()}
	for range r.Count(minItemBytes) {
		file := &run{number: r.Uvarint(), bytes: number(), named: true, synced: true}
		im.runs = append(im.runs, position{file, number(), int64(r.UvarintUpTo(Never - 1))})
	}
	previous := int64(0)
	for range r.Count(minItemBytes) {
		c := readChange(r, previous)
		im.changes, previous = append(im.changes, c), c.At
	}
	if !r.Done() {
		return nil, fmt.Errorf("%w: malformed file %q", format.ErrUnreadable, savedName)
	}
	return im, nil
}

// Load restores the Timeline that was saved, and returns its note. If the note is nil or there is an error, Forget must
// follow.
func (t *Timeline) Load() (note []byte, err error) {
	f, err := t.dir.fs.Open(t.dir.path(savedName))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	b, err := io.ReadAll(f)
	if err = errors.Join(err, f.Close()); err != nil {
		return nil, err
	}
	im, err := decodeImage(b)
	if err != nil {
		return nil, err
	}
	t.saver.exists, t.recent, t.next = true, im.changes, 0 // a sorted list is a heap
	used := map[string]bool{savedName: true}
	for _, p := range im.runs {
		if err := t.openRun(p); err != nil {
			return nil, err
		}
		used[runName(p.run.number)] = true
	}
	_, err = t.dir.removeAllBut(used)
	return im.note, err
}

func (t *Timeline) openRun(p position) (err error) {
	if p.run.file, err = t.dir.fs.Open(t.dir.path(runName(p.run.number))); err != nil {
		return err
	}
	c := p.open()
	c.readAhead()
	t.runs, t.numbered = append(t.runs, c), max(t.numbered, p.run.number)
	return c.block.err
}

// Forget discards all changes, and durably removes all files. No image may be staged.
func (t *Timeline) Forget() error {
	t.Close()
	t.saver.exists = false
	if removed, err := t.dir.removeAllBut(nil); err != nil || !removed {
		return err
	}
	return files.SyncDir(t.dir.fs, t.dir.dir)
}

func (d directory) removeAllBut(keep map[string]bool) (removed bool, _ error) {
	names, err := d.fs.List(d.dir)
	if err != nil {
		return false, err
	}
	for _, name := range names {
		if keep[name] {
			continue
		}
		if err := d.fs.Remove(d.path(name)); err != nil {
			return removed, err
		}
		removed = true
	}
	return removed, nil
}
