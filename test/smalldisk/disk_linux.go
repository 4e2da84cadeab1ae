package smalldisk

import (
	"errors"
	"fmt"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// inNamespace starts a process in a mount namespace of its own. With asUser, it is also root of a new user namespace.
func inNamespace(asUser bool) (*syscall.SysProcAttr, error) {
	a := &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL, Cloneflags: unix.CLONE_NEWNS}
	if asUser {
		a.Cloneflags |= unix.CLONE_NEWUSER
		a.UidMappings = []syscall.SysProcIDMap{{HostID: os.Geteuid(), Size: 1}}
		a.GidMappings = []syscall.SysProcIDMap{{HostID: os.Getegid(), Size: 1}}
	}
	return a, nil
}

// Mount mounts a file system of a size in bytes, which no process outside the namespace sees.
func Mount(at string, size int64) error {
	if !Inside() {
		return ErrUnavailable
	}
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		return err
	}
	return unix.Mount("tmpfs", at, "tmpfs", 0, fmt.Sprintf("size=%d", size))
}

// Unmount removes a file system with all its files.
func Unmount(at string) error { return unix.Unmount(at, unix.MNT_DETACH) }

// LeaveFree resizes a file system, so that it has the given number of free bytes.
func LeaveFree(at string, free int64) error {
	var disk unix.Statfs_t
	if err := unix.Statfs(at, &disk); err != nil {
		return err
	}
	used := int64(disk.Blocks-disk.Bfree) * disk.Bsize
	return unix.Mount("tmpfs", at, "tmpfs", unix.MS_REMOUNT, fmt.Sprintf("size=%d", used+free))
}

// TakeAllBut makes a file so large that its file system has so many bytes left.
func TakeAllBut(file *os.File, left int64) error {
	for range 100 { // others write, too
		var disk unix.Statfs_t
		if err := unix.Fstatfs(int(file.Fd()), &disk); err != nil {
			return err
		}
		at, err := file.Seek(0, 2)
		if err != nil {
			return err
		}
		free := int64(disk.Bavail)*disk.Bsize - left
		if free <= 0 {
			return nil
		}
		if err := unix.Fallocate(int(file.Fd()), 0, at, free); err != nil && !errors.Is(err, unix.ENOSPC) {
			return err
		}
	}
	return nil
}

// Allocated returns the bytes that a file takes on its disk, or 0 if it does not exist.
func Allocated(path string) int64 {
	var file unix.Stat_t
	if err := unix.Stat(path, &file); err != nil {
		return 0
	}
	return file.Blocks * 512
}
