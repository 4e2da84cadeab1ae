// Package causal tracks causality and implements the CRDT that holds a key's versions. It defines dots, version
// vectors, causal contexts, the Row with a key's concurrent versions, and the per-partition Clock that records which
// dots a replica has processed.
//
// A Row is the dotted causal container of server-wide clocks (Gonçalves, Almeida, Baquero, Fonte: "DottedDB:
// Anti-Entropy without Merkle Trees, Deletes without Tombstones", SRDS 2017): a map from dot to version, and a vector
// of everything that the row has seen.
//
// A Row's invariant is that if its vector contains (A,6), then every dot of A up to 6 for that key is either in the row
// or superseded. A version can therefore not be sent on its own: a lone (A,6) would make a late, concurrent (A,5) look
// superseded. A row is sent in one of three forms:
//
//   - as full state, which any replica can merge;
//   - for a large collection or string, as a Delta, which a replica merges only if it has the delta's base;
//   - for the same rows, as a summary (Row.Summary), for a replica that has the data or can sync it.
//
// The package stores nothing and knows nothing of nodes or quorums. It reads no clock: callers pass now in Unix
// milliseconds.
package causal
