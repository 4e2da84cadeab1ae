//go:build !race

package loop

import (
	"syscall"
	"unsafe"
)

// readNow and writeNow are raw system calls on a non-blocking socket. They bypass the scheduler, which would hand this
// goroutine's processor to another thread whenever a call is slightly slow on a busy machine.

func readNow(fd int, b []byte) (int, error) { return now(syscall.SYS_READ, fd, b) }

func writeNow(fd int, b []byte) (int, error) { return now(syscall.SYS_WRITE, fd, b) }

func now(trap uintptr, fd int, b []byte) (int, error) {
	if len(b) == 0 {
		return 0, nil
	}
	n, _, errno := syscall.RawSyscall(trap, uintptr(fd), uintptr(unsafe.Pointer(&b[0])), uintptr(len(b)))
	if errno != 0 {
		return 0, errno
	}
	return int(n), nil
}
