package wal

import (
	"errors"
	"io/fs"
	"slices"
	"strings"

	"shoal/engine/files"

	"github.com/cockroachdb/pebble/v2/vfs"
)

const (
	CorruptSuffix = ".damaged" // suffix of corrupt files that are set aside
	maxSetAside   = 16         // files; older ones are deleted
)

// SetAside copies or renames the segments that hold data after the corruption. The caller must first record the loss
// durably.
func (l *Log) SetAside(r *Recovery) error {
	for _, num := range r.Aside {
		if last := r.last(); last != nil && last.num == num {
			if err := l.copyAside(last); err != nil {
				return err
			}
			continue
		}
		if err := l.fs.Rename(l.Path(num), l.Path(num)+CorruptSuffix); err != nil {
			return err
		}
		r.stray = slices.DeleteFunc(r.stray, func(n uint32) bool { return n == num })
	}
	return BoundAside(l.fs, l.dir)
}

// copyAside copies a segment whose beginning is intact, and ends the original after that part.
func (l *Log) copyAside(seg *segment) error {
	in, b, err := l.readSegmentNumber(seg.num)
	if err != nil {
		return err
	}
	err = in.Close()
	if err == nil {
		err = files.Replace(l.fs, l.dir, Name(seg.num)+CorruptSuffix, b)
	}
	if err != nil {
		return err
	}
	return l.endSegment(seg)
}

// EndTail marks the end of the log, so that an incomplete record after it is not found again.
func (l *Log) EndTail(r *Recovery) error {
	if last := r.last(); last != nil {
		return l.endSegment(last)
	}
	return nil
}

// endSegment marks the end of the log in a segment, so that the bytes after it are not found again.
func (l *Log) endSegment(seg *segment) error {
	out, err := l.fs.OpenReadWrite(l.Path(seg.num), vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	if _, err = out.WriteAt(make([]byte, HeaderSize), seg.at); err == nil {
		err = out.Sync()
	}
	return errors.Join(err, out.Close())
}

// BoundAside removes the oldest segments that were set aside in a directory, if there are too many.
func BoundAside(disk vfs.FS, dir string) error {
	names, err := disk.List(dir)
	if err != nil {
		return err
	}
	names = slices.DeleteFunc(names, func(name string) bool { return !strings.HasSuffix(name, CorruptSuffix) })
	slices.Sort(names)
	for ; len(names) > maxSetAside; names = names[1:] {
		if err := disk.Remove(disk.PathJoin(dir, names[0])); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}
