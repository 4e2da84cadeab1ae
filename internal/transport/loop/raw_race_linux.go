//go:build race

package loop

import "syscall"

// These versions use ordinary system calls, from which the race detector derives happens-before edges.

func readNow(fd int, b []byte) (int, error) {
	n, err := syscall.Read(fd, b)
	return max(n, 0), err
}

func writeNow(fd int, b []byte) (int, error) {
	n, err := syscall.Write(fd, b)
	return max(n, 0), err
}
