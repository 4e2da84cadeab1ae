package main

import "syscall"

// raiseFileLimit raises the process's open file limit to the needed value, if permitted, and returns the resulting
// limit. Go has already raised it to the hard limit; a privileged process may go further.
func raiseFileLimit(need int64) int64 {
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) != nil {
		return need
	}
	if want := uint64(need); limit.Cur < want {
		more := syscall.Rlimit{Cur: want, Max: max(want, limit.Max)}
		if syscall.Setrlimit(syscall.RLIMIT_NOFILE, &more) == nil {
			return need
		}
	}
	return int64(min(limit.Cur, 1<<62))
}
