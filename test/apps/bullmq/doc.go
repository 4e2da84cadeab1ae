//go:build unix

// Command bullmq runs unchanged BullMQ in database 1 of a running node, as an application that expects failures. It
// fails unless every job runs: those with priorities, delays and retries, a flow, and those of a job scheduler.
//
//	go run ./test/apps/bullmq -port 7811 -jobs 200 </dev/null
//
// It goes on adding jobs until its input ends. test/compat/apps.sh kills other nodes meanwhile.
//
// It needs Node.js and npm, and installs BullMQ into the user's cache directory.
package main
