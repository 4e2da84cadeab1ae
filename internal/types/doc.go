// Package types implements the data commands. One table holds each command's name, wire code, arity, key positions,
// help text and function. The RESP server, COMMAND DOCS, docs/commands.md, routing, the peer protocol and the
// simulator's clients all follow from it, so a new command is a function, a table row and tests in this package.
// Command.Plan splits a call into steps, for pipelines, transactions and scripts alike.
//
// A command runs on a snapshot of its key (Snapshot) and returns a reply, the new row, and the dots of what is new in
// it. Running it has no side effects and reads no clock. So a coordinator can discard the outcome, run the command
// again on a newer snapshot, or run several commands in sequence and store them as one write.
//
// A command's reads determine how it is coordinated, and no table row has to declare that: a read-modify-write
// (Call.ReadsState) cannot rely on a single replica.
//
// A multi-key command, such as SMOVE, runs on a Space, which holds keys of one slot and stores their writes atomically.
// Its table row sets Across to a function that calls Space.Do for single-key commands (SREM, SADD) and Space.On for
// anything else. That function is run again after missing rows are loaded, so it must keep no state between runs. It
// must validate before it writes, because an error does not undo earlier writes.
//
// The package knows nothing of quorums, nodes or connections, and does no I/O.
package types
