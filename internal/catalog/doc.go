// Package catalog holds the state that every member has in full, outside the partitions:
//
//   - Users, Libraries, Policies and Saves are last-writer-wins maps (replicated.go). They are stored in the data
//     directory and replicated to all members (sync.go). The JSON of their entries is a stored and a peer format.
//   - Scripts is only a cache, which a member refills from the others. It also lists the node's long-running scripts,
//     so that a client of any member can stop them.
//
// Catalog connects the five sets to a node's disk and peers. Each set also works alone, in memory. A method that
// changes a set for a client returns when the reachable members have the change, or with an UncertainError.
//
// The package knows neither connections nor the command table. Users gets the names and categories of commands as an
// acl.Catalog, and reports changed users to the server, which applies them to its connections.
package catalog
