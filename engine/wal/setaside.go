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
			if err := l.copyAside(r); err != nil {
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

// copyAside copies the last segment, whose beginning is intact, and ends the original after that part.
func (l *Log) copyAside(r *Recovery) error {
	seg := r.last()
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
	return l.EndTail(r)
}

// EndTail overwrites the records after the end of the log, in its last segment. After a clean stop, any of them would
// be taken for proof of corruption.
func (l *Log) EndTail(r *Recovery) error {
	seg := r.last()
	if seg == nil {
		return nil
	}
	out, err := l.fs.OpenReadWrite(l.Path(seg.num), vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	if _, err = out.WriteAt(make([]byte, max(HeaderSize, r.behind-seg.at)), seg.at); err == nil {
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
