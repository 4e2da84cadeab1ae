package main

import (
	"time"

	"golang.org/x/sys/unix"
)

// uptime reads a clock that keeps running while the machine is suspended, unlike Go's monotonic clock.
func uptime() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_BOOTTIME, &t) // never fails: Linux has it since 2.6.39
	return time.Duration(t.Nano())
}
