// Package resp is the front door: what Redis clients say to a node and what they are told.
//
// A connection passes through these rooms, each in its own file:
//
//   - door: redcon runs the accept loop and never parses a client's byte: each connection shows it one constant
//     command, whose handler takes the connection over (takeover).
//   - guard: wraps the socket and frames requests before anything else sees them. Parsing is iterative and linear,
//     lengths are checked before memory is taken, and the limits and error texts are Redis's own. A connection that
//     waits for its client holds no buffer (query, readiness).
//   - dispatch: finds each command in the one command table and checks arity, authentication and readiness.
//   - Batch: gathers the operations of a whole pipeline. Operations on different keys run together in one
//     Backend.Exec, those on one key as one operation in their order (onekey), and replies leave strictly in the order
//     of the commands. What all connections hold together is bounded (budget, admission).
//   - transaction: what came since MULTI. EXEC runs it like a pipeline, but for one rule: its commands on keys of one
//     slot are one operation, however many there are (multi_run).
//   - feed: what a client is sent without having asked for it then (pubsub). Whoever has something puts it in and wakes
//     the connection, which alone writes it.
//   - Writer: RESP2 and RESP3. It hands replies to the socket as they grow; while the socket does not take them, the
//     pipeline waits and nothing further is read or executed.
//
// Commands on keys are those of package types: this one knows no type of value. The table of all commands is in
// table.go, the handlers of those that need the connection or the server are in the files named after commands.
//
// The package does not know how keys are stored or replicated: it declares the Backend it needs and speaks to it in
// wire.Op and wire.Result. It does not forward or redirect (the backend coordinates for any key), does not keep
// values, and opens no listener of its own: Serve takes one.
package resp
