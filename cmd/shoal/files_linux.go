package main

import "syscall"

// openFiles raises the number of files that this process may have open to what is needed, if it may, and returns what
// it is then. Go has raised it to the hard limit already; a privileged process may go further.
func openFiles(need int64) int64 {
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
