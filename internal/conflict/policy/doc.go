// Package policy decides how merge policies resolve conflicts. A Set finds the Policy of a key, a Backlog says which
// keys to resolve next, a Resolution turns one key's conflicts into operations, and Lua calls merge functions.
//
// A policy never runs inside a replica's merge, which must stay commutative. It acts as a client would: it reads the
// conflicts with a quorum, and writes its choice with the context of that read. So it never replaces a write that it
// has not seen. Two owners may resolve one conflict at once. Their results are equal, and equal values are no conflict.
// Newest writes no value at all, and only removes the losers (types.KeepNewest).
//
// The package is pure. The node and the simulator execute the operations.
package policy
