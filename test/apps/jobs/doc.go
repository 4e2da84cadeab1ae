//go:build unix

// Package jobs runs a load of jobs through a job queue library, and checks that each ran exactly once.
//
// Each library has a driver program (in drivers/) with two roles, "produce" and "work". It reads from the environment:
//
//	PORT, DB   the server on 127.0.0.1, and the database
//	CLIENTS    how many producers or workers to run concurrently
//	PLAN       for producers, a file with a line "ID DELAY_MS DUE_UNIX_MS FAILS BYTES" for each job
//	LEDGER     a file to which it appends "added ID", "failed ID", "done ID" and "error TEXT"
//
// The ledger is a file, so that the verdict does not depend on the system under test.
package jobs
