// Package types is what commands do to a key. One table says all that there is to say of a command: its name, its
// number on the wire, how many arguments it takes and where its keys are, what its help says, and the function that
// runs it. The front door, COMMAND and COMMAND DOCS, the list in docs/commands.md, routing, the peers' protocol and the
// simulator's clients follow from the row: a new command is a function, a row and tests in one file of this package.
//
// A command runs on a still Picture of its key and answers a reply and a patch: the row as it is to be, and the dots of
// what is new in it. Running it changes nothing, issues no dot and reads no clock, so that a coordinator may run it and
// drop the outcome, run it again on what it has learned meanwhile, or run several, each on the outcome of the one
// before, and store them as one.
//
// What a command looked at says how it must be coordinated, no row of the table has to: a write that looked at the key
// (Call.Looked) cannot be sure of what a single owner holds.
//
// Commands on several keys of one slot run on a Space, and what they write is stored together or not at all. To write
// one, such as SMOVE: a row of the table whose Across is a function of the Space, which calls Space.Do for what a
// command of one key does (SREM, SADD) and Space.On for what none does. Reply and errors are as if the keys were at
// hand: the function runs again with the rows that it lacked. It looks before it writes, since nothing is taken back
// when it answers an error, and keeps nothing between two runs.
//
// It knows no quorums, nodes or connections, and neither stores nor sends anything.
package types
