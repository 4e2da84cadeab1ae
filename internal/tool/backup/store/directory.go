package store

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// TemporarySuffix ends the name of a file that a Directory is still writing, or that a crash has left behind.
const TemporarySuffix = ".tmp"

// Directory is a Store in a local directory. Only their owner can read the files and directories that it creates.
type Directory string

// Locate implements Store.
func (d Directory) Locate(name string) string {
	return filepath.Join(string(d), filepath.FromSlash(name))
}

// Put implements Store.
func (d Directory) Put(_ context.Context, name string, write func(io.Writer) error) error {
	path := d.Locate(name)
	if err := makeDirectory(filepath.Dir(path)); err != nil {
		return err
	}
	return WriteFile(path, write)
}

// WriteFile replaces a file with what write writes, by renaming a temporary file. After a failure or a crash the file
// has its old content or all of the new.
func WriteFile(path string, write func(io.Writer) error) error {
	dir := filepath.Dir(path)
	f, err := os.CreateTemp(dir, filepath.Base(path)+".*"+TemporarySuffix)
	if err != nil {
		return err
	}
	if err = write(f); err == nil {
		err = f.Sync()
	}
	if closeErr := f.Close(); err == nil {
		err = closeErr
	}
	if err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		_ = os.Remove(f.Name()) // the first error is more useful
		return err
	}
	return syncDirectory(dir)
}

// makeDirectory creates a directory and its parents, durably.
func makeDirectory(dir string) error {
	parent := filepath.Dir(dir)
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) || parent == dir {
		return err
	}
	if err := makeDirectory(parent); err != nil {
		return err
	}
	if err := os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return syncDirectory(parent)
}

func syncDirectory(dir string) error {
	f, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// Get implements Store.
func (d Directory) Get(_ context.Context, name string) (io.ReadCloser, error) {
	return os.Open(d.Locate(name))
}

// List implements Store.
func (d Directory) List(_ context.Context, dir string) (names []string, err error) {
	entries, err := os.ReadDir(d.Locate(dir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names, err
}

// Remove implements Store.
func (d Directory) Remove(_ context.Context, name string) error {
	if err := os.Remove(d.Locate(name)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
