//go:build !linux

package main

import "time"

var started = time.Now()

// uptime reads Go's monotonic clock, which on some systems stops while the machine is suspended.
func uptime() time.Duration { return time.Since(started) }
