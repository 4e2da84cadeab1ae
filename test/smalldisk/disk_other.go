//go:build !linux

package smalldisk

import (
	"errors"
	"os"
	"syscall"
)

func inNamespace(bool) (*syscall.SysProcAttr, error) { return nil, errors.ErrUnsupported }

// Mount fails on this system.
func Mount(string, int64) error { return ErrUnavailable }

// Unmount fails on this system.
func Unmount(string) error { return ErrUnavailable }

// LeaveFree fails on this system.
func LeaveFree(string, int64) error { return ErrUnavailable }

// TakeAllBut fails on this system.
func TakeAllBut(*os.File, int64) error { return ErrUnavailable }

// Allocated returns 0 on this system.
func Allocated(string) int64 { return 0 }
