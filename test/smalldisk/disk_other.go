//go:build !linux

package smalldisk

import (
	"errors"
	"syscall"
)

func inNamespace(bool) (*syscall.SysProcAttr, error) { return nil, errors.ErrUnsupported }

// Mount fails on this system.
func Mount(string, int64) error { return ErrUnavailable }

// Unmount fails on this system.
func Unmount(string) error { return ErrUnavailable }

// LeaveFree fails on this system.
func LeaveFree(string, int64) error { return ErrUnavailable }
