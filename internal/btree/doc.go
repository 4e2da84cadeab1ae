// Package btree implements a persistent B+ tree: an immutable ordered map of byte strings. A change returns a new tree
// that shares everything with the old one except one leaf and the nodes above it. Every tree is therefore a snapshot,
// and the cost of a change hardly depends on the tree's size. A series of changes is cheaper on a Tree.Draft.
//
// The entries of a leaf are contiguous in memory, and their common key prefix is stored once. An entry has only a few
// bytes of overhead, and the garbage collector sees a few pointers per leaf.
//
// A tree can be stored as pages, one per node (Tree.Write). A stored tree loads them on demand from a Source, and a
// change keeps only the nodes on its path in memory.
//
// The package does not interpret entries, never modifies bytes that it has returned, and does no I/O.
package btree
