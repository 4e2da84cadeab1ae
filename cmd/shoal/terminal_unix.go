//go:build unix

package main

import (
	"os/signal"
	"syscall"
)

// readInBackground keeps a background process from being stopped when it reads from the terminal. The read returns no
// data instead.
func readInBackground() { signal.Ignore(syscall.SIGTTIN) }
