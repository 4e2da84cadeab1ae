//go:build unix

// Package jobs runs a planned load of jobs through a job queue library, and checks the reports of its drivers.
//
// Run requires that each job runs exactly once and that no client sees an error. RunResilient is for servers that may
// fail meanwhile, and requires that each job runs.
package jobs
