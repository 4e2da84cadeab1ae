//go:build !linux

package harness

import "syscall"

// EndWithParent does nothing: only Linux can kill a process when its parent ends.
func EndWithParent() *syscall.SysProcAttr { return nil }
