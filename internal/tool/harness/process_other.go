//go:build !linux

package harness

import "syscall"

// EndWithParent does nothing: only Linux can kill a process when its parent ends.
func EndWithParent() *syscall.SysProcAttr { return nil }

// attributes leaves the process in this program's group, so that Ctrl-C ends both.
func attributes(bool) *syscall.SysProcAttr { return nil }

func killGroup(int) {}
