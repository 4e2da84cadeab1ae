//go:build unix

// Package drivers runs the producers and workers of unchanged job queue libraries in child processes, and passes on
// what they report. It judges nothing: package jobs does that for a planned load, and package apps under faults.
//
// Each library has one driver program in this directory. A driver does the following:
//
//   - It reads a Config from the JSON file that the variable CONFIG names.
//   - It starts the workers, and lets the producers add the jobs of the plan.
//   - It writes each Call as a line of JSON to descriptor 3, so a verdict does not depend on the system under test. A
//     line must be one short write, because several processes may share that pipe.
//   - It reports the op "stopped" when its producers have ended, and runs until it is killed.
//
// The driver of a client library has no plan. It reports each INCR of one client, until its standard input ends.
//
// A client library also has a relay, for applications that are written once, in Go. It reads each Request as a line of
// JSON from its standard input, calls the library's own function for it, and reports the result as a Call.
//
// A driver leaves the library's options at their defaults, unless its Config or a Job says otherwise.
package drivers
