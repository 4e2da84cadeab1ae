package types

import "shoal/internal/causal"

// EndCollection is the operation that replaces a dead collection with a tombstone, so that garbage collection can
// remove it: see causal.Row.MisleadsSuccessor. It replies 0.
//
// The owner that asks for it has judged the row, and sends its vector. The operation does nothing if the key has been
// written since. It writes even if the coordinator has no row, because an earlier release may have collected it there.
const EndCollection = 476 | Writes

// EndCollectionArgs returns the arguments of EndCollection.
func EndCollectionArgs(dead causal.Vector) [][]byte { return [][]byte{dead.Append(nil)} }

// endCollection gets the row as it is stored, because it must not flatten a large one.
func endCollection(c *Call, stored causal.Row) {
	c.Row = stored
	c.int(0)
	dead, _, err := causal.DecodeVector(c.Args[0])
	if err != nil || !dead.CoversAll(stored.Vector) {
		return
	}
	c.After = causal.End(dead, c.dot())
}
