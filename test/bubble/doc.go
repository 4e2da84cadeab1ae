// Package bubble starts the testing/synctest bubbles of all tests, and works around a crash in the race detector.
//
// In Go 1.26, a bubble's timer that is already due when it is set or read is fired by the calling goroutine, and all
// timers of a bubble share one race detector context. Two that fire at the same moment corrupt it, and the process
// later dies with SIGSEGV or "ThreadSanitizer: CHECK failed" (golang.org/issue/78156). Under the race detector, a
// bubble therefore runs on one processor. Races are still reported, because the detector uses happens-before order
// rather than actual overlap.
//
// The package has no effect without the race detector, or on tests outside a bubble. It can be removed when its test
// passes with synctest.Test under -race.
package bubble
