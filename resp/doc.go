// Package resp is the RESP server: it accepts Redis clients and runs their commands on a Backend.
//
// A request passes through these parts:
//
//   - listener admits a connection. redcon runs the accept loop but parses no client input (redcon.go).
//   - socket reads requests with a proto.Parser and writes replies, within deadlines and a memory budget (budget.go).
//   - Server.dispatch finds each command in the command table (table.go) and checks it (see also admission.go).
//   - batcher collects the operations of a pipeline's data commands, which package plan makes, executes them together
//     with Backend.Exec, and writes the replies in order with a proto.Writer. Every other command has a Handler, in the
//     files named cmd_*.go.
//   - transaction queues the commands after MULTI, and runTransaction executes them atomically per slot.
//   - outbox queues what the server pushes to a client: pub/sub messages (broker), invalidations (trackingTable) and
//     MONITOR lines.
//
// A Sentinel is a Server with another command table (sentinel.go).
//
// Conn holds the state of one client, and Server the state that clients share. A Handler gets both as arguments. Their
// parts get values or a small interface, and never a pointer to their owner.
//
// Package types defines the data commands. This package stores no keys and sends nothing to other nodes: it exchanges
// wire.Op and wire.Result with the Backend, which accepts any key. It does read the ring map, for slots and for the
// mode of each database, because the mode decides how pipelines and transactions become operations.
//
// Users, function libraries, merge policies, scripts and the times of saves belong to package catalog, which stores and
// replicates them. This package has their commands, and applies changed users to open connections (users_sessions.go).
package resp
