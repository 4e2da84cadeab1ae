// Package bubble starts the testing/synctest bubbles of all tests, so that they survive the race detector.
//
// In Go 1.26 a timer of a bubble that is due when it is set or read is fired by that goroutine, and all timers of a
// bubble share one context of the race detector. Two that fire at the same moment spoil it, and the process dies later
// with SIGSEGV or "ThreadSanitizer: CHECK failed" (golang.org/issue/78156). So under the detector a bubble has one
// processor. Races are still reported: the detector goes by what orders two accesses, not by whether they overlap.
//
// The package does not change a build without the detector, nor tests outside a bubble. It can go when its test passes
// with synctest.Test under -race.
package bubble
