// Command ledger is the client of test/containers/run.sh. It writes unique keys and records each outcome in a journal,
// and later checks that a cluster holds every write that was acknowledged.
//
//	ledger write --journal FILE [CONNECTION FLAGS]    write until SIGTERM; a second run continues the journal
//	ledger check --journal FILE [CONNECTION FLAGS]    read back all that the journal holds by now
//	ledger pause --journal FILE --since MS            judge the writer's service since a Unix time
package main
