package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// A data directory that was restored from a backup lacks the writes acknowledged since, and nothing in the data shows
// that. So it holds a file that contains its own inode number and creation time, which a copy does not preserve. The
// file is created with the directory, and again once the node has recorded the restore.

const originFile = "origin"

// wasRestored reports whether the data directory is a copy of the one in which the node last ran.
func wasRestored(dir string) (bool, error) {
	path := filepath.Join(dir, originFile)
	text, err := os.ReadFile(path)
	switch {
	case os.IsNotExist(err):
		if _, err := os.Stat(filepath.Join(dir, "meta")); err == nil {
			return false, markOrigin(dir, path) // an older version wrote no origin file
		}
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return false, err
		}
		return false, markOrigin(dir, path)
	case err != nil:
		return false, err
	}
	self, err := fileIdentity(path)
	if err != nil {
		return false, err
	}
	return !sameFile(string(text), self), nil
}

// sameFile compares two results of fileIdentity. The device number does not count, because a volume gets a new one when
// it is attached again. Neither does a creation time that the kernel or the file system has reported only once.
func sameFile(recorded, current string) bool {
	const inode, created, fields = 1, 2, 3
	a, b := strings.Fields(recorded), strings.Fields(current)
	if len(a) != fields || len(b) != fields || a[inode] != b[inode] {
		return false
	}
	const unknown = "0.000000000"
	return a[created] == b[created] || a[created] == unknown || b[created] == unknown
}

// markOrigin recreates the origin file.
func markOrigin(dir, path string) error {
	f, err := os.CreateTemp(dir, originFile)
	if err != nil {
		return err
	}
	self, err := fileIdentity(f.Name())
	if err == nil {
		_, err = fmt.Fprintln(f, self)
	}
	if err == nil {
		err = f.Sync()
	}
	if cerr := f.Close(); err == nil {
		err = cerr
	}
	if err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		_ = os.Remove(f.Name())
	}
	return err
}

// fileIdentity returns the device, the inode number and the creation time of a file. Older releases compare all three.
func fileIdentity(path string) (string, error) {
	var st unix.Statx_t
	if err := unix.Statx(unix.AT_FDCWD, path, 0, unix.STATX_INO|unix.STATX_BTIME, &st); err != nil {
		return "", &os.PathError{Op: "statx", Path: path, Err: err}
	}
	return fmt.Sprintf("%d:%d %d %d.%09d", st.Dev_major, st.Dev_minor, st.Ino, st.Btime.Sec, st.Btime.Nsec), nil
}
