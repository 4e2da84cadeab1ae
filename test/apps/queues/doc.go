//go:build unix

// Command queues runs unchanged job queue libraries against three shoal nodes, and fails if a client sees an error or
// a job is lost or runs twice:
//
//	go run ./test/apps/queues                       all libraries, 50,000 jobs each, about 15 minutes
//	go run ./test/apps/queues -only rq/0 -jobs 2000
//	go run ./test/apps/queues -redis                the same against one redis-server, as a control
//
// Each run has a new cluster, 50 producers and 50 workers, spread over all nodes. BullMQ runs in database 1, because
// its scripts use keys of several slots. RQ and Sidekiq run in databases 0 and 1.
//
// It needs Node.js and npm, and installs BullMQ into the user's cache directory. RQ and Sidekiq must be installed
// (Debian: apt-get install python3-rq ruby-sidekiq).
package main
